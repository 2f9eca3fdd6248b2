package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.LimitRange;
import io.fabric8.kubernetes.api.model.LimitRangeItem;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.ResourceRequirementsBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Imitates the LimitRanger admission plugin, which applies defaults and then checks bounds. */
final class LimitRanger {
  private LimitRanger() {}

  /**
   * @param item in YAML's flow style
   */
  static LimitRange range(String name, String... item) {
    LimitRange range =
        Serialization.unmarshal(
            "apiVersion: v1\nkind: LimitRange\nmetadata: {name: "
                + name
                + "}\nspec:\n  limits:\n  - "
                + String.join("\n  - ", item)
                + "\n",
            LimitRange.class);
    range.getSpec().getLimits().stream()
        .filter(one -> one.getType().equals("Container"))
        .forEach(LimitRanger::complete);
    return range;
  }

  /** Adds the defaults that the API server sets when it stores a LimitRange. */
  private static void complete(LimitRangeItem item) {
    Map<String, Quantity> limits = new HashMap<>(item.getMax());
    limits.putAll(item.getDefault());
    Map<String, Quantity> requests = new HashMap<>(item.getMin());
    requests.putAll(limits);
    requests.putAll(item.getDefaultRequest());
    item.setDefault(limits);
    item.setDefaultRequest(requests);
  }

  static Pod defaulted(Pod pod, List<LimitRange> ranges) {
    Pod copy = Serialization.clone(pod);
    for (Container container : all(copy)) {
      Map<String, Quantity> limits = new HashMap<>(side(container, true));
      Map<String, Quantity> requests = new HashMap<>(limits);
      requests.putAll(side(container, false));
      for (LimitRange range : ranges) {
        for (LimitRangeItem item : range.getSpec().getLimits()) {
          if (item.getType().equals("Container")) {
            item.getDefault().forEach(limits::putIfAbsent);
            item.getDefaultRequest().forEach(requests::putIfAbsent);
          }
        }
      }
      container.setResources(
          new ResourceRequirementsBuilder().withLimits(limits).withRequests(requests).build());
    }
    return copy;
  }

  /** Returns the reasons for rejecting the pod, or none if it is admitted. */
  static List<String> refusals(Pod pod, List<LimitRange> ranges) {
    List<String> refusals = new ArrayList<>();
    for (Container container : all(pod)) {
      side(container, true)
          .forEach((resource, limit) -> {
            Quantity request = side(container, false).get(resource);
            if (request != null && request.compareTo(limit) > 0) {
              refusals.add(container.getName() + ": request of " + resource + " above limit");
            }
          });
    }
    for (LimitRange range : ranges) {
      for (LimitRangeItem item : range.getSpec().getLimits()) {
        if (item.getType().equals("Pod")) {
          bounds("pod", item, total(pod, true), total(pod, false), refusals);
        } else {
          all(pod)
              .forEach(
                  one -> bounds(one.getName(), item, side(one, true), side(one, false), refusals));
        }
      }
    }
    return refusals;
  }

  private static void bounds(
      String who,
      LimitRangeItem item,
      Map<String, Quantity> limits,
      Map<String, Quantity> requests,
      List<String> refusals) {
    item.getMin()
        .forEach((resource, min) -> {
          if (!requests.containsKey(resource)
              || requests.get(resource).compareTo(min) < 0
              || limits.getOrDefault(resource, min).compareTo(min) < 0) {
            refusals.add(who + ": less than min " + min + " of " + resource);
          }
        });
    item.getMax()
        .forEach((resource, max) -> {
          if (!limits.containsKey(resource)
              || limits.get(resource).compareTo(max) > 0
              || requests.getOrDefault(resource, max).compareTo(max) > 0) {
            refusals.add(who + ": more than max " + max + " of " + resource);
          }
        });
    item.getMaxLimitRequestRatio()
        .forEach((resource, ratio) -> {
          double limit =
              Optional.ofNullable(limits.get(resource)).map(LimitRanger::millis).orElse(0.0);
          double request =
              Optional.ofNullable(requests.get(resource)).map(LimitRanger::millis).orElse(0.0);
          if (limit == 0 || request == 0 || limit / request * 1000 > millis(ratio)) {
            refusals.add(who + ": ratio above " + ratio + " of " + resource);
          }
        });
  }

  private static double millis(Quantity quantity) {
    return quantity.getNumericalAmount().movePointRight(3).doubleValue();
  }

  private static Map<String, Quantity> total(Pod pod, boolean limits) {
    Map<String, Quantity> running = new HashMap<>();
    pod.getSpec()
        .getContainers()
        .forEach(one ->
            side(one, limits)
                .forEach((resource, amount) -> running.merge(resource, amount, Quantity::add)));
    Map<String, Quantity> sidecars = new HashMap<>();
    Map<String, Quantity> most = new HashMap<>();
    for (Container one : pod.getSpec().getInitContainers()) {
      Map<String, Quantity> now = new HashMap<>(sidecars);
      side(one, limits).forEach((resource, amount) -> now.merge(resource, amount, Quantity::add));
      now.forEach((resource, amount) -> most.merge(resource, amount, LimitRanger::larger));
      if ("Always".equals(one.getRestartPolicy())) {
        sidecars.putAll(now);
      }
    }
    sidecars.forEach((resource, amount) -> running.merge(resource, amount, Quantity::add));
    most.forEach((resource, amount) -> running.merge(resource, amount, LimitRanger::larger));
    return running;
  }

  private static Quantity larger(Quantity one, Quantity other) {
    return one.compareTo(other) < 0 ? other : one;
  }

  private static Map<String, Quantity> side(Container container, boolean limits) {
    ResourceRequirements resources = container.getResources();
    return resources == null ? Map.of() : limits ? resources.getLimits() : resources.getRequests();
  }

  private static List<Container> all(Pod pod) {
    return Stream.concat(
            pod.getSpec().getInitContainers().stream(), pod.getSpec().getContainers().stream())
        .toList();
  }
}
