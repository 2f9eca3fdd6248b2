package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.internal.Delays;
import io.kvorum.protocol.v1.Diagnosis;
import io.kvorum.protocol.v1.LoadRow;
import io.kvorum.protocol.v1.SlowCause;
import io.kvorum.protocol.v1.TopResponse;
import io.kvorum.server.quota.PrefixText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Decides why a cluster is slow. Pure. docs/monitoring.md states the rules. */
final class SlowCauses {
  private static final double THROTTLED_SHARE_MIN = 0.25;
  private static final double GC_SHARE_MIN = 0.2;
  private static final long DELAY_NANOS_MIN = 50_000_000;
  private static final long DISTANCE_NANOS_MAX = 100_000_000;
  private static final long SLOW_REQUEST_MICROS = 100_000;
  private static final double CLIENT_SHARE_MIN = 2.0 / 3;
  private static final double FLOOD_REQUESTS_PER_SECOND = 1_000;
  private static final double FLOOD_BYTES_PER_SECOND = 10e6;

  /** What one member has reported. */
  record Report(long id, String name, Delays delays) {}

  /** A kind may explain those that follow it. */
  private enum Kind {
    CPU("%s is throttled in %.0f%% of its CPU periods.", "Raise or remove its CPU limit."),
    CLIENT(
        "The client %s causes %.0f%% of the load.",
        "See its requests with kvorum top, and limit it with --fair-shares or --user-rate-limits."),
    GC("%s pauses for garbage collection %.0f%% of the time.", "Give it more memory."),
    DISK("The WAL fsyncs of %s take %.0f ms.", "Give it a faster or dedicated disk."),
    LINK(
        "A round trip between %s takes %.0f ms.",
        "Check that network for delay and packet loss, and both machines for a lack of CPU.");

    private final String finding;
    private final String advice;

    Kind(String finding, String advice) {
      this.finding = finding;
      this.advice = advice;
    }
  }

  private record Found(Kind kind, double value, List<String> names) {
    SlowCause toProto() {
      var escaped = names.stream().map(ByteString::copyFromUtf8).map(PrefixText::of).toList();
      double shown = value * (kind == Kind.DISK || kind == Kind.LINK ? 1_000 : 100);
      return SlowCause.newBuilder()
          .setKind(kind.name().toLowerCase(Locale.ROOT))
          .addAllNames(names)
          .setValue(value)
          .setFinding(
              String.format(Locale.ROOT, kind.finding, String.join(" and ", escaped), shown))
          .setAdvice(kind.advice)
          .build();
    }
  }

  private SlowCauses() {}

  static Diagnosis of(List<Report> members, TopResponse load) {
    List<Found> found = new ArrayList<>();
    List<Report> unpaused = new ArrayList<>();
    for (Report member : members) {
      Delays delays = member.delays;
      // Pauses lengthen all that a member measures, and the round trips to it.
      if (delays.getThrottledShare() >= THROTTLED_SHARE_MIN) {
        found.add(new Found(Kind.CPU, delays.getThrottledShare(), List.of(member.name)));
      } else if (delays.getGcShare() >= GC_SHARE_MIN) {
        found.add(new Found(Kind.GC, delays.getGcShare(), List.of(member.name)));
      } else {
        if (delays.getFsyncNanos() >= DELAY_NANOS_MIN) {
          found.add(new Found(Kind.DISK, delays.getFsyncNanos() / 1e9, List.of(member.name)));
        }
        unpaused.stream().flatMap(other -> link(other, member)).forEach(found::add);
        unpaused.add(member);
      }
    }
    if (!load.getOwnLoadOnly()) {
      // A request may wait for the previous commit, for its own, and for being forwarded.
      long commitNanos = members.stream().mapToLong(SlowCauses::commitNanos).max().orElse(0);
      long slowMicros = SLOW_REQUEST_MICROS + 3 * commitNanos / 1_000;
      load.getClientsList().stream()
          .flatMap(client -> client(client, load, slowMicros, found.isEmpty()))
          .max(Comparator.comparingDouble(Found::value))
          .ifPresent(found::add);
    }
    found.sort(Comparator.comparing(Found::kind).thenComparingDouble(one -> -one.value));
    return Diagnosis.newBuilder().addAllCauses(found.stream().map(Found::toProto).toList()).build();
  }

  private static Stream<Found> link(Report one, Report other) {
    long there = one.delays.getRoundTripNanosOrDefault(other.id, 0);
    long back = other.delays.getRoundTripNanosOrDefault(one.id, 0);
    long distance =
        Math.min(
            one.delays.getShortestRoundTripNanosOrDefault(other.id, 0),
            other.delays.getShortestRoundTripNanosOrDefault(one.id, 0));
    long nanos = Math.max(there, back);
    return nanos >= DELAY_NANOS_MIN + Math.min(distance, DISTANCE_NANOS_MAX)
        ? Stream.of(new Found(Kind.LINK, nanos / 1e9, List.of(one.name, other.name)))
        : Stream.empty();
  }

  private static long commitNanos(Report member) {
    var roundTrips = member.delays.getRoundTripNanosMap().values().stream();
    return member.delays.getFsyncNanos() + roundTrips.reduce(0L, Math::max);
  }

  private static Stream<Found> client(
      LoadRow row, TopResponse load, long slowMicros, boolean membersAreFast) {
    LoadRow total = load.getTotal();
    double share =
        Math.max(
            share(row, total, LoadRow::getRequestsPerSecond, FLOOD_REQUESTS_PER_SECOND),
            share(row, total, SlowCauses::bytes, FLOOD_BYTES_PER_SECOND));
    // Few small requests can be expensive too. Those that fail or queue are victims, however.
    boolean served = row.getErrorsPerSecond() + row.getQueuedPerSecond() == 0;
    if (membersAreFast && served && row.getP50Micros() >= slowMicros) {
      double own =
          inProgress(
              load.getRowsList().stream().filter(r -> r.getClient().equals(row.getClient())));
      share = Math.max(share, own < 2 ? 0 : own / inProgress(load.getMethodsList().stream()));
    }
    boolean slow = Math.max(row.getP99Micros(), total.getP99Micros()) >= slowMicros;
    String name = row.getClient().getUser() + row.getClient().getAddress();
    return slow && share >= CLIENT_SHARE_MIN && !name.isEmpty()
        ? Stream.of(new Found(Kind.CLIENT, share, List.of(name)))
        : Stream.empty();
  }

  private static double share(LoadRow row, LoadRow all, ToDoubleFunction<LoadRow> of, double min) {
    return of.applyAsDouble(row) < min ? 0 : of.applyAsDouble(row) / of.applyAsDouble(all);
  }

  private static double bytes(LoadRow row) {
    return row.getReceivedBytesPerSecond() + row.getSentBytesPerSecond();
  }

  /** Returns the mean number of requests in progress. */
  private static double inProgress(Stream<LoadRow> rows) {
    return rows.mapToDouble(row -> row.getRequestsPerSecond() * row.getMeanMicros() / 1e6).sum();
  }
}
