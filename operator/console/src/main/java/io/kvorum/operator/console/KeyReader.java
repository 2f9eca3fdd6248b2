package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.store.GrpcKeys;
import io.kvorum.operator.store.GrpcKeys.KeyWatch;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Reads one key or one page of keys for a caller who is already authorized. Thread-safe. */
final class KeyReader {
  /** The maximum number of keys on a page. */
  static final int PAGE = 1_000;

  /** A page that is larger than this is read again without values. */
  private static final int PAGE_BYTES = 2 << 20;

  private static final int VALUE_BYTES = 8 << 20;

  /** This limit covers all callers, because each read holds whole values in memory. */
  private static final int CONCURRENT_READS_MAX = 8;

  private final StoreConnections connections;
  private final Semaphore reads = new Semaphore(CONCURRENT_READS_MAX);

  KeyReader(StoreConnections connections) {
    this.connections = connections;
  }

  /**
   * Returns a page of keys in ascending order.
   *
   * @param prefix empty for all keys
   * @param after the last key of the previous page, or empty for the first page
   */
  Responses.Keys page(KvorumCluster cluster, ByteString prefix, ByteString after, int limit) {
    if (!after.isEmpty() && !after.startsWith(prefix)) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_BAD_REQUEST, "\"after\" must begin with \"prefix\"");
    }
    ByteString from =
        !after.isEmpty() ? after.concat(KeyValues.ALL) : prefix.isEmpty() ? KeyValues.ALL : prefix;
    RangeRequest.Builder page =
        RangeRequest.newBuilder()
            .setKey(from)
            .setRangeEnd(KeyValues.prefixEnd(prefix))
            .setLimit(limit);
    return reading(
        cluster,
        () -> {
          boolean sized = true;
          RangeResponse found;
          try {
            found = range(cluster, page, PAGE_BYTES);
          } catch (StatusRuntimeException e) {
            if (!Calls.isTooLarge(e.getStatus())) {
              throw e;
            }
            sized = false;
            found = range(cluster, page.setKeysOnly(true), VALUE_BYTES);
          }
          boolean withSizes = sized;
          List<Responses.Key> items =
              found.getKvsList().stream().map(pair -> KeyValues.key(pair, withSizes)).toList();
          return new Responses.Keys(
              Long.toString(found.getHeader().getRevision()), found.getMore(), items);
        });
  }

  /**
   * Returns a key with its value.
   *
   * @param revision 0 for the latest
   */
  Responses.Pair pair(KvorumCluster cluster, ByteString key, long revision) {
    return reading(cluster, () -> first(at(cluster, key, revision)).map(KeyValues::pair))
        .orElseThrow(
            () ->
                new ConsoleException(
                    HttpURLConnection.HTTP_NOT_FOUND,
                    "the key does not exist" + (revision == 0 ? "" : " at revision " + revision)));
  }

  /** Returns the puts and deletions of a key. */
  Responses.History history(KvorumCluster cluster, ByteString key, int limit) {
    return reading(
        cluster,
        () ->
            KeyHistory.of(
                new KeyHistory.Reads() {
                  @Override
                  public RangeResponse at(long revision) {
                    return KeyReader.this.at(cluster, key, revision);
                  }

                  @Override
                  public KeyDeletions deletions(long until) {
                    return KeyDeletions.read(request -> follow(cluster, request), key, until);
                  }
                },
                limit));
  }

  /** Starts a watch. The caller closes it. */
  KeyWatch follow(KvorumCluster cluster, WatchCreateRequest request) {
    return keys(cluster).follow(connections.members(cluster), request);
  }

  /** Prevents the connections of a quiet watch from being closed as idle. */
  void keepAlive(KvorumCluster cluster) {
    connections.keys(ClusterSource.ref(cluster));
  }

  static Optional<KeyValue> first(RangeResponse found) {
    return found.getKvsList().stream().findFirst();
  }

  private RangeResponse at(KvorumCluster cluster, ByteString key, long revision) {
    return range(cluster, RangeRequest.newBuilder().setKey(key).setRevision(revision), VALUE_BYTES);
  }

  private RangeResponse range(KvorumCluster cluster, RangeRequest.Builder request, int bytesMax) {
    return keys(cluster).range(connections.members(cluster), request.build(), bytesMax);
  }

  private GrpcKeys keys(KvorumCluster cluster) {
    return connections.keys(ClusterSource.ref(cluster));
  }

  private <T> T reading(KvorumCluster cluster, Supplier<T> read) {
    if (!reads.tryAcquire()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "too many keys are being read at the moment; try again");
    }
    try {
      return read.get();
    } catch (StatusRuntimeException e) {
      throw refusal(ClusterSource.ref(cluster).toString(), e.getStatus());
    } finally {
      reads.release();
    }
  }

  /** Translates a gRPC error to an HTTP error. */
  static ConsoleException refusal(String cluster, Status status) {
    String reason = Calls.reason(status);
    if (EtcdError.COMPACTED.is(status)) {
      return new ConsoleException(HttpURLConnection.HTTP_GONE, "this revision was compacted");
    }
    if (EtcdError.FUTURE_REVISION.is(status)) {
      return new ConsoleException(
          HttpURLConnection.HTTP_BAD_REQUEST, "there is no such revision yet");
    }
    if (Calls.isTooLarge(status)) {
      return new ConsoleException(
          HttpURLConnection.HTTP_ENTITY_TOO_LARGE,
          "the value is too large to be shown; read it with etcdctl get");
    }
    if (Calls.isRefusal(status)) {
      return new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "cluster " + cluster + " rejects the operator's credentials: " + reason);
    }
    return new ConsoleException(
        HttpURLConnection.HTTP_UNAVAILABLE,
        "no member of cluster " + cluster + " responds: " + reason);
  }
}
