package io.kvorum.operator.inject;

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
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The agent's resources beside those of the pod's own containers, and within what the namespace's
 * LimitRanges leave them. Where a quota counts limits, a container without one keeps the whole pod
 * from being made; where none does, a limit that nobody asked for only slows the agent. What the
 * other containers all have tells which of the two it is. The limit is the largest of theirs, for
 * that one was admitted, but no more than the agent can use and no less than it needs to start in a
 * few seconds.
 */
final class Allotment {
  /**
   * With less memory it is killed as soon as somebody reads much, with less room for its copy it is
   * evicted with its pod, and with less of a processor it starts too slowly.
   */
  private static final Map<String, Range> RANGES =
      new TreeMap<>(
          Map.of(
              "cpu", new Range("50m", "100m", "250m", "1"),
              "memory", new Range("192Mi", "192Mi", "256Mi", "512Mi"),
              "ephemeral-storage", new Range("64Mi", "256Mi", "256Mi", "1Gi")));

  private static final Comparator<Quantity> BY_AMOUNT =
      Comparator.comparing(Quantity::getNumericalAmount);

  private final Map<String, Quantity> requests;
  private final Map<String, Quantity> limits;
  private final List<String> problems = new ArrayList<>();
  private final List<String> reductions = new ArrayList<>();

  /** Requests or limits. */
  interface Side extends Function<ResourceRequirements, Map<String, Quantity>> {}

  private Allotment(ResourceRequirements asked) {
    requests = new TreeMap<>(asked.getRequests());
    limits = new TreeMap<>(asked.getLimits());
  }

  /**
   * @param request when nothing is asked for
   * @param floor limit that it cannot do with less than
   * @param least limit that it is given where it may have as much
   */
  private record Range(Quantity request, Quantity floor, Quantity least, Quantity most) {
    Range(String request, String floor, String least, String most) {
      this(new Quantity(request), new Quantity(floor), new Quantity(least), new Quantity(most));
    }

    Quantity limit(Quantity theirs) {
      return BY_AMOUNT.compare(theirs, most) > 0
          ? most
          : BY_AMOUNT.compare(theirs, least) < 0 ? least : theirs;
    }
  }

  /**
   * What became of the wish.
   *
   * @param resources of the agent's container
   * @param problems why no agent can be admitted beside these containers; empty when one can
   * @param reductions where it has less than was asked for
   */
  record Share(ResourceRequirements resources, List<String> problems, List<String> reductions) {}

  /**
   * What was asked for, with the limits that the pod's containers all have and it has not, as far
   * as the namespace admits it.
   *
   * @param ranges of the namespace
   */
  static Share of(PodSpec spec, ResourceRequirements asked, List<LimitRange> ranges) {
    Allotment allotment = new Allotment(asked);
    RANGES.forEach(
        (resource, range) -> {
          allotment.beside(spec, resource, range);
          Room.of(resource, spec, ranges)
              .ifPresent(room -> allotment.within(room, resource, range));
        });
    return new Share(
        new ResourceRequirementsBuilder(asked)
            .withRequests(allotment.requests)
            .withLimits(allotment.limits)
            .build(),
        List.copyOf(allotment.problems),
        List.copyOf(allotment.reductions));
  }

  private void beside(PodSpec spec, String resource, Range range) {
    if (limits.containsKey(resource)) {
      return;
    }
    Optional<Quantity> whole =
        amount(spec.getResources(), ResourceRequirements::getLimits, resource);
    whole
        .or(() -> largest(spec, ResourceRequirements::getLimits, resource))
        .ifPresent(
            theirs -> {
              Quantity request = requests.getOrDefault(resource, range.request());
              Quantity limit = range.limit(theirs);
              requests.put(resource, request);
              limits.put(resource, BY_AMOUNT.compare(request, limit) > 0 ? request : limit);
            });
    if (largest(spec, ResourceRequirements::getRequests, resource).isPresent()) {
      requests.putIfAbsent(resource, range.request());
    }
  }

  /** The largest amount, if every container has one. */
  private static Optional<Quantity> largest(PodSpec spec, Side side, String resource) {
    List<Optional<Quantity>> amounts =
        Stream.concat(spec.getContainers().stream(), spec.getInitContainers().stream())
            .map(container -> amount(container.getResources(), side, resource))
            .toList();
    return amounts.stream().allMatch(Optional::isPresent)
        ? amounts.stream().flatMap(Optional::stream).max(BY_AMOUNT)
        : Optional.empty();
  }

  /**
   * @param resources null for none
   */
  static Optional<Quantity> amount(ResourceRequirements resources, Side side, String resource) {
    return Optional.ofNullable(resources).map(side).map(amounts -> amounts.get(resource));
  }

  /**
   * As much of it as there is room for. A smaller limit comes before a larger request, which would
   * take a node's room for nothing.
   */
  private void within(Room room, String resource, Range range) {
    Quantity wanted = limits.get(resource);
    if (wanted == null && room.limited()) {
      wanted = room.usual().map(range::limit).orElse(range.most());
    }
    Quantity requested =
        requests.getOrDefault(resource, limits.getOrDefault(resource, range.request()));
    if (wanted == null) {
      BigDecimal request = Room.units(resource, requested).max(room.least()).min(room.request());
      check(room, resource, room.least(), request);
      put(requests, resource, request);
      return;
    }
    BigDecimal limit = Room.units(resource, wanted).max(room.least()).min(room.limit());
    BigDecimal floor =
        Room.units(resource, range.floor()).min(Room.units(resource, wanted)).max(room.least());
    BigDecimal request =
        Room.units(resource, requested).max(room.least()).min(room.request()).min(limit);
    if (room.ratio().isPresent()) {
      BigDecimal ratio = room.ratio().get();
      limit = limit.min(request.multiply(ratio).setScale(0, RoundingMode.FLOOR).max(floor));
      request = request.max(limit.divide(ratio, 0, RoundingMode.CEILING));
      request = Room.exceeds(limit, request, ratio) ? request.add(BigDecimal.ONE) : request;
    }
    check(room, resource, floor, limit);
    check(room, resource, request, room.request());
    if (limits.containsKey(resource) && limit.compareTo(Room.units(resource, wanted)) < 0) {
      reductions.add(
          Room.text(resource, limit)
              + " of "
              + resource
              + " instead of "
              + wanted
              + ", because of "
              + room.names());
    }
    put(limits, resource, limit);
    put(requests, resource, request);
  }

  private void check(Room room, String resource, BigDecimal needed, BigDecimal left) {
    if (left.compareTo(needed) < 0) {
      problems.add(
          "an agent needs "
              + Room.text(resource, needed)
              + " of "
              + resource
              + ", but "
              + room.names()
              + " allows it only "
              + Room.text(resource, left.max(BigDecimal.ZERO))
              + "; raise the limit there");
    }
  }

  /** The text of an amount that stays is left as it is. */
  private static void put(Map<String, Quantity> amounts, String resource, BigDecimal units) {
    Quantity before = amounts.get(resource);
    if (before == null || Room.units(resource, before).compareTo(units) != 0) {
      amounts.put(resource, new Quantity(Room.text(resource, units)));
    }
  }
}
