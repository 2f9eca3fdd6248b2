package io.kvorum.operator.cluster.engine;

import io.kvorum.operator.cluster.observe.LongWork.Advance;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.shared.grpc.ProgressReport;
import io.kvorum.operator.shared.store.RepairReport.Damage;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Decides from successive reports whether a member that does not serve advances.
 *
 * <p>It does if its count of work grows, or if its lag is smaller than ever since that work. A
 * member that starts over forever works all the time, so there are two limits until it serves again
 * or gets another pod template:
 *
 * <ul>
 *   <li>After {@value #STARTS_MAX} processes, one counts only when it is twice as far as any
 *       before.
 *   <li>Only {@value #SNAPSHOTS_MAX} snapshots count.
 * </ul>
 */
final class ProgressTracker {
  static final int STARTS_MAX = 3;
  static final int SNAPSHOTS_MAX = 10;

  /** Each advance changes a status, and that triggers the next reconcile. */
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final Function<Map<String, String>, Map<String, ProgressReport>> ask;
  private final Map<String, Outage> outages = new HashMap<>();
  private Instant asked = Instant.EPOCH;

  ProgressTracker(Function<Map<String, String>, Map<String, ProgressReport>> ask) {
    this.ask = ask;
  }

  /** Returns the latest advance of each member that does not serve, or lags. */
  Map<String, Advance> update(Situation situation, Supplier<Map<String, String>> metricsUrls) {
    List<MemberView> waiting =
        situation.members().stream()
            .filter(member ->
                !member.podReady()
                    || (situation.lag(member).isPresent() && !situation.caughtUp(member)))
            .toList();
    List<String> names = waiting.stream().map(MemberView::name).toList();
    outages.keySet().retainAll(names);
    if (!waiting.isEmpty()
        && Duration.between(asked, situation.at()).abs().compareTo(INTERVAL) >= 0) {
      asked = situation.at();
      Map<String, String> urls = new HashMap<>(metricsUrls.get());
      urls.keySet().retainAll(names);
      Map<String, ProgressReport> reports = urls.isEmpty() ? Map.of() : ask.apply(urls);
      for (MemberView member : waiting) {
        outages
            .computeIfAbsent(member.name(), _ -> new Outage())
            .update(situation, member, Optional.ofNullable(reports.get(member.name())));
      }
    }
    Map<String, Advance> advances = new HashMap<>();
    outages.forEach(
        (name, outage) -> outage.latest.ifPresent(advance -> advances.put(name, advance)));
    return advances;
  }

  /** Returns the damage in the latest report of each member that {@link #update} follows. */
  Map<String, Damage> unrepaired() {
    Map<String, Damage> damage = new HashMap<>();
    outages.forEach(
        (name, outage) -> outage.unrepaired.ifPresent(found -> damage.put(name, found)));
    return damage;
  }

  /** What one member has done since it last served. */
  private static final class Outage {
    private static final long UNKNOWN = Long.MAX_VALUE;

    private Optional<Advance> latest = Optional.empty();
    private Optional<Damage> unrepaired = Optional.empty();
    private String template = "";
    private long process = UNKNOWN;
    private int starts;
    private long workBytes;
    private long mostEarlierBytes;
    private long snapshotAtIndex = UNKNOWN;
    private int snapshots;
    private long lowestLag = UNKNOWN;

    void update(Situation situation, MemberView member, Optional<ProgressReport> report) {
      unrepaired = report.flatMap(ProgressReport::unrepaired);
      String now = member.pod().map(PodState::templateHash).orElse(template);
      if (!now.equals(template)) {
        template = now;
        starts = 0;
        snapshots = 0;
      }
      report
          .filter(found -> !found.activity().isEmpty() && found.workBytes() > 0)
          .ifPresent(found -> countWork(situation.at(), found));
      long applied =
          member
              .answer()
              .map(MemberAnswer::appliedIndex)
              .or(() -> report.map(ProgressReport::appliedIndex))
              .orElse(0L);
      situation
          .leading()
          .flatMap(MemberView::answer)
          .map(leader -> leader.raftIndex() - applied)
          .filter(lag -> applied > 0 && lag > situation.spec().update().maxLagEntries())
          .ifPresent(lag -> countLag(situation.at(), lag));
    }

    private void countWork(Instant now, ProgressReport report) {
      if (report.startedMillis() != process) {
        process = report.startedMillis();
        starts++;
        mostEarlierBytes = Math.max(mostEarlierBytes, workBytes);
        workBytes = 0;
      }
      if (report.activity().endsWith("Snapshot") && report.appliedIndex() != snapshotAtIndex) {
        snapshotAtIndex = report.appliedIndex();
        snapshots++;
      }
      boolean counts =
          snapshots <= SNAPSHOTS_MAX
              && (starts <= STARTS_MAX || report.workBytes() / 2 > mostEarlierBytes);
      if (counts && report.workBytes() > workBytes) {
        latest =
            Optional.of(new Advance(now.minus(report.idle()), report.activity(), report.detail()));
        lowestLag = UNKNOWN;
      }
      workBytes = report.workBytes();
    }

    private void countLag(Instant now, long lag) {
      if (lowestLag != UNKNOWN && lag < lowestLag) {
        latest = Optional.of(new Advance(now, "CatchingUp", lag + " entries behind the leader"));
      }
      lowestLag = Math.min(lowestLag, lag);
    }
  }
}
