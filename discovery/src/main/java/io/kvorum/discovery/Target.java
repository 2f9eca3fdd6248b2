package io.kvorum.discovery;

import io.kvorum.client.FollowedInstances;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * What the path and the query of a gRPC target ask for.
 *
 * @param service the prefix of the service's keys, without the final slash
 * @param keepExpired how long the instances stay when most of them expire at once
 */
record Target(String service, InstanceSelector selector, Duration keepExpired) {
  private static final String KEEP_EXPIRED = "keep-expired";
  private static final System.Logger LOG = System.getLogger(KvorumNameResolver.class.getName());

  /**
   * Parses a target. Only the first slash belongs to the URI, because a key can start with one.
   *
   * @throws IllegalArgumentException if it names no service, or has an invalid parameter
   */
  static Target parse(URI target) {
    String service = Objects.requireNonNullElse(target.getPath(), "").replaceAll("^/|/+$", "");
    if (service.isEmpty()) {
      throw new IllegalArgumentException(
          "the target must name a service, as in kvorum:///services/NAME, not " + target);
    }
    try {
      Map<String, String> parameters = parameters(target);
      return new Target(
          service,
          InstanceSelector.fromSettings(parameters),
          FollowedInstances.parseKeepExpired(parameters.getOrDefault(KEEP_EXPIRED, "0")));
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "invalid target " + target + ": " + invalid.getMessage(), invalid);
    }
  }

  private static Map<String, String> parameters(URI target) {
    Map<String, String> parameters = new HashMap<>();
    for (String parameter : Objects.requireNonNullElse(target.getRawQuery(), "").split("&")) {
      String[] parts = parameter.split("=", 2);
      String name = decoded(parts[0]);
      if (InstanceSelector.isSetting(name) || name.equals(KEEP_EXPIRED)) {
        if (parameters.put(name, parts.length == 2 ? decoded(parts[1]) : "") != null) {
          throw new IllegalArgumentException(name + " is given twice");
        }
      } else if (!parameter.isEmpty()) {
        // Targets of earlier releases could have any query.
        LOG.log(
            System.Logger.Level.WARNING,
            "the target {0} has the unknown parameter {1}, which is ignored; the parameters are"
                + " zone, version, metadata.KEY, port and keep-expired",
            target,
            name);
      }
    }
    return parameters;
  }

  /** A plus sign is not a space, because versions contain it. */
  private static String decoded(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }
}
