package io.kvorum.server.runtime.directory;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.LogView;
import io.kvorum.raft.log.LogCorruptException;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.log.StateCopyOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** What a starting member needs in order to survive damage in its WAL. */
public final class WalDamage {
  /**
   * The second copy of the Raft state, in the directory {@code member}. Releases before 0.5.0 do
   * not keep it up to date, so it must not outlive a rollback. They delete all files with this
   * prefix before they vote or acknowledge anything.
   */
  public static final String STATE_COPY = "incoming-raft-state";

  private static final long READ_BYTES = 1 << 20;

  private WalDamage() {}

  static StateCopyOptions stateCopy(Path memberDirectory) {
    return stateCopy(memberDirectory, false);
  }

  public static StateCopyOptions stateCopy(Path memberDirectory, boolean forced) {
    return new StateCopyOptions(
        memberDirectory.resolve(STATE_COPY),
        PageCacheId.of(memberDirectory),
        forced,
        PageCacheId.placeOf(memberDirectory),
        forced ? 0 : System.currentTimeMillis());
  }

  /** Explains why a start cannot read an entry, or throws the cause if that is no damage. */
  public static StartException lostEntry(LogView.DamagedException lost) throws IOException {
    if (!(lost.getCause() instanceof LogCorruptException damage)) {
      throw lost.getCause();
    }
    return new StartException(
        StartException.DAMAGED,
        damage.getMessage()
            + ". Put missing WAL files back, restore a backup, or save the intact keys with"
            + " kvorum export --skip-damaged. If only the last entries are lost, as in a copy"
            + " of a running member, a start with --force-new-cluster drops them");
  }

  /**
   * Refuses a member that was alone at its checkpoint and lacks a later entry, because it has no
   * peer to ask. A change of the membership before that entry may have added one.
   *
   * @throws LogView.DamagedException if an entry is lost
   */
  public static void requireEntriesOrPeers(SegmentedLog log, long checkpointIndex)
      throws StartException {
    if (log.damage().isEmpty()) {
      return;
    }
    for (long next = Math.max(checkpointIndex + 1, log.firstIndex()); next <= log.lastIndex(); ) {
      List<Entry> entries = log.entries(next, log.lastIndex() + 1, READ_BYTES);
      if (entries.stream().anyMatch(entry -> entry.type() == EntryType.MEMBERSHIP)) {
        return;
      }
      next += entries.size();
    }
    if (log.lostTerm() != 0) {
      throw new StartException(
          "data is damaged; replace this member",
          log.damage().orElseThrow().getMessage()
              + ". The last writes may be lost. Restore a backup, or accept the loss by starting"
              + " once with --force-new-cluster");
    }
  }
}
