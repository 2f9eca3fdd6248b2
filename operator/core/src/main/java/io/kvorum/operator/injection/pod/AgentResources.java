package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.LimitRange;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.ResourceRequirementsBuilder;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Computes the requests and limits of an injected agent, within the namespace's LimitRanges.
 *
 * <p>If a ResourceQuota counts limits, one container without a limit blocks the whole pod. Without
 * such a quota, a limit only slows the agent. So the agent gets a limit only if all other
 * containers have one. It takes the largest of theirs, which is known to be admitted, clamped to
 * what the agent needs to start in a few seconds and to what it can use.
 *
 * <p>In a pod of the QoS class Guaranteed, the agent's requests equal its limits, or the whole pod
 * would lose that class.
 */
final class AgentResources {
  static final String STORAGE = "ephemeral-storage";

  /**
   * With less memory the agent is OOMKilled by large reads. With less storage for its local copy
   * the pod is evicted, and with less CPU the agent starts too slowly.
   */
  private static final Map<String, Range> RANGES =
      new TreeMap<>(
          Map.of(
              "cpu",
              new Range("50m", "100m", "250m", "1"),
              "memory",
              new Range("192Mi", "192Mi", "256Mi", "512Mi"),
              STORAGE,
              new Range("64Mi", "256Mi", "256Mi", "1Gi")));

  private static final List<String> QOS_RESOURCES = List.of("cpu", "memory");

  private static final Comparator<Quantity> BY_AMOUNT =
      Comparator.comparing(Quantity::getNumericalAmount);

  private final Map<String, Quantity> requests;
  private final Map<String, Quantity> limits;
  private final List<String> problems = new ArrayList<>();
  private final List<String> reductions = new ArrayList<>();

  /** Selects either the requests or the limits. */
  interface Amounts extends Function<ResourceRequirements, Map<String, Quantity>> {}

  private AgentResources(ResourceRequirements requestedResources) {
    requests = new TreeMap<>(requestedResources.getRequests());
    limits = new TreeMap<>(requestedResources.getLimits());
  }

  /**
   * The agent's needs for one resource.
   *
   * @param request the default request
   * @param floor the smallest limit with which the agent works
   * @param minimum the smallest limit that it gets if the LimitRanges allow it
   */
  private record Range(Quantity request, Quantity floor, Quantity minimum, Quantity maximum) {
    Range(String request, String floor, String minimum, String maximum) {
      this(
          new Quantity(request), new Quantity(floor), new Quantity(minimum), new Quantity(maximum));
    }

    Range atLeast(Quantity needed) {
      BinaryOperator<Quantity> larger = BinaryOperator.maxBy(BY_AMOUNT);
      return new Range(
          request, floor, larger.apply(minimum, needed), larger.apply(maximum, needed));
    }

    Quantity limit(Quantity others) {
      return BY_AMOUNT.compare(others, maximum) > 0
          ? maximum
          : BY_AMOUNT.compare(others, minimum) < 0 ? minimum : others;
    }
  }

  /**
   * The outcome of the computation.
   *
   * @param resources those of the agent's container
   * @param problems why the pod would be rejected with an agent, or empty
   * @param reductions the resources of which the agent gets less than was requested
   */
  record Result(ResourceRequirements resources, List<String> problems, List<String> reductions) {}

  /**
   * Adds the limits that all other containers have to the requested resources, and fits the result
   * into the LimitRanges.
   *
   * @param storageBytes the ephemeral storage that the agent can fill
   * @param ranges the namespace's LimitRanges
   */
  static Result of(
      PodSpec spec,
      ResourceRequirements requestedResources,
      long storageBytes,
      List<LimitRange> ranges) {
    AgentResources sizing = new AgentResources(requestedResources);
    RANGES.forEach((resource, usual) -> {
      Range range =
          resource.equals(STORAGE)
              ? usual.atLeast(
                  new Quantity(LimitRangeBounds.text(resource, BigDecimal.valueOf(storageBytes))))
              : usual;
      if (isGuaranteed(spec) && QOS_RESOURCES.contains(resource)) {
        sizing.guarantee(resource, range);
      }
      sizing.matchOtherContainers(spec, resource, range);
      LimitRangeBounds.of(resource, spec, ranges)
          .ifPresent(bounds -> sizing.fitInto(bounds, resource, range));
    });
    return new Result(
        new ResourceRequirementsBuilder(requestedResources)
            .withRequests(sizing.requests)
            .withLimits(sizing.limits)
            .build(),
        List.copyOf(sizing.problems),
        List.copyOf(sizing.reductions));
  }

  private static boolean isGuaranteed(PodSpec spec) {
    return isGuaranteed(spec.getResources())
        || Stream.concat(spec.getContainers().stream(), spec.getInitContainers().stream())
            .allMatch(container -> isGuaranteed(container.getResources()));
  }

  /** A missing request defaults to its limit. */
  private static boolean isGuaranteed(ResourceRequirements resources) {
    for (String resource : QOS_RESOURCES) {
      Optional<Quantity> limit = amount(resources, ResourceRequirements::getLimits, resource);
      Optional<Quantity> request = amount(resources, ResourceRequirements::getRequests, resource);
      if (limit.isEmpty() || BY_AMOUNT.compare(request.orElse(limit.get()), limit.get()) != 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Without a limit of its own, the agent does not take that of the other containers, because a
   * whole CPU would then be reserved for it.
   */
  private void guarantee(String resource, Range range) {
    Quantity request = requests.getOrDefault(resource, range.request());
    Quantity enough = BY_AMOUNT.compare(request, range.floor()) < 0 ? range.minimum() : request;
    requests.put(resource, limits.computeIfAbsent(resource, _ -> enough));
  }

  private void matchOtherContainers(PodSpec spec, String resource, Range range) {
    if (limits.containsKey(resource)) {
      return;
    }
    Optional<Quantity> podLevel =
        amount(spec.getResources(), ResourceRequirements::getLimits, resource);
    podLevel
        .or(() -> largest(spec, ResourceRequirements::getLimits, resource))
        .ifPresent(others -> {
          Quantity request = requests.getOrDefault(resource, range.request());
          Quantity limit = range.limit(others);
          requests.put(resource, request);
          limits.put(resource, BY_AMOUNT.compare(request, limit) > 0 ? request : limit);
        });
    if (largest(spec, ResourceRequirements::getRequests, resource).isPresent()) {
      requests.putIfAbsent(resource, range.request());
    }
  }

  /** Returns the largest amount, or empty unless every container has one. */
  private static Optional<Quantity> largest(PodSpec spec, Amounts selector, String resource) {
    List<Optional<Quantity>> amounts =
        Stream.concat(spec.getContainers().stream(), spec.getInitContainers().stream())
            .map(container -> amount(container.getResources(), selector, resource))
            .toList();
    return amounts.stream().allMatch(Optional::isPresent)
        ? amounts.stream().flatMap(Optional::stream).max(BY_AMOUNT)
        : Optional.empty();
  }

  /**
   * Returns one request or limit.
   *
   * @param resources may be null
   */
  static Optional<Quantity> amount(
      ResourceRequirements resources, Amounts selector, String resource) {
    return Optional.ofNullable(resources).map(selector).map(amounts -> amounts.get(resource));
  }

  /**
   * Fits one resource into the bounds. To meet a ratio, lowering the limit is preferred to raising
   * the request, which would reserve node capacity for nothing.
   */
  private void fitInto(LimitRangeBounds bounds, String resource, Range range) {
    Quantity wanted = limits.get(resource);
    if (wanted == null && bounds.limitRequired()) {
      wanted = bounds.defaultLimit().map(range::limit).orElse(range.maximum());
    }
    Quantity requested =
        requests.getOrDefault(resource, limits.getOrDefault(resource, range.request()));
    if (wanted == null) {
      BigDecimal request =
          LimitRangeBounds.units(resource, requested).max(bounds.minimum()).min(bounds.request());
      check(bounds, resource, bounds.minimum(), request);
      put(requests, resource, request);
      return;
    }
    BigDecimal limit =
        LimitRangeBounds.units(resource, wanted).max(bounds.minimum()).min(bounds.limit());
    BigDecimal floor =
        LimitRangeBounds.units(resource, range.floor())
            .min(LimitRangeBounds.units(resource, wanted))
            .max(bounds.minimum());
    BigDecimal request =
        LimitRangeBounds.units(resource, requested)
            .max(bounds.minimum())
            .min(bounds.request())
            .min(limit);
    if (bounds.ratio().isPresent()) {
      BigDecimal ratio = bounds.ratio().get();
      limit = limit.min(request.multiply(ratio).setScale(0, RoundingMode.FLOOR).max(floor));
      request = request.max(limit.divide(ratio, 0, RoundingMode.CEILING));
      request =
          LimitRangeBounds.exceeds(limit, request, ratio) ? request.add(BigDecimal.ONE) : request;
    }
    check(bounds, resource, floor, limit);
    check(bounds, resource, request.max(bounds.minimum()), bounds.request());
    if (limits.containsKey(resource)
        && limit.compareTo(LimitRangeBounds.units(resource, wanted)) < 0) {
      reductions.add(
          LimitRangeBounds.text(resource, limit)
              + " of "
              + resource
              + " instead of "
              + wanted
              + ", because of "
              + bounds.names());
    }
    put(limits, resource, limit);
    put(requests, resource, request);
  }

  private void check(LimitRangeBounds bounds, String resource, BigDecimal needed, BigDecimal left) {
    if (left.compareTo(needed) < 0) {
      problems.add(
          "an agent needs "
              + LimitRangeBounds.text(resource, needed)
              + " of "
              + resource
              + ", but "
              + bounds.names()
              + " allows it only "
              + LimitRangeBounds.text(resource, left.max(BigDecimal.ZERO))
              + "; raise the limit there");
    }
  }

  /** Keeps the original notation of an amount that does not change. */
  private static void put(Map<String, Quantity> amounts, String resource, BigDecimal units) {
    Quantity before = amounts.get(resource);
    if (before == null || LimitRangeBounds.units(resource, before).compareTo(units) != 0) {
      amounts.put(resource, new Quantity(LimitRangeBounds.text(resource, units)));
    }
  }
}
