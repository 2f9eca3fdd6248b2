package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.client.Address;
import io.kvorum.client.Calls;
import io.kvorum.client.Cluster;
import io.kvorum.client.Connection;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Headers;
import io.kvorum.client.HistoryTracker;
import io.kvorum.client.Tls;
import io.kvorum.client.TransportErrors;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthStatusRequest;
import io.kvorum.protocol.etcdserverpb.AuthStatusResponse;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseStatus;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.etcdserverpb.SnapshotResponse;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.protocol.v1.StandbyStatusRequest;
import io.kvorum.server.migrate.Progress;
import io.kvorum.server.migrate.SnapshotFile;
import io.kvorum.server.migrate.SnapshotReader;
import io.kvorum.server.tls.ClientChannels;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * A connection to one member of another cluster, which is etcd or Kvorum. All calls go to the same
 * member, so a local read sees at least what an earlier linearizable one saw. They fail with {@link
 * StatusRuntimeException}, also if that member has no leader. Thread-safe.
 */
public final class RemoteCluster implements KeyHistory, AutoCloseable {
  private static final long ENDED_LEASE_TTL_SECONDS = 60;
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);
  private static final Duration CALL_TIME = Duration.ofSeconds(10);
  private static final Duration HASH_TIME = Duration.ofMinutes(10);
  private static final long SNAPSHOT_STALL_SECONDS = 60;
  static final int MESSAGE_BYTES_MAX = 128 << 20;
  private static final int PAGE_KEYS_MAX = 2_000;
  private static final int PAGE_BYTES = 4 << 20;
  private static final int LEASE_QUERIES_MAX = 256;

  private final Address address;
  private final Tls tls;
  private final Connection connection;
  private final Duration callTime;
  private volatile int pageKeys = 16;
  private volatile boolean hasStandbyService = true;

  private RemoteCluster(Address address, Tls tls, Connection connection, Duration callTime) {
    this.callTime = callTime;
    this.address = address;
    this.tls = tls;
    this.connection = connection;
  }

  /**
   * Prepares a connection. Nothing is sent yet.
   *
   * @param turn chooses the endpoint; count it up after a failure
   */
  public static RemoteCluster of(Cluster cluster, int turn) throws IOException {
    return of(cluster, ConnectionLimits.NONE, turn);
  }

  /** As {@link #of(Cluster, int)}, with limits that the user has chosen. */
  public static RemoteCluster of(Cluster cluster, ConnectionLimits limits, int turn)
      throws IOException {
    Address address = cluster.members().get(Math.floorMod(turn, cluster.members().size()));
    ManagedChannel channel =
        limits
            .applyTo(
                ClientChannels.builder(address, cluster.tls())
                    .maxInboundMessageSize(MESSAGE_BYTES_MAX)
                    .keepAliveTime(CALL_TIME.toSeconds(), TimeUnit.SECONDS)
                    .keepAliveTimeout(CALL_TIME.toSeconds(), TimeUnit.SECONDS))
            .build();
    Duration callTime = limits.requestTimeout(CALL_TIME);
    return new RemoteCluster(
        address, cluster.tls(), new Connection(channel, cluster.credentials(), callTime), callTime);
  }

  public Address address() {
    return address;
  }

  /** Makes a call whose first response is the result. */
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return call(method, request, callTime);
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Duration time) {
    return use(channel ->
        Calls.join(Calls.unary(channel, method, request, time.toNanos(), MESSAGE_BYTES_MAX)));
  }

  /** As {@link Connection#call}. */
  public <T> T use(Function<Channel, T> call) {
    return connection.call(channel -> call.apply(Headers.withLeader(channel)));
  }

  /** Returns the cluster's id and its revision, from a linearizable read. */
  public ResponseHeader header() {
    return call(KVGrpc.getRangeMethod(), probe(0)).getHeader();
  }

  /** Returns the history id of a Kvorum cluster, or the empty string. */
  String historyId() {
    HistoryTracker history = new HistoryTracker();
    use(channel ->
        Calls.join(
            Calls.unary(
                history.track(channel), KVGrpc.getRangeMethod(), probe(0), callTime.toNanos())));
    return history.id();
  }

  long keyCount(long revision) {
    return call(KVGrpc.getRangeMethod(), probe(revision).toBuilder().setRangeEnd(FIRST_KEY).build())
        .getCount();
  }

  /** As {@link LiveV2Keys#requireNone}, for a connection that has the role root. */
  public void requireNoV2Keys() throws IOException, InterruptedException {
    var status = call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    LiveV2Keys.requireNone(address, tls, status.getVersion());
  }

  /** Returns the state NONE for etcd. */
  public StandbyStatus standbyStatus() {
    try {
      if (hasStandbyService) {
        return call(StandbyGrpc.getStatusMethod(), StandbyStatusRequest.getDefaultInstance())
            .getStatus();
      }
    } catch (StatusRuntimeException failed) {
      if (failed.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw failed;
      }
      hasStandbyService = false;
    }
    return StandbyStatus.getDefaultInstance();
  }

  public boolean isStandby() {
    return isStandby(standbyStatus());
  }

  private static boolean isStandby(StandbyStatus status) {
    return status.getState() != StandbyStatus.State.NONE
        && status.getState() != StandbyStatus.State.PROMOTED;
  }

  /**
   * Whether the cluster is a standby of the given one. A standby that does not name its source
   * renews no leases either, so it counts too.
   */
  boolean follows(long clusterId) {
    return follows(standbyStatus(), clusterId);
  }

  private static boolean follows(StandbyStatus status, long clusterId) {
    return isStandby(status)
        && (status.getSourceClusterId() == clusterId || status.getSourceClusterId() == 0);
  }

  /** Returns the cluster's own lag if it is a standby of another cluster than the given one. */
  Optional<Duration> lagBehindAnother(long clusterId) {
    return Optional.of(standbyStatus())
        .filter(status -> isStandby(status) && !follows(status, clusterId))
        .map(status -> Duration.ofMillis(status.getLagMillis()));
  }

  private static RangeRequest probe(long revision) {
    return RangeRequest.newBuilder()
        .setKey(FIRST_KEY)
        .setCountOnly(true)
        .setRevision(revision)
        .build();
  }

  /**
   * Returns whether authentication is enabled and the revision of the users and roles, without a
   * header.
   */
  public AuthStatusResponse authStatus() {
    AuthStatusResponse status =
        call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
    return authStatus(status.getEnabled(), status.getAuthRevision());
  }

  /** Returns a value that equals {@link #authStatus()} of a cluster in this state. */
  public static AuthStatusResponse authStatus(boolean enabled, long revision) {
    return AuthStatusResponse.newBuilder()
        .setEnabled(enabled)
        .setAuthRevision(Math.max(1, revision))
        .build();
  }

  /**
   * Returns the compacted revision if it is above {@code known}, and otherwise {@code known}.
   * Unlike HashKV, this reads no history.
   */
  public long compactedAbove(long known) {
    try {
      call(KVGrpc.getRangeMethod(), probe(Math.max(1, known)));
      return known;
    } catch (StatusRuntimeException failed) {
      if (!EtcdError.COMPACTED.is(failed.getStatus())) {
        throw failed;
      }
    }
    try (EventStream events = EventStream.open(this, 1)) {
      events.next(callTime);
      return known;
    } catch (EventStream.CompactedException compacted) {
      return compacted.revision();
    }
  }

  public Set<Long> leaseIds() {
    return call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toSet());
  }

  /** Returns the granted TTL in seconds of each of these leases that exists. */
  public Map<Long, Long> grantedTtls(Collection<Long> ids) {
    Map<Long, Long> ttls = new HashMap<>();
    timesToLive(ids).forEach(lease -> ttls.put(lease.getID(), lease.getGrantedTTL()));
    return ttls;
  }

  /**
   * Returns a TTL for each lease. One that has ended gets a default, until the deletion of its keys
   * arrives.
   */
  public Map<Long, Long> ttlsForCopies(Collection<Long> ids) {
    Map<Long, Long> ttls = grantedTtls(ids);
    ids.forEach(id -> ttls.putIfAbsent(id, ENDED_LEASE_TTL_SECONDS));
    return ttls;
  }

  /** Returns a response for each of these leases that exists. */
  List<LeaseTimeToLiveResponse> timesToLive(Collection<Long> ids) {
    return callForEach(
            ids,
            LeaseGrpc.getLeaseTimeToLiveMethod(),
            id -> LeaseTimeToLiveRequest.newBuilder().setID(id).build(),
            callTime)
        .stream()
        .filter(lease -> lease.getGrantedTTL() > 0)
        .toList();
  }

  /** Renews these leases. The response for one that has ended has the TTL 0. */
  public List<LeaseKeepAliveResponse> renew(Collection<Long> ids, Duration time) {
    return callForEach(
        ids,
        LeaseGrpc.getLeaseKeepAliveMethod(),
        id -> LeaseKeepAliveRequest.newBuilder().setID(id).build(),
        time);
  }

  private <Q, R> List<R> callForEach(
      Collection<Long> ids,
      MethodDescriptor<Q, R> method,
      Function<Long, Q> request,
      Duration time) {
    List<R> responses = new ArrayList<>();
    for (List<Long> some : batches(ids)) {
      responses.addAll(
          use(channel ->
              some.stream()
                  .map(id -> Calls.unary(channel, method, request.apply(id), time.toNanos()))
                  .toList()
                  .stream()
                  .map(Calls::join)
                  .toList()));
    }
    return responses;
  }

  /** Divides leases into the groups that are asked about at one time. */
  public static List<List<Long>> batches(Collection<Long> ids) {
    return ids.stream().gather(Gatherers.windowFixed(LEASE_QUERIES_MAX)).toList();
  }

  @Override
  public HashKVResponse hash(long revision) {
    return call(
        MaintenanceGrpc.getHashKVMethod(),
        HashKVRequest.newBuilder().setRevision(revision).build(),
        HASH_TIME);
  }

  @Override
  public List<KeyValue> page(ByteString from, long revision) {
    while (true) {
      RangeRequest request =
          RangeRequest.newBuilder()
              .setKey(from)
              .setRangeEnd(FIRST_KEY)
              .setRevision(revision)
              .setLimit(pageKeys)
              .build();
      try {
        RangeResponse page = call(KVGrpc.getRangeMethod(), request, HASH_TIME);
        pageKeys =
            Math.clamp(
                request.getLimit() * PAGE_BYTES / Math.max(1, page.getSerializedSize()),
                1,
                PAGE_KEYS_MAX);
        return page.getKvsList();
      } catch (StatusRuntimeException failed) {
        if (failed.getStatus().getCode() != Status.Code.RESOURCE_EXHAUSTED
            || request.getLimit() == 1) {
          throw failed;
        }
        pageKeys = 1;
      }
    }
  }

  /**
   * Downloads a snapshot. Its file disappears when the result is closed, or with this process.
   *
   * @param spareBytes how much space must stay free in the directory
   */
  public SnapshotReader snapshot(Path directory, long spareBytes) throws IOException {
    PrivateFiles.makeDirectories(directory);
    Path file = Files.createTempFile(directory, "snapshot-", ".db");
    // The file loses its name while it is empty, so that a killed process leaves no data behind.
    FileChannel content;
    try {
      content = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
    } finally {
      Files.deleteIfExists(file);
    }
    try {
      use(channel -> download(channel, content, directory, spareBytes));
      return SnapshotReader.open(SnapshotFile.open(file, content));
    } catch (UncheckedIOException failed) {
      content.close();
      throw failed.getCause();
    } catch (IOException | RuntimeException failed) {
      content.close();
      throw failed;
    }
  }

  private static FileChannel download(
      Channel channel, FileChannel file, Path directory, long spareBytes) {
    BlockingClientCall<?, SnapshotResponse> call =
        MaintenanceGrpc.newBlockingV2Stub(channel).snapshot(SnapshotRequest.getDefaultInstance());
    try {
      // A call is repeated after a new login.
      OutputStream out = Channels.newOutputStream(file.truncate(0));
      SnapshotResponse part = call.read(SNAPSHOT_STALL_SECONDS, TimeUnit.SECONDS);
      long neededBytes = spareBytes + (part == null ? 0 : part.getRemainingBytes());
      if (CheckedFiles.usableBytes(directory) < neededBytes) {
        throw new IOException(
            "the snapshot needs "
                + Progress.size((double) neededBytes)
                + " of free space in "
                + directory);
      }
      for (; part != null; part = call.read(SNAPSHOT_STALL_SECONDS, TimeUnit.SECONDS)) {
        part.getBlob().writeTo(out);
      }
      return file;
    } catch (StatusException failed) {
      throw failed.getStatus().asRuntimeException();
    } catch (TimeoutException stalled) {
      throw Status.UNAVAILABLE.withDescription("the snapshot has stalled").asRuntimeException();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withDescription("interrupted").asRuntimeException();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } finally {
      call.cancel("the download has ended", null);
    }
  }

  /** Returns what went wrong, in words for a user. */
  public static String reason(Exception failure) {
    if (!(failure instanceof StatusRuntimeException refused)) {
      return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }
    return TransportErrors.withCause(refused.getStatus());
  }

  @Override
  public void close() {
    connection.close();
  }
}
