package io.kvorum.discovery;

import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import java.net.InetAddress;
import java.net.URI;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Resolves the gRPC targets of the scheme {@code kvorum}.
 *
 * <ul>
 *   <li>{@code kvorum:///services/orders} names the instances under {@code services/orders/}, as
 *       {@code etcd:///services/orders} does with etcd's resolver for Go.
 *   <li>{@code kvorum://HOST:PORT,HOST:PORT/services/orders} also names the endpoints of the
 *       cluster, without TLS.
 *   <li>{@code kvorum:///services/orders?zone=a&port=grpc} selects instances and a named port with
 *       the settings of {@link InstanceSelector}.
 *   <li>{@code kvorum:///services/orders?keep-expired=5m} keeps the instances for five minutes when
 *       most of them expire at once.
 * </ul>
 *
 * <p>gRPC finds this provider by itself, and it then uses {@link StoreOptions#fromEnvironment()}.
 * For other options, register an instance in gRPC's {@code NameResolverRegistry}.
 */
public final class KvorumNameResolverProvider extends NameResolverProvider {
  /** The scheme of the targets. */
  public static final String SCHEME = "kvorum";

  /** Below gRPC's DNS resolver, because the highest priority gets the targets without a scheme. */
  private static final int PRIORITY = 4;

  private final Supplier<StoreOptions> options;

  /** Creates a provider with the options of the environment. */
  public KvorumNameResolverProvider() {
    this.options = StoreOptions::fromEnvironment;
  }

  /** Creates a provider with these options. The endpoints in a target replace theirs. */
  public KvorumNameResolverProvider(StoreOptions options) {
    this.options = () -> options;
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return PRIORITY;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  /**
   * Returns a resolver, or null for another scheme.
   *
   * @throws IllegalArgumentException if the target names no service, or has an invalid endpoint or
   *     parameter
   */
  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equalsIgnoreCase(target.getScheme())) {
      return null;
    }
    Target wanted = Target.parse(target);
    String authority = target.getAuthority();
    StoreOptions chosen =
        authority == null || authority.isEmpty()
            ? options.get()
            : options.get().with(StoreOptions.split(authority));
    return new KvorumNameResolver(
        wanted, new EndpointStore(chosen), args, InetAddress::getAllByName, new Random());
  }
}
