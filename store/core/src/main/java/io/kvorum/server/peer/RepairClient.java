package io.kvorum.server.peer;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RepairSupport.Fetched;
import io.kvorum.mvcc.RepairSupport.Wanted;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.PeerRepairGrpc;
import io.kvorum.protocol.internal.RepairCheckpointRequest;
import io.kvorum.protocol.internal.RepairRecordsRequest;
import io.kvorum.protocol.internal.RepairRecordsResponse;
import io.kvorum.protocol.internal.SnapshotChunk;
import io.kvorum.protocol.internal.SnapshotPart;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.PeerUrls;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Calls the {@link RepairService} of other members, and blocks meanwhile. Each call has its own
 * connection, so it works before Raft runs and does not delay Raft's messages.
 */
public final class RepairClient {
  private static final long RECORDS_SECONDS = 3;

  private final PeerIdentity self;
  private final PeerChannels channels;

  /** This member is asked first, so that a repair waits only once for one that is unreachable. */
  private volatile long lastSource;

  /** The index of each member's checkpoint that did not prove its history. A later one may. */
  private final Map<Long, Long> refusedIndexes = new ConcurrentHashMap<>();

  public RepairClient(PeerIdentity self, PeerChannels channels) {
    this.self = self;
    this.channels = channels;
  }

  private interface Call<T> {
    T on(PeerRepairGrpc.PeerRepairBlockingV2Stub stub) throws StatusException, IOException;
  }

  /** Tries each of a member's URLs once. */
  private <T> T call(Member member, Call<T> call) throws IOException {
    String failure = "it has no peer URL";
    for (String url : member.peerUrls()) {
      ManagedChannel channel = channels.open(PeerUrls.parse(url));
      try {
        Channel identified =
            ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(self.headers(member.id())));
        return call.on(PeerRepairGrpc.newBlockingV2Stub(identified));
      } catch (StatusException e) {
        Status status = e.getStatus();
        failure = status.getCode() + ", " + status.getDescription();
      } finally {
        channel.shutdownNow();
      }
    }
    throw new IOException(failure);
  }

  /** Asks the other members in turn for the records that are still missing. */
  public Fetched records(Collection<Member> members, List<Wanted> wanted) {
    Map<Wanted, byte[]> found = new HashMap<>();
    List<String> failures = new ArrayList<>();
    boolean compacted = false;
    long first = lastSource;
    for (Member member :
        members.stream().sorted(Comparator.comparing(one -> one.id() != first)).toList()) {
      List<Wanted> missing = wanted.stream().filter(one -> !found.containsKey(one)).toList();
      if (missing.isEmpty() || member.id() == self.memberId()) {
        continue;
      }
      String name = "member " + MemberIds.hex(member.id());
      try {
        RepairRecordsResponse response = ask(member, missing);
        for (int i = 0; i < Math.min(missing.size(), response.getEncodingsCount()); i++) {
          byte[] encoding = response.getEncodings(i).toByteArray();
          if (matches(missing.get(i), encoding)) {
            found.put(missing.get(i), encoding);
            lastSource = member.id();
          }
        }
        compacted |= response.getCompacted();
        failures.add(name + (response.getCompacted() ? " has compacted them" : " has none"));
      } catch (IOException e) {
        failures.add(name + " cannot be asked (" + e.getMessage() + ")");
      }
    }
    return failures.isEmpty()
        ? new Fetched(found, true, "the cluster has no other member")
        : new Fetched(
            found, compacted && found.size() < wanted.size(), String.join("; ", failures));
  }

  private RepairRecordsResponse ask(Member member, List<Wanted> records) throws IOException {
    RepairRecordsRequest.Builder request = RepairRecordsRequest.newBuilder();
    records.forEach(record -> request.addMains(record.main()).addSubs(record.sub()));
    return call(
        member,
        stub -> stub.withDeadlineAfter(RECORDS_SECONDS, TimeUnit.SECONDS).records(request.build()));
  }

  private static boolean matches(Wanted wanted, byte[] encoding) {
    CRC32C crc = new CRC32C();
    crc.update(encoding);
    return encoding.length == wanted.length() && (int) crc.getValue() == wanted.crc();
  }

  /**
   * Receives a member's checkpoint, ready for {@link MvccStore#install}.
   *
   * @param indexMin the log entry that the checkpoint must include
   * @param prepared an empty directory for {@link IncomingSnapshot#finish}
   * @return the bytes that were transferred
   */
  public long checkpoint(
      Member member, long indexMin, MvccStore into, Path prepared, WorkListener work)
      throws IOException {
    RepairCheckpointRequest request =
        RepairCheckpointRequest.newBuilder()
            .setIndexMin(Math.max(indexMin, refusedIndexes.getOrDefault(member.id(), 0L) + 1))
            .build();
    return call(member, stub -> receive(member, stub.checkpoint(request), into, prepared, work));
  }

  private long receive(
      Member member,
      BlockingClientCall<?, SnapshotPart> call,
      MvccStore into,
      Path prepared,
      WorkListener work)
      throws StatusException, IOException {
    SnapshotPart offer = next(call);
    if (offer == null || !offer.hasOffer()) {
      throw new IOException("the member has offered no checkpoint");
    }
    List<SnapshotFiles.Entry> offered =
        offer.getOffer().getFilesList().stream()
            .map(
                file -> new SnapshotFiles.Entry(file.getName(), file.getLength(), file.getCrc32C()))
            .toList();
    work.begin(WorkStep.DOWNLOAD, offered.stream().mapToLong(SnapshotFiles.Entry::length).sum());
    long bytes = 0;
    try (IncomingSnapshot incoming = into.receive(offered)) {
      Set<String> wanted =
          incoming.wanted().stream().map(SnapshotFiles.Entry::name).collect(Collectors.toSet());
      boolean proven = false;
      for (SnapshotPart part = next(call); part != null; part = next(call)) {
        SnapshotChunk chunk = part.getChunk();
        if (wanted.contains(chunk.getName())) {
          incoming.write(
              chunk.getName(), chunk.getOffset(), chunk.getData().asReadOnlyByteBuffer());
        }
        if (!proven && incoming.checkpoint().isPresent()) {
          requireOwnHistory(member, incoming.checkpoint().get());
          proven = true;
        }
        work.advance(WorkStep.DOWNLOAD, chunk.getData().size());
        bytes += chunk.getData().size();
      }
      incoming.finish(prepared);
    }
    return bytes;
  }

  /** A member that does not know its history admits any caller, so the content decides. */
  private void requireOwnHistory(Member member, RevisionLog.Manifest checkpoint)
      throws IOException {
    long offered = MachineState.parseFrom(checkpoint.machineState()).getHistoryId();
    if (self.history().get().contradicts(offered)) {
      throw new IOException(PeerIdentity.HISTORY_MISMATCH);
    }
    if (!self.history().get().isContinuedBy(offered)) {
      refusedIndexes.put(member.id(), checkpoint.index());
      throw new IOException("it does not have this member's history id; asking for a later one");
    }
  }

  /** Returns null after the last part. */
  private static SnapshotPart next(BlockingClientCall<?, SnapshotPart> call)
      throws StatusException, IOException {
    try {
      return call.read(RepairService.STALL_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException silent) {
      throw new IOException(
          "it has sent nothing for " + RepairService.STALL_SECONDS + " s", silent);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("this member is stopping");
    }
  }
}
