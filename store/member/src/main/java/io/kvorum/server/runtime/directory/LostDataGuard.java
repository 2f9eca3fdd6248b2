package io.kvorum.server.runtime.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.client.LimitedInput;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.files.WriteGuard;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.LostEntriesException;
import io.kvorum.raft.node.RaftDriver;
import io.kvorum.server.cluster.Bootstrap;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.logging.Log;
import io.kvorum.server.peer.MessageGuard;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Keeps a member that has forgotten votes or acknowledged entries out of Raft. With its vote, a
 * member that lacks committed entries could become the leader.
 *
 * <ol>
 *   <li>A member that starts empty creates the file {@code unannounced} before its genesis. It
 *       deletes the file durably once it has a leader, and only then announces itself.
 *   <li>Each batch of messages says whether the sender knows an announcement of the receiver. If
 *       the receiver still has the file, that announcement came from a directory that is lost.
 *   <li>In that case, or after a {@link LostEntriesException}, the member writes the file {@code
 *       lost-data} and stops. Later starts are refused, because the member that knew may be down.
 *   <li>An emptied majority that reaches no other member founds a second cluster with the same ids.
 *       Its history id differs, so the members of the two drop each other's messages.
 *   <li>After a {@link DivergedLogException}, the member writes the file {@code diverged} and
 *       stops. Later starts stay out of Raft, until a quorum has the member's committed entries.
 * </ol>
 */
public final class LostDataGuard implements MessageGuard {
  private static final Log LOG = Log.of(LostDataGuard.class);
  static final String UNANNOUNCED = "unannounced";
  static final String LOST_DATA = "lost-data";

  /** The operator replaces a member that stops with these words. */
  private static final String EVENT = "data is damaged; replace this member";

  private static final long LEADER_POLL_MILLIS = 10;
  private static final long LOG_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Path directory;
  private final WriteGuard guard;
  private final Members members;
  private final Consumer<Throwable> stop;
  private final CompletableFuture<Void> admitted = new CompletableFuture<>();
  private volatile boolean unannounced;
  private volatile boolean lost;

  /** Threads share it without synchronization, because a stale value only repeats a log line. */
  private long quietUntilNanos = System.nanoTime();

  /** Reads the state from the member's directory. {@code stop} shuts this member down. */
  public LostDataGuard(
      Path directory,
      WriteGuard guard,
      Members members,
      boolean hasEntries,
      Consumer<Throwable> stop)
      throws IOException {
    this.directory = directory;
    this.guard = guard;
    this.members = members;
    this.stop = stop;
    if (hasEntries) {
      // An earlier release may have run here since, and announced this member.
      delete(UNANNOUNCED);
    }
    this.unannounced = CheckedFiles.exists(directory.resolve(UNANNOUNCED));
  }

  /** Whether this member began empty, and has never had a leader. */
  public boolean isUnannounced() {
    return unannounced;
  }

  /** Marks the empty directory of a new member. */
  public static void markUnannounced(Path directory) throws IOException {
    PrivateFiles.replace(directory.resolve(UNANNOUNCED), new byte[0]);
  }

  /** Refuses a member that has lost data, unless it is forced to continue alone with the rest. */
  public void checkStart(boolean forced) throws IOException, StartException {
    boolean alone = members.view().members().keySet().equals(Set.of(members.memberId()));
    if (forced && unannounced && !alone) {
      throw forcedWithoutData(directory.getParent());
    }
    Path file = directory.resolve(LOST_DATA);
    if (!forced && CheckedFiles.exists(file)) {
      throw new StartException(
          EVENT, new String(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX), UTF_8));
    }
  }

  /** This member is durably the only one, so what it promised the others no longer counts. */
  public void forced() throws IOException {
    delete(LOST_DATA);
    delete(DivergenceFile.NAME);
  }

  /** Keeps a node that has not started out of Raft, if this member has diverged earlier. */
  public void excludeIfDiverged(RaftDriver node) throws IOException {
    Optional<DivergedLogException> earlier = DivergenceFile.read(directory);
    if (earlier.isEmpty()) {
      admitted.complete(null);
      return;
    }
    LOG.warn(
        "this member has writes that a leader lacked, so it serves nothing until a quorum has them",
        "error",
        earlier.get().getMessage());
    node.exclude(earlier.get(), () -> Thread.startVirtualThread(this::readmit));
  }

  private synchronized void readmit() {
    if (lost) {
      return;
    }
    try {
      delete(DivergenceFile.NAME);
      LOG.info("a quorum has this member's writes again, so it rejoins the cluster");
      admitted.complete(null);
    } catch (IOException e) {
      stop.accept(e);
    }
  }

  /** Completes when no earlier divergence keeps this member from serving. */
  public CompletableFuture<Void> admitted() {
    return admitted;
  }

  /** Completes when this member may announce itself. It waits for as long as the timer runs. */
  public CompletableFuture<Void> mayAnnounce(
      BooleanSupplier hasLeader, ScheduledExecutorService timer) {
    CompletableFuture<Void> allowed = new CompletableFuture<>();
    poll(hasLeader, timer, allowed);
    return allowed;
  }

  private void poll(
      BooleanSupplier hasLeader, ScheduledExecutorService timer, CompletableFuture<Void> allowed) {
    if (unannounced && (lost || !hasLeader.getAsBoolean())) {
      var _ =
          timer.schedule(
              () -> poll(hasLeader, timer, allowed), LEADER_POLL_MILLIS, TimeUnit.MILLISECONDS);
      return;
    }
    try {
      delete(UNANNOUNCED);
      unannounced = false;
      allowed.complete(null);
    } catch (IOException e) {
      stop.accept(e);
    }
  }

  @Override
  public void annotate(long to, RaftMessages.Builder batch) {
    var receiver = members.view().member(to);
    batch
        .setReceiverAnnounced(receiver != null && !receiver.clientUrls().isEmpty())
        .setFoundingId(foundingId());
  }

  @Override
  public boolean admits(long from, RaftMessages batch) {
    if (unannounced && batch.getReceiverAnnounced() && !lost) {
      stopForGood(Bootstrap.alreadyBootstrapped(members.memberId()));
    }
    long own = foundingId();
    boolean foreign = own != 0 && batch.getFoundingId() != 0 && batch.getFoundingId() != own;
    if (foreign && System.nanoTime() - quietUntilNanos >= 0) {
      quietUntilNanos = System.nanoTime() + LOG_AGAIN_NANOS;
      LOG.error(
          "ignoring a member of another cluster with the same id",
          "remote-peer-id",
          MemberIds.hex(from),
          "error",
          "one of the two members was emptied or imported again, and founded a new cluster with"
              + " other data. Stop all members, and choose the data to keep"
              + " (docs/troubleshooting.md)");
    }
    return !lost && !foreign;
  }

  private long foundingId() {
    return members.historyOfFiles().foundingId();
  }

  /** Stops this member because Raft has stopped, or a snapshot contradicts its writes. */
  public void raftFailed(Throwable cause) {
    switch (cause) {
      case LostEntriesException _ -> stopForGood(cause.getMessage());
      case DivergedLogException diverged -> stopDiverged(diverged);
      default -> stop.accept(cause);
    }
  }

  private synchronized void stopDiverged(DivergedLogException cause) {
    lost = true;
    try {
      guard.check();
      DivergenceFile.write(directory, cause);
    } catch (IOException e) {
      LOG.error("cannot record the divergence; do not start this member again", e);
    }
    stop.accept(cause);
  }

  private void stopForGood(String reason) {
    lost = true;
    try {
      guard.check();
      PrivateFiles.replace(directory.resolve(LOST_DATA), reason.getBytes(UTF_8));
    } catch (IOException e) {
      LOG.error("cannot record the loss of data; do not start this member again", e);
    }
    stop.accept(new StartException(EVENT, reason));
  }

  private void delete(String name) throws IOException {
    guard.check();
    if (Files.deleteIfExists(directory.resolve(name))) {
      try (FileChannel channel = FileChannel.open(directory)) {
        channel.force(true);
      }
    }
  }

  /** An empty member would tell those that have the data that they were removed. */
  public static StartException forcedWithoutData(Path dataDirectory) {
    return new StartException(
        "failed to start",
        "--force-new-cluster cannot be used, because "
            + dataDirectory
            + " holds no data. Check --data-dir and its volume, and use the setting only on one"
            + " member that has the data");
  }
}
