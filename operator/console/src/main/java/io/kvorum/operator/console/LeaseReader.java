package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseStatus;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Optional;

/** Reads leases with their keys. The store decides which of them its caller may see. */
final class LeaseReader {
  /** Each lease on a page costs one request. */
  private static final int PAGE = 25;

  private static final int KEYS_IN_LIST = 3;
  private static final int KEYS_MAX = 1_000;

  private final StoreSession store;

  /** A page of leases, in the order of their ids. {@code next} is null on the last page. */
  record Leases(int total, String next, List<Lease> items) {}

  /** A lease with its first keys. Times are in seconds. */
  record Lease(String id, long ttl, long grantedTtl, int keyCount, List<Responses.Bytes> keys) {}

  LeaseReader(StoreSession store) {
    this.store = store;
  }

  /**
   * Returns a page of leases.
   *
   * @param after the last id of the previous page, or 0
   */
  Leases page(long after) {
    List<LeaseStatus> all =
        store
            .read(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
            .getLeasesList();
    List<Long> ids =
        all.stream()
            .map(LeaseStatus::getID)
            .filter(id -> Long.compareUnsigned(id, after) > 0)
            .sorted(Long::compareUnsigned)
            .limit(PAGE + 1)
            .toList();
    return new Leases(
        all.size(),
        ids.size() > PAGE ? Long.toHexString(ids.get(PAGE - 1)) : null,
        ids.stream().limit(PAGE).flatMap(id -> find(id, KEYS_IN_LIST).stream()).toList());
  }

  Lease lease(long id) {
    return find(id, KEYS_MAX)
        .orElseThrow(() ->
            new ConsoleException(
                HttpURLConnection.HTTP_NOT_FOUND,
                "lease " + Long.toHexString(id) + " has expired, or never existed"));
  }

  private Optional<Lease> find(long id, int keysMax) {
    LeaseTimeToLiveResponse lease =
        store.read(
            LeaseGrpc.getLeaseTimeToLiveMethod(),
            LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
    if (lease.getTTL() < 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Lease(
            Long.toHexString(id),
            lease.getTTL(),
            lease.getGrantedTTL(),
            lease.getKeysCount(),
            lease.getKeysList().stream()
                .sorted(ByteString.unsignedLexicographicalComparator())
                .limit(keysMax)
                .map(KeyValues::bytes)
                .toList()));
  }
}
