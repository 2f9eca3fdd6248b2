package io.kvorum.operator.console;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.workload.Declaration.ClusterRef;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.util.List;

/** Clusters as one caller may see them. Any thread. */
final class Overview {
  /** Those who look at the same moment see the same text. */
  private static final Duration SHARED = Duration.ofMillis(900);

  private static final int TEXTS = 256;

  private final Gate gate;
  private final Estate estate;
  private final StoreLinks links;
  private final boolean actions;
  private final Clock clock;
  private final Cache<Looked, String> texts =
      Caffeine.newBuilder().expireAfterWrite(SHARED).maximumSize(TEXTS).build();

  /** A cluster, and which of its parts are shown. */
  private record Looked(ClusterRef cluster, Shown.May may, boolean schedules) {}

  /**
   * Shows an estate.
   *
   * @param actions whether callers may change anything here at all
   */
  Overview(Gate gate, Estate estate, StoreLinks links, boolean actions, Clock clock) {
    this.gate = gate;
    this.estate = estate;
    this.links = links;
    this.actions = actions;
    this.clock = clock;
  }

  /** The clusters that the caller may get. */
  String clusters(Caller caller) {
    List<Shown.Summary> seen =
        estate.clusters().stream()
            .filter(cluster -> gate.may(caller, Right.SEE, Estate.ref(cluster)))
            .map(Portrait::summary)
            .sorted(Shown.Summary.ORDER)
            .toList();
    return Json.text(new Shown.Clusters(seen));
  }

  /**
   * One cluster.
   *
   * @throws ConsoleException when there is none, or the caller may not see it
   */
  String cluster(Caller caller, ClusterRef ref) {
    find(caller, Right.SEE, ref);
    Shown.May may =
        new Shown.May(
            gate.may(caller, Right.EVENTS, ref),
            gate.may(caller, Right.BACKUPS, ref),
            gate.may(caller, Right.KEYS, ref),
            actions && gate.may(caller, Right.OPERATE, ref),
            actions && gate.may(caller, Right.BACK_UP, ref));
    Looked looked = new Looked(ref, may, gate.may(caller, Right.SCHEDULES, ref));
    return texts.get(looked, this::text);
  }

  private String text(Looked looked) {
    ClusterRef ref = looked.cluster();
    KvorumCluster cluster = estate.cluster(ref).orElseThrow(() -> absent(ref));
    return Json.text(
        Portrait.of(
            new Portrait.Sight(
                cluster,
                links.state(ref),
                looked.may().backups() ? estate.backups(ref) : List.of(),
                looked.schedules() ? estate.schedules(ref) : List.of(),
                looked.may().events() ? estate.events(ref) : List.of(),
                looked.may(),
                clock.instant())));
  }

  /**
   * A cluster for a caller who has a right; whether it exists is told to those alone.
   *
   * @throws ConsoleException when there is none, or the caller has not
   */
  KvorumCluster find(Caller caller, Right right, ClusterRef ref) {
    if (!gate.may(caller, right, ref)) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_FORBIDDEN,
          caller.name() + " may not " + right.text() + ": " + ref);
    }
    return estate.cluster(ref).orElseThrow(() -> absent(ref));
  }

  private static ConsoleException absent(ClusterRef ref) {
    return new ConsoleException(
        HttpURLConnection.HTTP_NOT_FOUND, "there is no KvorumCluster " + ref);
  }
}
