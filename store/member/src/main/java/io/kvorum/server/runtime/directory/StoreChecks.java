package io.kvorum.server.runtime.directory;

import io.kvorum.mvcc.segment.StoreSurvey;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/** Refuses a store whose intact files contradict each other or their member. It only reads. */
public record StoreChecks(
    ServerConfig config, DataDirectory directory, Genesis genesis, StoreIdentity identity) {
  public void run() throws IOException, StartException {
    if (identity.looksUnmounted()
        && (identity.history().isKnown() || StoreOpener.firstLogIndex(directory) > 1)) {
      throw refused(
          directory.store()
              + " is or was a link or a mount point, and has no files. Mount the missing volume. If"
              + " it is lost, create an empty file named OWNER there, and the member repairs"
              + " itself");
    }
    StoreSurvey survey = new StoreSurvey(directory.store());
    SequencedMap<Path, MachineState> states = new LinkedHashMap<>();
    for (var manifest : survey.checkpoints().entrySet()) {
      states.put(manifest.getKey(), MachineState.parseFrom(manifest.getValue().machineState()));
    }
    identity.verify(states, !config.cluster().forceNewToken().isEmpty());
    requireNone(survey.replacedSegment());
    // A standby can take back a revision, and write other records in its place.
    if (states.values().stream().noneMatch(MachineState::hasStandby)) {
      requireNone(survey.foreignSegment());
    }
    if (ForceGuard.of(config.cluster(), genesis.memberId(), directory).isFirstUse()) {
      return;
    }
    // With peers, a newer file can be part of a snapshot, and they notice a member that was rolled
    // back.
    Optional<StoreSurvey.NewerFile> newer = survey.newerFile();
    if (newer.isPresent()
        && StoreOpener.peerUrls(config, directory, genesis).isEmpty()
        && endsBefore(newer.get().appliedIndex())) {
      throw refused(
          "%s is newer than %s and than the WAL in %s. Put back the newer manifest and WAL, or accept the loss of the later writes by starting once with --force-new-cluster"
              .formatted(newer.get().file(), states.firstEntry().getKey(), directory.log()));
    }
    identity.requireLastStart();
  }

  private boolean endsBefore(long index) throws IOException {
    ReadOnlyLog wal = ReadOnlyLog.open(directory.log());
    return !wal.isEndLost() && wal.lastIndex() < index;
  }

  private static void requireNone(Optional<String> contradiction) throws StartException {
    if (contradiction.isPresent()) {
      throw mixedUp(contradiction.get());
    }
  }

  static StartException mixedUp(String contradiction) {
    return refused(
        contradiction
            + ". Files of different members or times were mixed. Check the mounts, and put back"
            + " this member's own files (docs/troubleshooting.md)");
  }

  /** The operator keeps the volume of a member that stops with this event. */
  static StartException refused(String reason) {
    return new StartException(StartException.REFUSED, reason);
  }
}
