package io.kvorum.operator.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.client.LimitedInput;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Read-only requests to the API server. Objects stay JSON, so that fields of a newer operator or
 * Kubernetes are not lost.
 */
interface KubernetesApi {
  String CORE = "/api/v1";
  String KVORUM = "/apis/kvorum.io/v1alpha1";

  /** A list ends after this many pages. */
  int PAGES_MAX = 40;

  int PAGE_SIZE = 250;

  ObjectMapper JSON = new ObjectMapper();

  /** The API server answered with an error. */
  final class StatusException extends IOException {
    private static final long serialVersionUID = 1L;
    private final int code;

    StatusException(int code, String message) {
      super(message);
      this.code = code;
    }

    int code() {
      return code;
    }
  }

  /** The namespace that the user chose. */
  String namespace();

  /**
   * The body of a GET request. The caller closes it.
   *
   * @param endless the body has no time limit
   */
  InputStream open(String path, boolean endless) throws IOException;

  /** Returns the time of the API server. */
  Instant now() throws IOException;

  default JsonNode get(String path) throws IOException {
    return get(path, Runtime.getRuntime().maxMemory());
  }

  default JsonNode get(String path, long heapBytes) throws IOException {
    try (InputStream body = open(path, false)) {
      // A tree of Kubernetes objects takes up to ten times their size.
      long bytesMax = (heapBytes / 16) >> 20 << 20;
      // The parser would stop before the end, and closing the body then resets the connection.
      return JSON.readTree(
          new LimitedInput(body, "the response for " + path, bytesMax).readAllBytes());
    }
  }

  /** The path of a resource in the chosen namespace. */
  default String path(String group, String resource) {
    return path(group, namespace(), resource);
  }

  static String path(String group, String namespace, String resource) {
    return group + "/namespaces/" + encoded(namespace) + "/" + resource;
  }

  static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  /**
   * The first {@link #PAGES_MAX} pages of a list.
   *
   * @param labels a label selector, or empty
   */
  default List<JsonNode> list(String path, String labels) throws IOException {
    List<JsonNode> items = new ArrayList<>();
    String query =
        "?limit=" + PAGE_SIZE + (labels.isEmpty() ? "" : "&labelSelector=" + encoded(labels));
    String next = "";
    for (int pages = 0; pages == 0 || (pages < PAGES_MAX && !next.isEmpty()); pages++) {
      JsonNode page = get(path + query + (next.isEmpty() ? "" : "&continue=" + encoded(next)));
      page.path("items").forEach(items::add);
      next = page.at("/metadata/continue").asText();
    }
    return items;
  }

  static String name(JsonNode object) {
    return object.at("/metadata/name").asText();
  }
}
