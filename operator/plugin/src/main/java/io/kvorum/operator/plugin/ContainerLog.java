package io.kvorum.operator.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;

/** The log of one container, read line by line. */
final class ContainerLog implements Closeable {
  /** The rest of a longer line is left out. */
  static final int LINE_CHARS_MAX = 64 * 1024;

  private final Closeable body;
  private final BufferedReader reader;
  private Instant time = Instant.EPOCH;

  /** A line, and when the container runtime received it. */
  record Line(Instant time, String text) {}

  /**
   * Requests a log.
   *
   * @param parameters of the API's log request, such as {@code tailLines=10}
   */
  ContainerLog(KubernetesApi api, JsonNode pod, String container, List<String> parameters)
      throws IOException {
    String path =
        KubernetesApi.path(
                KubernetesApi.CORE,
                pod.at("/metadata/namespace").asText(),
                "pods/" + KubernetesApi.name(pod) + "/log")
            + "?timestamps=true&container="
            + KubernetesApi.encoded(container)
            + (parameters.isEmpty() ? "" : "&" + String.join("&", parameters));
    var stream = api.open(path, parameters.contains("follow=true"));
    this.body = stream;
    this.reader = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
  }

  /** The status of a container or init container of a pod; a missing node if it has none. */
  static JsonNode status(JsonNode pod, String container) {
    for (String list : List.of("containerStatuses", "initContainerStatuses")) {
      for (JsonNode status : pod.path("status").path(list)) {
        if (status.path("name").asText().equals(container)) {
          return status;
        }
      }
    }
    return KubernetesApi.JSON.missingNode();
  }

  /** The next line; empty at the end of the log. */
  Optional<Line> next() throws IOException {
    StringBuilder text = new StringBuilder();
    int read = reader.read();
    if (read < 0) {
      return Optional.empty();
    }
    for (; read >= 0 && read != '\n'; read = reader.read()) {
      if (text.length() < LINE_CHARS_MAX) {
        text.append((char) read);
      }
    }
    int blank = text.indexOf(" ");
    try {
      time = Instant.parse(text.substring(0, Math.max(0, blank)));
      return Optional.of(new Line(time, text.substring(blank + 1)));
    } catch (DateTimeParseException ofTheKubelet) {
      return Optional.of(new Line(time, text.toString()));
    }
  }

  /** Also ends a read that another thread is waiting in. */
  @Override
  public void close() {
    closeQuietly(body);
  }

  static void closeQuietly(Closeable stream) {
    try {
      stream.close();
    } catch (IOException ignored) {
      // Nothing was written to it, so nothing is lost.
    }
  }
}
