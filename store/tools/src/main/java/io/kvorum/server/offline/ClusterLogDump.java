package io.kvorum.server.offline;

import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.runtime.directory.DataDirectory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Prints the committed entries from the Raft logs of several stopped members of one cluster. All
 * their data directories are locked while it runs.
 */
final class ClusterLogDump {
  /**
   * A member's data directory and WAL directory. The latter is null if the WAL has not been moved.
   */
  record Directories(Path dataDirectory, Path walDirectory) {}

  private final List<Directories> members;
  private final EntryPrinter lines;
  private final PrintStream err;

  /**
   * @param err receives warnings about entries that are missing from the output
   */
  ClusterLogDump(List<Directories> members, EntryPrinter lines, PrintStream err) {
    this.members = List.copyOf(members);
    this.lines = lines;
    this.err = err;
  }

  /**
   * Prints, once and in order, each entry that the logs still hold and together prove to be
   * committed.
   *
   * @throws DataDirectory.RefusedException if the directories are not distinct members of one
   *     cluster
   */
  void dump() throws IOException, DataDirectory.RefusedException {
    dump(List.of());
  }

  private void dump(List<OfflineLog> opened) throws IOException, DataDirectory.RefusedException {
    if (opened.size() == members.size()) {
      print(opened);
      return;
    }
    Directories member = members.get(opened.size());
    Path root = member.dataDirectory();
    for (OfflineLog other : opened) {
      if (Files.exists(root) && Files.isSameFile(root, other.path())) {
        throw new DataDirectory.RefusedException(root + " is given twice");
      }
    }
    try (DataDirectory directory = OfflineLog.lock(root, member.walDirectory())) {
      OfflineLog next = OfflineLog.intact(directory);
      next.requireStarted();
      for (OfflineLog other : opened) {
        check(next, other);
      }
      next.earlierDamage().forEach(this::warn);
      List<OfflineLog> all = new ArrayList<>(opened);
      all.add(next);
      dump(all);
    }
  }

  private static void check(OfflineLog next, OfflineLog other)
      throws DataDirectory.RefusedException {
    String both = other.path() + " and " + next.path();
    if (next.genesis().clusterId() != other.genesis().clusterId()) {
      throw new DataDirectory.RefusedException(
          both
              + " belong to different clusters, "
              + MemberIds.hex(other.genesis().clusterId())
              + " and "
              + MemberIds.hex(next.genesis().clusterId())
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

  @SuppressWarnings("ReferenceEquality") // Each log has exactly one summary.
  private void print(List<OfflineLog> opened) throws IOException {
    CommittedEntries shared =
        new CommittedEntries(opened.stream().map(OfflineLog::summary).toList());
    long end = 0;
    for (CommittedEntries.Range range : shared.ranges()) {
      if (end > 0 && range.from() > end + 1) {
        String gap = (end + 1) + " to " + (range.from() - 1);
        warn("entries " + gap + " are missing: these logs no longer hold them");
      }
      end = range.to();
      for (OfflineLog log : opened) {
        if (log.summary() == range.log()) {
          log.forEach(range.from(), range.to(), lines::print);
        }
      }
    }
    if (shared.undecided() > 0 && !shared.absent().isEmpty()) {
      List<String> absent = shared.absent().stream().map(MemberIds::hex).toList();
      String entries = shared.undecided() + " entries after entry " + shared.committed();
      warn(
          "up to "
              + entries
              + " are left out: whether they were committed cannot be told without"
              + " the data of "
              + String.join(", ", absent));
    }
  }

  private void warn(String text) {
    err.println("dump-log: warning: " + text);
  }
}
