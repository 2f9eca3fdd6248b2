package io.kvorum.server.propose;

import io.grpc.Status;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.apply.PutCost;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.kernel.ForwardingProposals;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.logging.Log;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Rejects requests that add to the key index, the leases, or the users and roles before they are
 * proposed, while those exceed their share of the heap. Once committed, such writes would crash
 * every member with that heap size, also at each restart. No alarm is raised: writes are accepted
 * again as soon as a compaction or a removal has freed memory.
 */
public final class HeapQuota extends ForwardingProposals {
  private static final Log LOG = Log.of(HeapQuota.class);

  /**
   * The heap usage of a lease, with its entries in the lessor, the expiry queue and a checkpoint.
   */
  private static final long LEASE_BYTES = 250;

  /** A bcrypt hash has 80 characters in a request, but a client may send any string. */
  private static final int PASSWORD_HASH_CHARS_MAX = 128;

  /** The rest of the heap has room for a key of this size, even beside a full index. */
  private static final long ORDINARY_KEY_BYTES = 2 << 20;

  /** Every later write to its leaf copies a key again, so it must be a small part of the heap. */
  private static final int KEY_COPIES = 32;

  private static final String ROOT = "root";

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final LongSupplier dataBytes;
  private final long limitBytes;
  private final LongSupplier nanoTime;
  private final AtomicLong warnedNanos;

  /** Creates a quota in front of {@code log}. {@code dataBytes} supplies {@link #usedBytes}. */
  public HeapQuota(Proposals log, LongSupplier dataBytes, long limitBytes, LongSupplier nanoTime) {
    super(log);
    this.dataBytes = dataBytes;
    this.limitBytes = limitBytes;
    this.nanoTime = nanoTime;
    this.warnedNanos = new AtomicLong(nanoTime.getAsLong() - WARNING_INTERVAL_NANOS);
  }

  /** Returns the heap that counts against the quota. */
  public static long usedBytes(long storeBytes, int leases) {
    return storeBytes + LEASE_BYTES * leases;
  }

  /** Returns how many leases fit beside the store's data. */
  public static long leaseCapacity(long limitBytes, long storeBytes) {
    return Math.max(0, limitBytes - storeBytes) / LEASE_BYTES;
  }

  @Override
  public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    long usedBytes = dataBytes.getAsLong();
    long cost = PutCost.of(request);
    long neededBytes = cost <= ORDINARY_KEY_BYTES ? 0 : bytesForKeys(request);
    if (usedBytes + neededBytes < limitBytes || (cost == 0 && !addsToAuth(request))) {
      log.propose(request, completion);
      return;
    }
    String reason =
        "the key index, leases, users and roles take "
            + MemoryShares.mebibytes(usedBytes)
            + " of heap, "
            + (neededBytes == 0
                ? ""
                : "the key needs " + MemoryShares.mebibytes(neededBytes) + ", ")
            + "and this member allows "
            + MemoryShares.mebibytes(limitBytes)
            + "; delete keys and compact, revoke leases, delete users or roles,"
            + " or raise the heap size of all members";
    warn(reason);
    completion.failed(
        Status.RESOURCE_EXHAUSTED
            .withDescription("kvorum: memory quota exceeded: " + reason)
            .asRuntimeException());
  }

  private static long bytesForKeys(LogRequest.Builder request) {
    long longest =
        PutCost.puts(request).stream().mapToLong(put -> put.getKey().size()).max().orElse(0);
    return longest <= ORDINARY_KEY_BYTES ? 0 : KEY_COPIES * longest;
  }

  /** Passwords can always be changed, and authentication can always be set up for root. */
  private static boolean addsToAuth(LogRequest.Builder request) {
    if (request.hasAuthUserAdd()) {
      return !request.getAuthUserAdd().getName().equals(ROOT);
    }
    if (request.hasAuthRoleAdd()) {
      return !request.getAuthRoleAdd().getName().equals(ROOT);
    }
    if (request.hasAuthUserGrantRole()) {
      var grant = request.getAuthUserGrantRole();
      return !grant.getUser().equals(ROOT) || !grant.getRole().equals(ROOT);
    }
    return request.hasAuthRoleGrantPermission()
        || request.getAuthUserChangePassword().getHashedPassword().length()
            > PASSWORD_HASH_CHARS_MAX;
  }

  private void warn(String reason) {
    long now = nanoTime.getAsLong();
    long last = warnedNanos.get();
    if (now - last >= WARNING_INTERVAL_NANOS && warnedNanos.compareAndSet(last, now)) {
      LOG.warn(
          "refusing puts, lease grants and new users, roles and permissions: memory quota exceeded",
          "reason",
          reason);
    }
  }
}
