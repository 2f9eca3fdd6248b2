package io.kvorum.operator.shared.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.Api;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** Writes custom resources as JSON, without the defaults that the Java classes would add. */
public record RawResources(KubernetesClient client, String group, String namespace, String kind) {
  private static final String STRICT = "?fieldValidation=Strict";
  private static final String DRY_RUN = STRICT + "&dryRun=All";

  public ObjectNode create(JsonNode spec) {
    ObjectNode object =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", group + "/" + Api.VERSION)
            .put("kind", kind);
    object.putObject("metadata").put("generateName", "example-");
    return call("POST", STRICT, object.set("spec", spec));
  }

  /** Replaces the object in a dry run. */
  public ObjectNode tryUpdate(JsonNode object) {
    return call("PUT", "/" + object.at("/metadata/name").asText() + DRY_RUN, object);
  }

  public ObjectNode updateStatus(JsonNode object) {
    return call("PUT", "/" + object.at("/metadata/name").asText() + "/status", object);
  }

  /** Deletes the objects, which an operator in a later test would reconcile. */
  public void deleteAll() {
    // The API server deletes one object after the other, so a request has only a page of them.
    JsonNode page;
    do {
      page = call("DELETE", "?limit=20", JsonNodeFactory.instance.objectNode());
    } while (!page.at("/metadata/continue").asText().isEmpty());
  }

  /** Returns the messages of the validation rules that reject a request. */
  public static Optional<String> rejection(Runnable request) {
    try {
      request.run();
      return Optional.empty();
    } catch (KubernetesClientException e) {
      if (e.getCode() != 422) {
        throw e;
      }
      return Optional.of(
          e.getStatus().getDetails().getCauses().stream()
              .map(cause -> cause.getMessage().replaceFirst("^Invalid value: (\"[^\"]*\": )?", ""))
              .distinct()
              .sorted()
              .collect(Collectors.joining(" | ")));
    }
  }

  private ObjectNode call(String method, String suffix, JsonNode body) {
    String path =
        "/apis/%s/%s/namespaces/%s/%ss"
            .formatted(group, Api.VERSION, namespace, kind.toLowerCase(Locale.ROOT));
    return Serialization.unmarshal(
        client.raw(path + suffix, method, body.toString()), ObjectNode.class);
  }
}
