package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import java.math.BigDecimal;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Creates a member's next pod or PVC in a dry run, before its predecessor is deleted. */
final class Preflight {
  private static final Pattern QUOTA =
      Pattern.compile("exceeded quota: \\S+, requested: (\\S+), used: (\\S+), limited: (\\S+)");

  private Preflight() {}

  /** Returns why the API server would reject the object once one of the outdated ones is gone. */
  static <T extends HasMetadata> Optional<String> rejection(
      KubernetesClient client, T next, List<T> outdated) {
    try {
      client.resource(next).dryRun().create();
      return Optional.empty();
    } catch (KubernetesClientException e) {
      // The name and the ResourceQuota are checked last, and the predecessor still takes up both.
      String message = RefusalTracker.message(e);
      return e.getCode() == HttpURLConnection.HTTP_CONFLICT
              || outdated.stream().anyMatch(old -> fitsWithout(old, message))
          ? Optional.empty()
          : Optional.of(message);
    }
  }

  /** Whether the message is about a ResourceQuota that has room once the predecessor is gone. */
  private static boolean fitsWithout(HasMetadata old, String message) {
    Matcher quota = QUOTA.matcher(message);
    if (!quota.find()) {
      return message.contains("exceeded quota");
    }
    Map<String, BigDecimal> used = amounts(quota.group(2));
    Map<String, BigDecimal> limited = amounts(quota.group(3));
    return amounts(quota.group(1)).entrySet().stream()
        .allMatch(requested -> {
          String resource = requested.getKey();
          BigDecimal needed =
              requested
                  .getValue()
                  .add(used.getOrDefault(resource, BigDecimal.ZERO))
                  .subtract(
                      old instanceof Pod pod
                          ? share(pod, resource)
                          : share((PersistentVolumeClaim) old, resource));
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

  /** Returns what the PVC uses of a resource, which may be limited to a storage class. */
  private static BigDecimal share(PersistentVolumeClaim claim, String resource) {
    String byClass = ".storageclass.storage.k8s.io/";
    if (resource.contains(byClass)
        && !resource.startsWith(claim.getSpec().getStorageClassName() + byClass)) {
      return BigDecimal.ZERO;
    }
    return resource.endsWith("persistentvolumeclaims")
        ? BigDecimal.ONE
        : BigDecimal.valueOf(Surroundings.storage(claim.getSpec().getResources().getRequests()));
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
            .map(resources ->
                resource.startsWith("limits.") ? resources.getLimits() : resources.getRequests());
    return Stream.concat(containers, Stream.of(pod.getSpec().getOverhead()))
        .flatMap(amounts -> Stream.ofNullable(amounts.get(name)))
        .map(Quantity::getNumericalAmount)
        .reduce(BigDecimal.ZERO, BigDecimal::add);
  }
}
