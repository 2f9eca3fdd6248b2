package io.kvorum.client;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;

/**
 * Channel credentials that use the JDK's TLS. gRPC prefers BoringSSL, which grpc-netty-shaded
 * contains. That refuses certificates that etcd accepts before it asks a trust manager, such as
 * those without the key usage digitalSignature.
 *
 * <p>The application chooses the transport, so its classes can be reached only by reflection.
 */
final class JdkTlsCredentials {
  /** What precedes the class names of grpc-netty-shaded and of grpc-netty. */
  private static final List<String> PREFIXES = List.of("io.grpc.netty.shaded.", "");

  private JdkTlsCredentials() {}

  static ChannelCredentials of(TrustManager trust, Optional<? extends KeyManager> key) {
    for (String prefix : PREFIXES) {
      try {
        load(prefix + "io.netty.internal.tcnative.SSL");
        return ofNetty(prefix, trust, key.orElse(null));
      } catch (ReflectiveOperationException absent) {
        // Without BoringSSL, gRPC uses the JDK anyway.
      }
    }
    TlsChannelCredentials.Builder builder = TlsChannelCredentials.newBuilder().trustManager(trust);
    key.ifPresent(builder::keyManager);
    return builder.build();
  }

  private static ChannelCredentials ofNetty(String prefix, TrustManager trust, KeyManager key)
      throws ReflectiveOperationException {
    Class<?> builders = load(prefix + "io.netty.handler.ssl.SslContextBuilder");
    Class<?> providers = load(prefix + "io.netty.handler.ssl.SslProvider");
    Object builder = builders.getMethod("forClient").invoke(null);
    load(prefix + "io.grpc.netty.GrpcSslContexts")
        .getMethod("configure", builders, providers)
        .invoke(null, builder, providers.getField("JDK").get(null));
    builders.getMethod("trustManager", TrustManager.class).invoke(builder, trust);
    if (key != null) {
      builders.getMethod("keyManager", KeyManager.class).invoke(builder, key);
    }
    return (ChannelCredentials)
        load(prefix + "io.grpc.netty.NettySslContextChannelCredentials")
            .getMethod("create", load(prefix + "io.netty.handler.ssl.SslContext"))
            .invoke(null, builders.getMethod("build").invoke(builder));
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name, false, JdkTlsCredentials.class.getClassLoader());
  }
}
