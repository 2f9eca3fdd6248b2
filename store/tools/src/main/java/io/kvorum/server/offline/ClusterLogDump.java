package io.kvorum.server.offline;

import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.runtime.DataDirectory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Looks at the logs of several stopped members of one cluster, all of them locked meanwhile. */
final class ClusterLogDump {
  /** A member's data directory, and where its log is; null for where the member had it. */
  record Place(Path dataDirectory, Path walDirectory) {}

  private final List<Place> places;
  private final EntryPrinter lines;
  private final PrintStream err;

  /**
   * @param err what is missing in the result
   */
  ClusterLogDump(List<Place> places, EntryPrinter lines, PrintStream err) {
    this.places = List.copyOf(places);
    this.lines = lines;
    this.err = err;
  }

  /**
   * Prints each entry that the logs together prove to be committed and still hold, once and in
   * order.
   *
   * @throws DataDirectory.RefusedException when these are not different members of one cluster
   */
  void dump() throws IOException, DataDirectory.RefusedException {
    dump(List.of());
  }

  private void dump(List<OfflineLog> opened) throws IOException, DataDirectory.RefusedException {
    if (opened.size() == places.size()) {
      print(opened);
      return;
    }
    try (OfflineLog next = open(places.get(opened.size()), opened)) {
      List<OfflineLog> all = new ArrayList<>(opened);
      all.add(next);
      dump(all);
    }
  }

  private static OfflineLog open(Place place, List<OfflineLog> opened)
      throws IOException, DataDirectory.RefusedException {
    Path root = place.dataDirectory();
    for (OfflineLog other : opened) {
      if (Files.exists(root) && Files.isSameFile(root, other.place())) {
        throw new DataDirectory.RefusedException(root + " is given twice");
      }
    }
    OfflineLog next = OfflineLog.open(root, DataReport.open(root, place.walDirectory()));
    boolean fits = false;
    try {
      for (OfflineLog other : opened) {
        check(next, other);
      }
      fits = true;
      return next;
    } finally {
      if (!fits) {
        next.close();
      }
    }
  }

  private static void check(OfflineLog next, OfflineLog other)
      throws DataDirectory.RefusedException {
    String both = other.place() + " and " + next.place();
    if (next.clusterId() != other.clusterId()) {
      throw new DataDirectory.RefusedException(
          both
              + " belong to different clusters, "
              + MemberIds.hex(other.clusterId())
              + " and "
              + MemberIds.hex(next.clusterId())
              + ": give the members of one cluster");
    }
    if (next.summary().id() == other.summary().id()) {
      throw new DataDirectory.RefusedException(
          both
              + " hold the same member, "
              + MemberIds.hex(next.summary().id())
              + ": one is a copy, give the newer one");
    }
    if (next.summary().contradicts(other.summary())) {
      throw new DataDirectory.RefusedException(
          both
              + " have different committed entries under one index: one of them has continued"
              + " without the other's cluster, so dump each one separately");
    }
  }

  @SuppressWarnings("ReferenceEquality") // Each log has one picture.
  private void print(List<OfflineLog> opened) {
    CommittedEntries shared = new CommittedEntries(opened.stream().map(OfflineLog::summary).toList());
    long end = 0;
    for (CommittedEntries.Piece piece : shared.pieces()) {
      if (end > 0 && piece.from() > end + 1) {
        String gap = (end + 1) + " to " + (piece.from() - 1);
        warn("entries " + gap + " are missing: these logs no longer hold them");
      }
      end = piece.to();
      opened.stream()
          .filter(log -> log.summary() == piece.log())
          .forEach(log -> log.print(lines, piece.from(), piece.to()));
    }
    if (shared.undecided() > 0 && !shared.absent().isEmpty()) {
      List<String> absent = shared.absent().stream().map(MemberIds::hex).toList();
      String behind = shared.undecided() + " entries after entry " + shared.committed();
      warn(
          "up to "
              + behind
              + " are left out: whether they were committed cannot be told without"
              + " the data of "
              + String.join(", ", absent));
    }
  }

  private void warn(String text) {
    err.println("dump-log: warning: " + text);
  }
}
