package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.History;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.random.RandomGenerator;

/**
 * Ties a store to its member and its history, also when both manifests are lost.
 *
 * <ol>
 *   <li>At each start, and whenever the history gets an id, a {@link StoreOwner} is written to
 *       {@code member/history}, and then to {@code member/store/OWNER}. Each stands in for the
 *       other.
 *   <li>A start compares them with each other, with the genesis and with the manifests.
 *   <li>A forced start changes the id in the manifest first, and 0.5.0 changes it only there.
 *       Another id of the same origin is therefore accepted if the two files agree.
 * </ol>
 */
public final class StoreIdentity {
  private static final Log LOG = Log.of(StoreIdentity.class);

  private final DataDirectory directory;
  private final Genesis genesis;
  private final Path memberFile;
  private final Path storeFile;
  private final Optional<StoreOwner> ofMember;
  private final Optional<StoreOwner> ofStore;
  private final boolean separateVolume;
  private final long start;

  // The starting thread uses these fields, and then Raft's thread.
  private History history;
  private History written = History.UNKNOWN;

  public StoreIdentity(DataDirectory directory, Genesis genesis, RandomGenerator random)
      throws IOException {
    this.directory = directory;
    this.genesis = genesis;
    Path store = directory.store();
    this.memberFile = directory.member().resolve("history");
    this.storeFile = store.resolve("OWNER");
    this.ofMember = StoreOwner.read(memberFile);
    this.ofStore = StoreOwner.read(storeFile);
    this.separateVolume =
        CheckedFiles.isSymbolicLink(store)
            || (CheckedFiles.exists(store) && MountPoints.contains(store));
    long count = ofMember.or(() -> ofStore).map(StoreOwner::startCount).orElse(0L) + 1;
    this.start = (count << Integer.SIZE) | Integer.toUnsignedLong(random.nextInt());
    this.history = ofMember.or(() -> ofStore).map(StoreOwner::history).orElse(History.UNKNOWN);
  }

  /** The history that the files named at the start. */
  public History history() {
    return history;
  }

  boolean isOnSeparateVolume() {
    return separateVolume;
  }

  /** Whether the store's directory is empty, although it is or was a volume of its own. */
  boolean looksUnmounted() throws IOException {
    return (separateVolume || ofMember.filter(StoreOwner::separateVolume).isPresent())
        && !(CheckedFiles.exists(directory.store())
            && Directories.hasVisibleFiles(directory.store()));
  }

  /**
   * Refuses the store of another cluster, member or history. It changes no file.
   *
   * @param states those of the intact manifests, beginning with the one that counts
   * @param newClusterId whether a forced start may just have given the genesis another cluster id
   */
  void verify(SequencedMap<Path, MachineState> states, boolean newClusterId) throws StartException {
    requireMember(memberFile, ofMember);
    requireMember(storeFile, ofStore);
    boolean paired = ofStore.map(StoreOwner::history).equals(Optional.of(history));
    History counting = History.UNKNOWN;
    for (var manifest : states.reversed().entrySet()) {
      MachineState state = manifest.getValue();
      counting = new History(state.getHistoryId(), state.getHistoryOrigin());
      boolean renamed =
          (history.isKnown() && counting.id() == history.id())
              || (newClusterId
                  && state.getMembersList().stream()
                      .anyMatch(member -> member.getId() == genesis.memberId()));
      if (state.getClusterId() != 0 && state.getClusterId() != genesis.clusterId() && !renamed) {
        throw foreign(manifest.getKey(), "cluster", state.getClusterId(), genesis.clusterId());
      }
      if (history.contradicts(counting.id())
          && !(paired && counting.origin() == history.origin())) {
        throw foreign(manifest.getKey(), "history", counting.id(), history.id());
      }
    }
    if (counting.isKnown()) {
      history = counting;
    } else if (ofStore.isPresent() && history.contradicts(ofStore.get().history().id())) {
      throw foreign(storeFile, "history", ofStore.get().history().id(), history.id());
    }
  }

  /** Refuses the store of a copy that has the same history id, but has been started separately. */
  void requireLastStart() throws StartException {
    if (ofMember.isPresent()
        && ofStore.isPresent()
        && ofStore.get().start() != ofMember.get().start()
        && ofStore.get().startCount() >= ofMember.get().startCount()) {
      throw StoreChecks.mixedUp(
          storeFile
              + " shows that the store was last used with another copy of "
              + directory.member());
    }
  }

  private void requireMember(Path file, Optional<StoreOwner> owner) throws StartException {
    if (owner.isPresent() && owner.get().memberId() != genesis.memberId()) {
      throw foreign(file, "member", owner.get().memberId(), genesis.memberId());
    }
  }

  private StartException foreign(Path file, String what, long found, long own) {
    return StoreChecks.mixedUp(
        "%s belongs to %s %s, but %s belongs to %s %s"
            .formatted(
                file, what, MemberIds.hex(found), directory.member(), what, MemberIds.hex(own)));
  }

  /**
   * Makes both files name this history. A full disk must not stop the member, so a failure is only
   * logged.
   */
  public void record(History current) {
    if (!current.isKnown() || current.equals(written)) {
      return;
    }
    StoreOwner owner = new StoreOwner(genesis.memberId(), current, separateVolume, start);
    try {
      directory.guard().check();
      owner.write(memberFile);
      owner.write(storeFile);
      written = current;
    } catch (IOException failure) {
      LOG.warn(
          "cannot record this member's history id; the next start tries again",
          "error",
          failure.toString());
    }
  }
}
