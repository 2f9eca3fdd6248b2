package io.kvorum.discovery;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.LeasedKey;
import io.kvorum.client.Login;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The calls about one key and its present lease. Blocking; one thread at a time. */
final class LeaseCalls {
  private static final long ANSWER_SECONDS = 5;

  private final LeasedKey key;
  private final long ttlSeconds;
  private final RandomGenerator random;
  private volatile long id;
  private boolean granted;
  private long grantedSeconds;

  LeaseCalls(ByteString key, long ttlSeconds, RandomGenerator random) {
    this.key = new LeasedKey(key, TimeUnit.SECONDS.toNanos(ANSWER_SECONDS));
    this.ttlSeconds = ttlSeconds;
    this.random = random;
    forget();
  }

  /** The next write takes another lease. */
  void forget() {
    id = 1 + random.nextLong(Long.MAX_VALUE);
    granted = false;
    grantedSeconds = ttlSeconds;
  }

  /** Whether the lease is known to have been granted; it may have ended since. */
  boolean isGranted() {
    return granted;
  }

  /** The server may have given more than was asked for. */
  long grantedSeconds() {
    return grantedSeconds;
  }

  /**
   * Puts the value under the lease, which is granted along with it if it has not been.
   *
   * @throws StatusRuntimeException as the call, which leaves open what was done
   */
  void write(Channel channel, ByteString value) throws InterruptedException {
    if (granted) {
      call(() -> key.put(channel, value, id));
    } else {
      grantedSeconds = call(() -> key.create(channel, value, id, ttlSeconds));
      granted = true;
    }
  }

  /** Begins the TTL anew; false when the lease has ended. */
  boolean renew(Channel channel) throws InterruptedException {
    return call(() -> key.renew(channel, id)) > 0;
  }

  /** Ends the lease, and the key with it. */
  void revoke(Channel channel, long seconds) throws InterruptedException {
    call(() -> new LeasedKey(key.key(), TimeUnit.SECONDS.toNanos(seconds)).revoke(channel, id));
  }

  /** Repeats the call once if its auth token has expired; the channel then logs in again. */
  private static <T> T call(Supplier<CompletableFuture<T>> call) throws InterruptedException {
    try {
      return Calls.await(call.get());
    } catch (StatusRuntimeException refused) {
      if (!Login.wantsToken(refused.getStatus())) {
        throw refused;
      }
      return Calls.await(call.get());
    }
  }
}
