package io.kvorum.server.base;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/**
 * The process's name resolver. The JDK's HTTP clients connect only to a name's first address, so
 * their lookups begin with one that accepts connections. Other lookups are left to the system.
 */
public final class ReachableFirstResolver extends InetAddressResolverProvider
    implements InetAddressResolver {
  private static final ScopedValue<IntSupplier> PORT = ScopedValue.newInstance();
  private static final int ADDRESSES_MAX = 32;
  private static final long ATTEMPT_DELAY_MILLIS = 100;
  private static final long TIMEOUT_SECONDS = 5;

  private InetAddressResolver system;

  /** Marks the lookups of a blocking HTTP client that connects to this port. */
  public static ScopedValue.Carrier forPort(IntSupplier port) {
    return ScopedValue.where(PORT, port);
  }

  /** Returns the executor for a {@code java.net.http.HttpClient} that connects to this port. */
  public static Executor executor(IntSupplier port) {
    Executor threads =
        Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("http-client").factory());
    return task -> threads.execute(() -> forPort(port).run(task));
  }

  @Override
  public InetAddressResolver get(Configuration configuration) {
    return wrap(configuration.builtinResolver());
  }

  public InetAddressResolver wrap(InetAddressResolver system) {
    this.system = system;
    return this;
  }

  @Override
  public String name() {
    return "reachable-first";
  }

  @Override
  public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
      throws UnknownHostException {
    List<InetAddress> all = system.lookupByName(host, policy).toList();
    if (all.size() > 1 && PORT.isBound()) {
      int port = PORT.get().getAsInt();
      List<Callable<InetAddress>> attempts =
          all.stream()
              .limit(ADDRESSES_MAX)
              .<Callable<InetAddress>>map(one -> () -> connect(one, port, all.indexOf(one)))
              .toList();
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        InetAddress reachable = threads.invokeAny(attempts, TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return Stream.concat(Stream.of(reachable), all.stream()).distinct();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      } catch (ExecutionException | TimeoutException none) {
        // The client's own attempt reports the reason.
      }
    }
    return all.stream();
  }

  private static InetAddress connect(InetAddress address, int port, int position)
      throws IOException, InterruptedException {
    Thread.sleep(position * ATTEMPT_DELAY_MILLIS);
    SocketChannel.open(new InetSocketAddress(address, port)).close();
    return address;
  }

  @Override
  public String lookupByAddress(byte[] address) throws UnknownHostException {
    return system.lookupByAddress(address);
  }
}
