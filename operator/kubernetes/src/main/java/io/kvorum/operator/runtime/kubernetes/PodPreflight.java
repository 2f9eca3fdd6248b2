package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.math.BigDecimal;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Creates a member's next pod in a dry run, before a rolling update deletes the running one. */
final class PodPreflight {
  private static final Pattern QUOTA =
      Pattern.compile("exceeded quota: \\S+, requested: (\\S+), used: (\\S+), limited: (\\S+)");

  private PodPreflight() {}

  /** Returns why the API server would reject the pod once one of the outdated pods is gone. */
  static Optional<String> rejection(KubernetesClient client, Pod next, List<Pod> outdated) {
    try {
      client.resource(next).dryRun().create();
      return Optional.empty();
    } catch (KubernetesClientException e) {
      // The name and the ResourceQuota are checked last, and the running pod still takes up both.
      String message = RefusalTracker.message(e);
      return e.getCode() == HttpURLConnection.HTTP_CONFLICT
              || outdated.stream().anyMatch(pod -> fitsWithout(pod, message))
          ? Optional.empty()
          : Optional.of(message);
    }
  }

  /** Whether the message is about a ResourceQuota that has room once the running pod is gone. */
  private static boolean fitsWithout(Pod running, String message) {
    Matcher quota = QUOTA.matcher(message);
    if (!quota.find()) {
      return message.contains("exceeded quota");
    }
    Map<String, BigDecimal> used = amounts(quota.group(2));
    Map<String, BigDecimal> limited = amounts(quota.group(3));
    return amounts(quota.group(1)).entrySet().stream()
        .allMatch(
            requested -> {
              String resource = requested.getKey();
              BigDecimal needed =
                  requested
                      .getValue()
                      .add(used.getOrDefault(resource, BigDecimal.ZERO))
                      .subtract(share(running, resource));
              return needed.compareTo(limited.getOrDefault(resource, needed)) <= 0;
            });
  }

  private static Map<String, BigDecimal> amounts(String list) {
    return Stream.of(list.split(","))
        .map(entry -> entry.split("=", 2))
        .collect(
            Collectors.toMap(
                entry -> entry[0], entry -> new Quantity(entry[1]).getNumericalAmount()));
  }

  /** Returns an upper bound of what the pod uses of a resource, such as limits.memory. */
  private static BigDecimal share(Pod pod, String resource) {
    if (resource.endsWith("pods")) {
      return BigDecimal.ONE;
    }
    String name = resource.replaceFirst("^(requests|limits)[.]", "");
    Stream<Map<String, Quantity>> containers =
        Stream.concat(
                pod.getSpec().getInitContainers().stream(), pod.getSpec().getContainers().stream())
            .map(Container::getResources)
            .map(
                resources ->
                    resource.startsWith("limits.")
                        ? resources.getLimits()
                        : resources.getRequests());
    return Stream.concat(containers, Stream.of(pod.getSpec().getOverhead()))
        .flatMap(amounts -> Stream.ofNullable(amounts.get(name)))
        .map(Quantity::getNumericalAmount)
        .reduce(BigDecimal.ZERO, BigDecimal::add);
  }
}
