package io.kvorum.server.runtime.directory;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FileErrors;
import io.kvorum.files.PrivateFiles;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.StoreDirectory;
import io.kvorum.mvcc.segment.StoreSurvey;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.log.LogAgreement;
import io.kvorum.raft.log.LogCorruptException;
import io.kvorum.raft.log.LogReader;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.maintenance.RepairLog.Part;
import io.kvorum.server.peer.GrpcPeerDirectory;
import io.kvorum.server.peer.PeerChannels;
import io.kvorum.server.peer.PeerIdentity;
import io.kvorum.server.peer.RepairClient;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Opens a member's store, and replaces it by another member's checkpoint if it cannot be repaired,
 * or if it is so old that the WAL does not continue it. The WAL and the vote stay, so the member
 * forgets nothing that it has acknowledged.
 *
 * <ol>
 *   <li>{@link StoreChecks} refuses intact files that disagree, and {@link RollbackCheck} notes a
 *       restore.
 *   <li>The peers in the {@link PeerUrlsFile} and in the manifest are asked for the current
 *       members. Without a manifest, those of the genesis and the flags are asked too. Without any
 *       peer, the start is refused.
 *   <li>Each member in turn is asked for a checkpoint that the own WAL continues, and that has the
 *       own history id. If no file has that id, no intact own record may differ from the
 *       checkpoint. It needs no leader. If none has one, the start waits, says why, and asks again
 *       every two seconds.
 *   <li>The checkpoint becomes a complete store in {@code member/replacement}. A crash leaves the
 *       damaged store as it was, and the next start begins again. Only if the volume can hold one
 *       but not both, and two other members have offered a checkpoint with that id, are the old
 *       segments deleted first.
 *   <li>The old files are set aside. The new ones then move into the store's directory, with the
 *       manifest last.
 * </ol>
 */
public final class StoreOpener {
  private static final Log LOG = Log.of(StoreOpener.class);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);
  private static final long MEMBERS_MILLIS = 3_000;
  private static final int COPIES_ELSEWHERE_MIN = 2;

  private final ServerConfig config;
  private final DataDirectory directory;
  private final Genesis genesis;
  private final PeerChannels channels;
  private final RepairLog repairs;
  private final StoreIdentity identity;
  private final SetAsideTrimmer setAside;
  private final Path staging;

  public StoreOpener(
      ServerConfig config,
      DataDirectory directory,
      Genesis genesis,
      PeerChannels channels,
      RepairLog repairs,
      StoreRepairs support) {
    this.config = config;
    this.directory = directory;
    this.genesis = genesis;
    this.channels = channels;
    this.repairs = repairs;
    this.identity = support.identity;
    this.setAside = support.setAside;
    this.staging =
        (identity.isOnSeparateVolume() ? directory.store() : directory.member())
            .resolve("replacement");
  }

  /**
   * @param earlier what made this process close the store before
   * @throws StoreCorruptException if the store is unusable and there is no other member
   */
  public MvccStore open(MvccOptions options, Optional<StoreDamagedException> earlier)
      throws IOException, StartException {
    new StoreChecks(config, directory, genesis, identity).run();
    new RollbackCheck(directory, genesis).run();
    deleteStaging();
    setAside.makeRoom(0);
    try {
      if (earlier.isPresent() && earlier.get().replacesStore()) {
        throw earlier.get().damage();
      }
      if (StoreDirectory.lacksManifest(directory.store()) && firstLogIndex(directory) > 1) {
        throw new StoreCorruptException(directory.store(), "the store's files are missing");
      }
      requireContinued();
      MvccStore store = VersionedStore.open(directory.store(), options);
      earlier.ifPresent(stop ->
          repairs.repaired(
              Part.SEGMENT,
              stop.damage().file().toString(),
              "opened the store again, and applied the WAL to its checkpoint",
              0));
      return store;
    } catch (StoreCorruptException damage) {
      replace(damage, options);
      return VersionedStore.open(directory.store(), options);
    }
  }

  /** {@link DirectoryCheck} has refused such a store unless the WAL is proven to be its own. */
  private void requireContinued() throws IOException {
    var agreement = new LogAgreement(directory.log(), WalDamage.stateCopy(directory.member()));
    Optional<String> older = DirectoryCheck.olderStore(directory, agreement);
    if (older.isPresent()) {
      throw new StoreCorruptException(directory.store(), older.get());
    }
  }

  /** The repair of a damaged WAL closes a gap after the checkpoint if it knows the terms there. */
  static long firstLogIndex(DataDirectory directory) throws IOException {
    long known = LogReader.firstKnownIndex(WalDamage.stateCopy(directory.member()));
    try {
      return Math.max(known, LogReader.summary(directory.log()).firstIndex());
    } catch (LogCorruptException damaged) {
      return known;
    } catch (IOException failure) {
      FileErrors.requireDamage(failure);
      return known;
    }
  }

  private void replace(StoreCorruptException damage, MvccOptions options) throws IOException {
    directory.guard().check();
    List<String> urls = peerUrls(config, directory, genesis);
    if (urls.isEmpty()
        || ForceGuard.of(config.cluster(), genesis.memberId(), directory).isFirstUse()) {
      throw damage;
    }
    String file = directory.store().toString();
    PrivateFiles.makeDirectories(directory.store());
    // The manifest, which may be the only file with the id, is about to be set aside.
    identity.record(identity.history());
    repairs.found(Part.DATABASE, file, damage.getMessage());
    PeerIdentity self =
        new PeerIdentity(
            genesis.clusterId(),
            genesis.memberId(),
            () -> config.cluster().advertisePeerUrls(),
            genesis.initialState(),
            identity::history);
    RepairClient client = new RepairClient(self, channels);
    long indexMin = firstLogIndex(directory) - 1;
    while (true) {
      directory.guard().check();
      List<String> failures = new ArrayList<>();
      int offersThatNeedOurSpace = 0;
      for (Member member : currentMembers(urls)) {
        String name = "member " + MemberIds.hex(member.id());
        try {
          long bytes = receive(client, member, indexMin, options);
          StoreDirectory.replace(directory.store(), staging.resolve("store"), directory.guard());
          repairs.repaired(Part.DATABASE, file, "installed the checkpoint of " + name, bytes);
          return;
        } catch (IOException e) {
          if (e instanceof FileSystemException && !FileErrors.isDiskFull(e)) {
            // Another member cannot help with this.
            throw e;
          }
          if (e instanceof NoSpaceException full
              && !setAside.makeRoom(
                  CheckedFiles.usableBytes(directory.store()) + full.missingBytes())
              && identity.history().isKnown()
              && full.missingBytes() <= StoreDirectory.segmentBytes(directory.store())) {
            offersThatNeedOurSpace++;
          }
          failures.add("the checkpoint of " + name + " cannot be fetched (" + e.getMessage() + ")");
        } finally {
          deleteStaging();
        }
      }
      if (offersThatNeedOurSpace >= COPIES_ELSEWHERE_MIN) {
        LOG.warn("deleting the damaged database to make room for a peer's", "directory", file);
        StoreDirectory.deleteSegments(directory.store(), directory.guard());
        pause();
        continue;
      }
      if (offersThatNeedOurSpace > 0) {
        failures.addFirst(
            "the damaged database makes room for another only when two members offer theirs; start"
                + " all members, or enlarge the volume");
      }
      repairs.waiting(
          Part.DATABASE,
          file,
          failures.isEmpty()
              ? "no other member of this cluster responds at " + String.join(", ", urls)
              : String.join("; ", failures));
      pause();
    }
  }

  private long receive(RepairClient client, Member member, long indexMin, MvccOptions options)
      throws IOException {
    Path store = staging.resolve("store");
    MvccOptions plain =
        new MvccOptions(options.reserveBytes(), false, options.failPoint(), options.work())
            .guardedBy(directory.guard());
    try (MvccStore replacement = VersionedStore.open(store, plain)) {
      Path prepared = Files.createDirectory(staging.resolve("incoming"));
      long bytes = client.checkpoint(member, indexMin, replacement, prepared, options.work());
      replacement.install(prepared);
      if (!identity.history().isKnown()) {
        Optional<String> difference = new StoreSurvey(store).differenceOf(directory.store());
        if (difference.isPresent()) {
          throw new IOException("the members hold different histories: " + difference.get());
        }
      }
      return bytes;
    }
  }

  private void deleteStaging() throws IOException {
    if (CheckedFiles.exists(staging)) {
      directory.guard().check();
      FileTrees.delete(staging);
    }
  }

  /** Where other members may be, as far as that is known before the store opens. */
  public static List<String> peerUrls(ServerConfig config, DataDirectory directory, Genesis genesis)
      throws IOException {
    Optional<List<Member>> known =
        StoreDirectory.machineState(directory.store()).flatMap(StoreOpener::membersOf);
    Stream<String> listed =
        known.isPresent()
            ? Stream.empty()
            : config.cluster().initial().entrySet().stream()
                .filter(member -> !member.getKey().equals(config.name()))
                .flatMap(member -> member.getValue().stream());
    Stream<String> stored =
        known.orElse(genesis.contacts()).stream()
            .filter(member -> member.id() != genesis.memberId())
            .flatMap(member -> member.peerUrls().stream());
    Stream<String> noted = new PeerUrlsFile(directory.member()).read().stream();
    return Stream.concat(noted, Stream.concat(stored, listed)).distinct().toList();
  }

  private static Optional<List<Member>> membersOf(byte[] machineState) {
    try {
      return Optional.of(
              List.copyOf(Members.viewOf(MachineState.parseFrom(machineState)).members().values()))
          .filter(members -> !members.isEmpty());
    } catch (InvalidProtocolBufferException unreadable) {
      return Optional.empty();
    }
  }

  private List<Member> currentMembers(List<String> urls) {
    return new GrpcPeerDirectory(channels)
        .ask(urls, MEMBERS_MILLIS).stream()
            .filter(response -> response.getClusterId() == genesis.clusterId())
            .flatMap(response -> response.getMembersList().stream())
            .filter(member -> member.getId() != genesis.memberId())
            .map(Member::of)
            .toList();
  }

  private static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(RETRY_PAUSE);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("stopped while waiting for another member's checkpoint");
    }
  }
}
