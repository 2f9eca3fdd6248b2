package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.LimitRange;
import io.fabric8.kubernetes.api.model.LimitRangeItem;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The bounds that a namespace's LimitRanges set on one resource of an additional container. The API
 * server applies their defaults before and after a mutating webhook, and then validates the pod.
 * One container outside the bounds gets the whole pod rejected. Amounts are in millicores or bytes.
 *
 * @param names the LimitRanges, as messages name them
 * @param minimum the smallest request and limit
 * @param limit the largest limit
 * @param request the largest request
 * @param ratio the largest ratio of limit to request
 * @param limitRequired whether a container must have a limit
 * @param defaultLimit the limit of a container that sets none
 */
record LimitRangeBounds(
    String names,
    BigDecimal minimum,
    BigDecimal limit,
    BigDecimal request,
    Optional<BigDecimal> ratio,
    boolean limitRequired,
    Optional<Quantity> defaultLimit) {
  private static final String CONTAINER = "Container";
  private static final String POD = "Pod";
  private static final String CPU = "cpu";
  private static final int MILLIS = 3;

  /** More than any node has. */
  private static final BigDecimal UNBOUNDED = BigDecimal.TEN.pow(30);

  private static final Comparator<Quantity> BY_AMOUNT =
      Comparator.comparing(Quantity::getNumericalAmount);

  /** Returns empty if no LimitRange mentions the resource. */
  static Optional<LimitRangeBounds> of(String resource, PodSpec spec, List<LimitRange> ranges) {
    List<LimitRange> relevant =
        ranges.stream()
            .filter(range -> items(range).anyMatch(item -> concerns(item, resource)))
            .toList();
    if (relevant.isEmpty()) {
      return Optional.empty();
    }
    List<LimitRangeItem> items = relevant.stream().flatMap(LimitRangeBounds::items).toList();
    BigDecimal each =
        amounts(items, CONTAINER, LimitRangeItem::getMax, resource)
            .min(BY_AMOUNT)
            .map(max -> units(resource, max))
            .orElse(UNBOUNDED);
    BigDecimal all =
        amounts(items, POD, LimitRangeItem::getMax, resource)
            .min(BY_AMOUNT)
            .map(max -> units(resource, max))
            .orElse(UNBOUNDED);
    Optional<Quantity> ratio =
        Stream.of(CONTAINER, POD)
            .flatMap(
                type -> amounts(items, type, LimitRangeItem::getMaxLimitRequestRatio, resource))
            .min(BY_AMOUNT);
    Optional<Quantity> defaultLimit =
        Stream.of(
                amounts(items, CONTAINER, LimitRangeItem::getDefault, resource),
                amounts(items, CONTAINER, LimitRangeItem::getMax, resource))
            .flatMap(Function.identity())
            .min(BY_AMOUNT);
    boolean demanded =
        amounts(items, CONTAINER, LimitRangeItem::getMaxLimitRequestRatio, resource)
            .findAny()
            .isPresent();
    return Optional.of(
        new LimitRangeBounds(
            relevant.stream()
                .map(range -> range.getMetadata().getName())
                .collect(Collectors.joining(", ", "the namespace's LimitRange ", "")),
            amounts(items, CONTAINER, LimitRangeItem::getMin, resource)
                .max(BY_AMOUNT)
                .map(min -> units(resource, min))
                .orElse(BigDecimal.ZERO),
            each.min(all.subtract(total(spec, resource, ResourceRequirements::getLimits))),
            each.min(all.subtract(total(spec, resource, ResourceRequirements::getRequests))),
            ratio.map(Quantity::getNumericalAmount),
            defaultLimit.isPresent() || demanded,
            defaultLimit));
  }

  private static Stream<LimitRangeItem> items(LimitRange range) {
    return range.getSpec() == null ? Stream.empty() : range.getSpec().getLimits().stream();
  }

  private static boolean concerns(LimitRangeItem item, String resource) {
    return Stream.of(CONTAINER, POD)
        .flatMap(type ->
            Stream.<Function<LimitRangeItem, Map<String, Quantity>>>of(
                    LimitRangeItem::getMin,
                    LimitRangeItem::getMax,
                    LimitRangeItem::getMaxLimitRequestRatio,
                    LimitRangeItem::getDefault)
                .flatMap(kind -> amounts(List.of(item), type, kind, resource)))
        .findAny()
        .isPresent();
  }

  private static Stream<Quantity> amounts(
      List<LimitRangeItem> items,
      String type,
      Function<LimitRangeItem, Map<String, Quantity>> kind,
      String resource) {
    return items.stream()
        .filter(item -> type.equals(item.getType()))
        .map(kind)
        .filter(found -> found != null && found.containsKey(resource))
        .map(found -> found.get(resource));
  }

  /**
   * Returns the pod's total as Kubernetes computes it. Init containers run one at a time, together
   * with the sidecars that started before them.
   */
  private static BigDecimal total(PodSpec spec, String resource, AgentResources.Amounts selector) {
    Optional<Quantity> podLevel = AgentResources.amount(spec.getResources(), selector, resource);
    if (podLevel.isPresent()) {
      return units(resource, podLevel.get());
    }
    BigDecimal running =
        spec.getContainers().stream()
            .map(one -> amount(one, resource, selector))
            .reduce(BigDecimal.ZERO, BigDecimal::add);
    BigDecimal sidecars = BigDecimal.ZERO;
    BigDecimal maximum = BigDecimal.ZERO;
    for (Container one : spec.getInitContainers()) {
      BigDecimal own = amount(one, resource, selector);
      maximum = maximum.max(sidecars.add(own));
      if ("Always".equals(one.getRestartPolicy())) {
        sidecars = sidecars.add(own);
      }
    }
    return maximum.max(running.add(sidecars));
  }

  private static BigDecimal amount(
      Container container, String resource, AgentResources.Amounts selector) {
    return AgentResources.amount(container.getResources(), selector, resource)
        .map(found -> units(resource, found))
        .orElse(BigDecimal.ZERO);
  }

  static BigDecimal units(String resource, Quantity quantity) {
    BigDecimal amount = quantity.getNumericalAmount();
    return (resource.equals(CPU) ? amount.movePointRight(MILLIS) : amount)
        .setScale(0, RoundingMode.CEILING);
  }

  /** Formats an amount with the largest unit that represents it exactly. */
  static String text(String resource, BigDecimal units) {
    if (resource.equals(CPU)) {
      return units.remainder(BigDecimal.valueOf(1000)).signum() == 0
          ? units.movePointLeft(MILLIS).toBigInteger().toString()
          : units.toBigInteger() + "m";
    }
    BigInteger amount = units.toBigInteger();
    int shift = amount.signum() == 0 ? 0 : Math.min(amount.getLowestSetBit() / 10, 3);
    return amount.shiftRight(10 * shift) + List.of("", "Ki", "Mi", "Gi").get(shift);
  }

  /**
   * Uses floating point as the API server does, where a ratio exactly at the bound can exceed it.
   */
  static boolean exceeds(BigDecimal limit, BigDecimal request, BigDecimal ratio) {
    return request.signum() == 0
        || limit.doubleValue() / request.doubleValue() * 1000 > ratio.doubleValue() * 1000;
  }
}
