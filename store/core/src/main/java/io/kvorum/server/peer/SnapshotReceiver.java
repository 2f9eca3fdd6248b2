package io.kvorum.server.peer;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.CallStreamObserver;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.files.FailPoint;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.protocol.internal.SnapshotChunk;
import io.kvorum.protocol.internal.SnapshotFile;
import io.kvorum.protocol.internal.SnapshotOffer;
import io.kvorum.protocol.internal.SnapshotPart;
import io.kvorum.protocol.internal.SnapshotReply;
import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.Message;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.cluster.History;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.kernel.WorkProgress.Activity;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Receives snapshots, one at a time: a new offer ends the transfer before it (the sender has given up, or there is a new leader). All disk work is
 * done on one thread; 16 chunks at most are on their way to it.
 *
 * <ol>
 *   <li>Offer: answer with the files that the store still needs. If they may not fit, delete the WAL files that are only retained. While an earlier snapshot is being installed, the offer is refused.
 *   <li>Chunks: the store turns them into segments, which it keeps for later attempts, also across a restart.
 *   <li>Done: the store describes the new state in a directory. Hand that to consensus, which installs or deletes it; answer with the outcome.
 * </ol>
 *
 * <p>A refusal that an immediate retry would only repeat, such as a full disk, has the status RESOURCE_EXHAUSTED.
 */
public final class SnapshotReceiver implements AutoCloseable {
  private static final Log LOG = Log.of(SnapshotReceiver.class);
  private static final int CHUNKS_AHEAD = 16;
  private static final long CLOSE_SECONDS = 5;
  private static final long RELEASE_SECONDS = 10;
  private static final String DIRECTORY_PREFIX = "incoming-";

  private final Path memberDirectory;
  private final MvccStore store;
  private final RaftNode node;
  private final FailPoint failPoint;
  private final WorkProgress progress;
  private final Consumer<String> noSpace;
  private final Supplier<History> history;
  private final WriteGuard guard;
  private final ExecutorService disk =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("kvorum-snapshot-receive").factory());

  private final CompletableFuture<DivergedLogException> diverged = new CompletableFuture<>();

  // Used by the disk thread alone.
  private Transfer current;
  private boolean installing;
  private long directories;

  /** The most bytes that were here in this leader's term, since the last installation. A transfer that fails and starts over advances only beyond them. */
  private long mostBytes;

  private long mostBytesTerm;

  /**
   * @param memberDirectory the directories {@code incoming-N} are made in it; leftovers are deleted now
   * @param failPoint reached with {@code peer.snapshot.offer-received}, {@code .chunk-written}, {@code .before-sync}, {@code .before-install} and
   *     {@code .installed}
   * @param noSpace is told why a snapshot did not fit on the disk
   * @param history a snapshot of another history is refused
   */
  public SnapshotReceiver(Path memberDirectory, MvccStore store, RaftNode node, FailPoint failPoint, WorkProgress progress, Consumer<String> noSpace, Supplier<History> history, WriteGuard guard)
      throws IOException {
    this.history = history;
    this.guard = guard;
    this.noSpace = noSpace;
    this.progress = progress;
    this.memberDirectory = memberDirectory;
    this.store = store;
    this.node = node;
    this.failPoint = failPoint;
    try (Stream<Path> entries = Files.list(memberDirectory)) {
      for (Path leftover : entries.filter(path -> path.getFileName().toString().matches(DIRECTORY_PREFIX + "[0-9]+")).toList()) {
        FileTrees.delete(leftover);
      }
    }
  }

  /** Completes if a snapshot contradicts writes that this member has applied. The member must stop, so that they are kept. */
  public CompletableFuture<DivergedLogException> diverged() {
    return diverged;
  }

  /**
   * A member begins a transfer.
   *
   * @param transfers counts it
   */
  StreamObserver<SnapshotPart> open(long from, StreamObserver<SnapshotReply> out, PeerMeter.Transfers transfers) {
    ServerCallStreamObserver<SnapshotReply> observer = (ServerCallStreamObserver<SnapshotReply>) out;
    Transfer transfer = new Transfer(from, observer, transfers);
    observer.disableAutoRequest();
    observer.setOnCancelHandler(() -> run(() -> transfer.end(Status.CANCELLED)));
    observer.request(CHUNKS_AHEAD);
    return transfer;
  }

  /** Opens the transfer from this side, for a sender that cannot connect. */
  void fetch(long from, Channel channel, PeerMeter.Transfers transfers) {
    PeerGrpc.newStub(channel).fetchSnapshot(new Fetch(from, transfers));
  }

  private final class Fetch implements ClientResponseObserver<SnapshotReply, SnapshotPart> {
    private final long from;
    private final PeerMeter.Transfers transfers;
    private Transfer transfer;

    Fetch(long from, PeerMeter.Transfers transfers) {
      this.from = from;
      this.transfers = transfers;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<SnapshotReply> out) {
      out.disableAutoRequestWithInitial(CHUNKS_AHEAD);
      transfer = new Transfer(from, out, transfers);
    }

    @Override
    public void onNext(SnapshotPart part) {
      transfer.onNext(part);
    }

    @Override
    public void onError(Throwable reason) {
      transfer.onError(reason);
    }

    @Override
    public void onCompleted() {
      transfer.onCompleted();
    }
  }

  private void run(Runnable task) {
    try {
      disk.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("the receiver has stopped");
    }
  }

  /** Ends what is under way and waits for it, five seconds at most; to be called before the store is closed. */
  @Override
  public void close() {
    disk.shutdownNow();
    try {
      if (disk.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS) && current != null) {
        current.end(Status.CANCELLED);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Transfer implements StreamObserver<SnapshotPart> {
    private final long from;
    private final CallStreamObserver<SnapshotReply> out;
    private final PeerMeter.Transfers transfers;
    private final long began;
    private Message message;
    private IncomingSnapshot incoming;
    private Map<String, Long> lengths = Map.of();
    private boolean ended;
    private long presentBytes;

    Transfer(long from, CallStreamObserver<SnapshotReply> out, PeerMeter.Transfers transfers) {
      this.transfers = transfers;
      this.began = transfers.began();
      this.from = from;
      this.out = out;
    }

    @Override
    public void onNext(SnapshotPart part) {
      run(() -> take(part));
    }

    @Override
    public void onError(Throwable reason) {
      run(() -> end(Status.CANCELLED));
    }

    @Override
    public void onCompleted() {
      run(() -> end(Status.CANCELLED));
    }

    private void take(SnapshotPart part) {
      if (ended) {
        return;
      }
      try {
        switch (part.getPartCase()) {
          case OFFER -> offer(part.getOffer());
          case CHUNK -> chunk(part.getChunk());
          case DONE -> done();
          case PART_NOT_SET -> throw new IOException("unknown part of a snapshot");
        }
        if (!ended) {
          out.request(1);
        }
      } catch (IOException | RuntimeException e) {
        LOG.warn("failed to receive database snapshot", "remote-peer-id", MemberIds.hex(from), "error", String.valueOf(e.getMessage()));
        if (e instanceof NoSpaceException) {
          noSpace.accept(e.getMessage());
        }
        end((e instanceof NoSpaceException ? Status.RESOURCE_EXHAUSTED : Status.ABORTED).withDescription(String.valueOf(e.getMessage())));
      }
    }

    private void offer(SnapshotOffer offer) throws IOException {
      if (installing) {
        end(Status.RESOURCE_EXHAUSTED.withDescription("the member is still installing the previous snapshot"));
        return;
      }
      if (current == this) {
        throw new IOException("received a second offer in one transfer");
      }
      if (current != null) {
        current.end(Status.ABORTED.withDescription("the sender has started another snapshot"));
      }
      message = MessageCodec.decode(offer.getMessage());
      if (!message.type().isSnapshot() || message.snapshot() == null || message.from() != from) {
        throw new IOException("the offer contains no snapshot");
      }
      failPoint.reached("peer.snapshot.offer-received");
      current = this;
      progress.enter(Activity.RECEIVING_SNAPSHOT);
      List<SnapshotFiles.Entry> offered = offer.getFilesList().stream().map(Transfer::entry).toList();
      incoming = store.receive(offered);
      List<SnapshotFiles.Entry> wanted = incoming.wanted();
      if (bytes(wanted) > store.diskSpace().headroomBytes() / 2) {
        // The installation would delete these files anyway. If they are not gone in time, the next offer finds the space.
        node.releaseWal().completeOnTimeout(null, RELEASE_SECONDS, TimeUnit.SECONDS).join();
      }
      lengths = wanted.stream().collect(Collectors.toMap(SnapshotFiles.Entry::name, SnapshotFiles.Entry::length));
      if (message.term() != mostBytesTerm) {
        mostBytesTerm = message.term();
        mostBytes = 0;
      }
      presentBytes = bytes(offered) - bytes(wanted);
      mostBytes = Math.max(mostBytes, presentBytes);
      progress.begin(WorkStep.DOWNLOAD, Math.max(0, bytes(offered) - mostBytes));
      LOG.info(
          "receiving database snapshot",
          "snapshot-index", message.snapshot().index(),
          "remote-peer-id", MemberIds.hex(from),
          "files-offered", offered.size(),
          "files-wanted", wanted.size());
      out.onNext(SnapshotReply.newBuilder().addAllWanted(wanted.stream().map(SnapshotFiles.Entry::name).toList()).build());
    }

    private static long bytes(List<SnapshotFiles.Entry> files) {
      return files.stream().mapToLong(SnapshotFiles.Entry::length).sum();
    }

    private static SnapshotFiles.Entry entry(SnapshotFile file) {
      return new SnapshotFiles.Entry(file.getName(), file.getLength(), file.getCrc32C());
    }

    private void chunk(SnapshotChunk chunk) throws IOException {
      if (incoming == null) {
        throw new IOException("received a chunk before the offer or after the end");
      }
      if (chunk.getOffset() + chunk.getData().size() == lengths.getOrDefault(chunk.getName(), -1L)) {
        failPoint.reached("peer.snapshot.before-sync");
      }
      boolean checked = incoming.checkpoint().isPresent();
      incoming.write(chunk.getName(), chunk.getOffset(), chunk.getData().asReadOnlyByteBuffer());
      // The gate also admits a sender whose call says that its history is unknown.
      if (!checked && incoming.checkpoint().isPresent() && history.get().contradicts(MachineState.parseFrom(incoming.checkpoint().get().machineState()).getHistoryId())) {
        throw new IOException(PeerIdentity.HISTORY_MISMATCH);
      }
      failPoint.reached("peer.snapshot.chunk-written");
      presentBytes += chunk.getData().size();
      if (presentBytes > mostBytes) {
        progress.advance(WorkStep.DOWNLOAD, presentBytes - mostBytes);
        mostBytes = presentBytes;
      }
    }

    private void done() throws IOException {
      if (incoming == null) {
        throw new IOException("received the end of the snapshot before the offer or twice");
      }
      requireSameWrites();
      guard.check();
      Path directory = Files.createDirectory(memberDirectory.resolve(DIRECTORY_PREFIX + ++directories));
      try {
        incoming.finish(directory);
      } catch (IOException | RuntimeException e) {
        FileTrees.delete(directory);
        throw e;
      }
      // From here on the directory belongs to consensus.
      closeIncoming();
      failPoint.reached("peer.snapshot.before-install");
      installing = true;
      progress.enter(Activity.INSTALLING_SNAPSHOT);
      node.receiveSnapshot(message, directory).whenComplete((installed, failure) -> run(() -> answer(failure == null && installed)));
      endWhenStuck();
    }

    private void requireSameWrites() throws IOException {
      // A standby can take back a revision, and write other records in its place.
      if (incoming.checkpoint().isEmpty() || MachineState.parseFrom(incoming.checkpoint().get().machineState()).hasStandby()) {
        return;
      }
      OptionalLong revision = incoming.findContradiction();
      if (revision.isPresent()) {
        DivergedLogException reason = new DivergedLogException(node.status().applied(), "the leader's snapshot has another record at revision " + revision.getAsLong());
        diverged.complete(reason);
        throw reason;
      }
    }

    /** The sender waits for as long as the installation advances. */
    private void endWhenStuck() {
      if (progress.sample().isStuck()) {
        end(Status.ABORTED.withDescription("the installation has made no progress for " + WorkProgress.STUCK_AFTER.toMinutes() + " minutes; check the member's disk"));
      } else if (!ended) {
        CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, SnapshotReceiver.this::run).execute(this::endWhenStuck);
      }
    }

    private void answer(boolean installed) {
      installing = false;
      progress.leave(Activity.INSTALLING_SNAPSHOT);
      if (installed) {
        mostBytes = 0;
      }
      if (!ended) {
        failPoint.reached("peer.snapshot.installed");
        LOG.info("applied snapshot", "snapshot-index", message.snapshot().index(), "installed", installed);
        out.onNext(SnapshotReply.newBuilder().setInstalled(installed).build());
        out.onCompleted();
        forget(installed);
      }
    }

    private void end(Status status) {
      if (ended) {
        return;
      }
      if (status.getCode() != Status.Code.CANCELLED) {
        out.onError(status.asRuntimeException());
      }
      forget(false);
    }

    private void forget(boolean installed) {
      ended = true;
      transfers.ended(began, installed);
      if (current == this) {
        current = null;
        progress.leave(Activity.RECEIVING_SNAPSHOT);
      }
      closeIncoming();
    }

    private void closeIncoming() {
      if (incoming != null) {
        incoming.close();
        incoming = null;
      }
    }
  }
}
