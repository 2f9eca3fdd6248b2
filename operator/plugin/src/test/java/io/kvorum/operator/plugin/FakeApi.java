package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** An API server in memory. The longest pattern that is found in a request's path answers it. */
final class FakeApi implements KubernetesApi {
  static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  private static final KubernetesSerialization YAML = new KubernetesSerialization();
  private static final String FORBIDDEN = "forbidden";

  final List<String> requests = new CopyOnWriteArrayList<>();
  private final Map<String, String> answers = new ConcurrentHashMap<>();

  void text(String pattern, String body) {
    answers.put(pattern, body);
  }

  void object(String pattern, String yaml) {
    text(pattern, YAML.asJson(YAML.unmarshal("a: " + yaml, Map.class).get("a")));
  }

  void items(String pattern, String... yaml) {
    object(pattern, "{items: [" + String.join(", ", yaml) + "]}");
  }

  void forbid(String pattern) {
    text(pattern, FORBIDDEN);
  }

  /** A running pod, in YAML's flow style. */
  static String pod(
      String namespace, String name, String container, String containerId, boolean restarted) {
    return "{metadata: {name: %s, namespace: %s}, spec: {containers: [{name: %s, image: 'kvorum:1'}]}, status: {containerStatuses: [{name: %s, containerID: '%s', state: {running: {}}, lastState: {%s}}]}}"
        .formatted(
            name,
            namespace,
            container,
            container,
            containerId,
            restarted ? "terminated: {exitCode: 137}" : "");
  }

  @Override
  public String namespace() {
    return "db";
  }

  @Override
  public Instant now() {
    return NOW;
  }

  @Override
  public InputStream open(String path, boolean endless) throws IOException {
    Optional<String> answer =
        answers.keySet().stream()
            .filter(pattern -> path.matches(".*" + pattern + ".*"))
            .max(Comparator.comparingInt(String::length))
            .map(answers::get);
    requests.add(path);
    if (answer.equals(Optional.of(FORBIDDEN))) {
      throw new StatusException(403, "it is forbidden");
    }
    if (answer.isEmpty() && !path.contains("?limit=")) {
      throw new StatusException(404, "not found");
    }
    return new ByteArrayInputStream(answer.orElse("{}").getBytes(StandardCharsets.UTF_8));
  }
}
