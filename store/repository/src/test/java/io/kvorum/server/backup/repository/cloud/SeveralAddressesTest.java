package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.backup.repository.ObjectStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each case has its own host name, because the JVM caches addresses. */
class SeveralAddressesTest {
  static final String DOMAIN = ".several.test";

  @AutoClose private final ScriptedServer server = new ScriptedServer().then(204, "");

  /** Gives each name of the domain three loopback addresses. Servers listen only on the last. */
  public static final class Names extends InetAddressResolverProvider
      implements InetAddressResolver {
    private InetAddressResolver system;

    @Override
    public InetAddressResolver get(Configuration configuration) {
      system = configuration.builtinResolver();
      return this;
    }

    @Override
    public String name() {
      return DOMAIN;
    }

    @Override
    public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
        throws UnknownHostException {
      return host.endsWith(DOMAIN)
          ? Stream.of(loopback(host, 3), loopback(host, 2), loopback(host, 1))
          : system.lookupByName(host, policy);
    }

    private static InetAddress loopback(String host, int number) throws UnknownHostException {
      return InetAddress.getByAddress(host, new byte[] {127, 0, 0, (byte) number});
    }

    @Override
    public String lookupByAddress(byte[] address) throws UnknownHostException {
      return system.lookupByAddress(address);
    }
  }

  @ParameterizedTest
  @CsvSource({"s3,false", "s3,true", "azblob,false", "azblob,true"})
  void aRequestReachesTheOnlyWorkingAddressOfAServerOrProxy(String scheme, boolean proxy)
      throws IOException {
    String host = server.host().replace("127.0.0.1", scheme + "-" + proxy + DOMAIN);
    Map<String, String> environment =
        new HashMap<>(
            Map.of(
                "AWS_ACCESS_KEY_ID",
                "a",
                "AWS_SECRET_ACCESS_KEY",
                "b",
                "AZURE_STORAGE_ACCOUNT",
                "account",
                "AZURE_STORAGE_KEY",
                "dGVzdA=="));
    if (proxy) {
      environment.put("HTTP_PROXY", host);
      host = "behind" + DOMAIN + ":1";
    }
    S3Options options =
        new S3Options(
            Optional.of(URI.create("http://" + host)),
            Optional.empty(),
            true,
            Optional.empty(),
            Optional.empty(),
            environment);
    try (ObjectStore store = Destination.parse(scheme + "://bucket/p", options)) {
      store.delete("a");
    }
    assertThat(server.headers("Host")).containsExactly(host);
  }
}
