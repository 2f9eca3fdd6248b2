package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Resolves the host names that instances have registered. It runs on the server's network thread.
 *
 * <p>It asks the upstream resolvers. If there are none, or they do not know the name, it asks the
 * system's resolver, which also tries the hosts file and the search domains. A lookup takes at most
 * {@value #TIMEOUT_SECONDS} seconds, and its outcome is kept for the TTL of the zone's records.
 */
final class HostAddresses implements Responder.Hosts, AutoCloseable {
  static final long TIMEOUT_SECONDS = 3;

  /** The most lookups that are running or whose outcome is kept. */
  private static final int LOOKUPS_MAX = 4_096;

  private static final int THREADS_MAX = 4;
  private static final long IDLE_SECONDS = 10;

  /** The blocking resolver of the system. */
  interface SystemResolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private record Key(String host, int type) {}

  private final Optional<Forwarder> forwarder;
  private final SystemResolver system;
  private final ScheduledExecutorService loop;
  private final RandomGenerator random;
  private final Map<Key, CompletableFuture<List<InetAddress>>> lookups = new HashMap<>();
  private final ThreadPoolExecutor blocking =
      new ThreadPoolExecutor(
          THREADS_MAX,
          THREADS_MAX,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(LOOKUPS_MAX),
          Thread.ofPlatform().daemon().name("agent-dns-lookup-", 0).factory());

  HostAddresses(
      Optional<Forwarder> forwarder,
      SystemResolver system,
      ScheduledExecutorService loop,
      RandomGenerator random) {
    this.forwarder = forwarder;
    this.system = system;
    this.loop = loop;
    this.random = random;
    blocking.allowCoreThreadTimeOut(true);
  }

  @Override
  public CompletableFuture<List<InetAddress>> addresses(String host, int type) {
    Key key = new Key(host, type);
    CompletableFuture<List<InetAddress>> known = lookups.get(key);
    if (known != null) {
      return known;
    }
    if (lookups.size() >= LOOKUPS_MAX) {
      return CompletableFuture.failedFuture(new IOException("too many host names"));
    }
    CompletableFuture<List<InetAddress>> lookup = new CompletableFuture<>();
    lookups.put(key, lookup);
    lookup.whenComplete((ignored, failure) ->
        loop.schedule(() -> lookups.remove(key), Resource.TTL_SECONDS, TimeUnit.SECONDS));
    loop.schedule(() -> lookup.cancel(false), TIMEOUT_SECONDS, TimeUnit.SECONDS);
    if (forwarder.isPresent()) {
      askUpstream(key, false, lookup);
    } else {
      askSystem(key, lookup);
    }
    return lookup;
  }

  private void askUpstream(Key key, boolean tcp, CompletableFuture<List<InetAddress>> lookup) {
    forwarder
        .orElseThrow()
        .forward(query(key), tcp)
        .whenComplete((response, failure) -> {
          if (failure != null) {
            lookup.completeExceptionally(failure);
          } else if (response.has(Message.TRUNCATED) && !tcp) {
            askUpstream(key, true, lookup);
          } else if (response.code() == Answer.NO_ERROR) {
            lookup.complete(ofType(response.addresses(), key.type()));
          } else if (response.code() == Answer.NAME_ERROR) {
            askSystem(key, lookup);
          } else {
            lookup.completeExceptionally(new IOException("response code " + response.code()));
          }
        });
  }

  private Message query(Key key) {
    byte[] name = DnsNames.wire(key.host());
    ByteBuffer query = ByteBuffer.allocate(Message.HEADER_BYTES + name.length + 2 * Short.BYTES);
    query.putShort((short) random.nextInt());
    query.putShort((short) Message.RECURSION_DESIRED).putShort((short) 1);
    query.position(Message.HEADER_BYTES).put(name);
    query.putShort((short) key.type()).putShort((short) Resource.CLASS_IN);
    return Message.parse(ByteString.copyFrom(query.array())).orElseThrow();
  }

  private void askSystem(Key key, CompletableFuture<List<InetAddress>> lookup) {
    try {
      blocking.execute(() -> {
        if (!lookup.isDone()) {
          CompletableFuture.completedFuture(resolve(key)).thenAcceptAsync(lookup::complete, loop);
        }
      });
    } catch (RejectedExecutionException full) {
      lookup.completeExceptionally(full);
    }
  }

  private List<InetAddress> resolve(Key key) {
    try {
      return ofType(List.of(system.resolve(key.host())), key.type());
    } catch (UnknownHostException unknown) {
      return List.of();
    }
  }

  /** Sorts the addresses, so that a truncated response is stable although resolvers rotate them. */
  private static List<InetAddress> ofType(List<InetAddress> addresses, int type) {
    return addresses.stream()
        .filter(address -> Resource.typeOf(address) == type)
        .sorted((a, b) -> Arrays.compare(a.getAddress(), b.getAddress()))
        .toList();
  }

  @Override
  public void close() {
    blocking.shutdownNow();
  }
}
