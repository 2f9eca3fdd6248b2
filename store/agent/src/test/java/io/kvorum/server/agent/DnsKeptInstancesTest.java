package io.kvorum.server.agent;

import io.grpc.Channel;
import io.kvorum.client.KeptInstancesContract;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The agent's DNS server as a consumer of services whose leases expire. */
@Tag("integration")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DnsKeptInstancesTest {
  private LoneMember member;
  private TestAgent agent;

  @BeforeAll
  void start(@TempDir Path temp) throws Exception {
    member = new LoneMember(temp, "--election-timeout=500", "--heartbeat-interval=50");
  }

  @AfterEach
  void stopAgent() throws Exception {
    agent.close();
  }

  @AfterAll
  void stop() throws Exception {
    member.close();
  }

  abstract class Dns extends KeptInstancesContract {
    abstract String flag();

    @Override
    protected Channel member() {
      return member.channel;
    }

    @Override
    protected Supplier<Set<String>> consume(String name, Duration keepExpired) throws Exception {
      agent =
          new TestAgent(
              "--endpoints=" + member.url,
              "--dns-listen=127.0.0.1:0",
              "--dns-keep-expired=" + keepExpired.toSeconds() + "s",
              flag());
      return () -> Set.copyOf(DnsLookups.addresses(agent.dns(), name));
    }
  }

  @Nested
  class FromTheCluster extends Dns {
    @Override
    String flag() {
      return "--stale-reads=false";
    }
  }

  @Nested
  class FromTheLocalCopy extends Dns {
    @Override
    String flag() {
      return "--mirror=services/";
    }
  }
}
