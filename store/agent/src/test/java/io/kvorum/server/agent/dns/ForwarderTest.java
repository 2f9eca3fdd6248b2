package io.kvorum.server.agent.dns;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.server.agent.dns.FakeResolver.response;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ServiceEntry;
import io.kvorum.server.agent.copy.CopyRig;
import io.kvorum.server.agent.dns.DnsMessage.Entry;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.metrics.MetricsText;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server with upstream resolvers, all on the loopback address. */
@Timeout(60)
class ForwarderTest {
  private static final FakeResolver.Behaviour ANSWERS = (q, tcp) -> List.of(response(q, 0, 1));
  private static final FakeResolver.Behaviour SILENT = (q, tcp) -> List.of();

  private final ServiceMap table = new ServiceMap("", 1);
  private final List<AutoCloseable> parts = new ArrayList<>();
  private DnsServer server;
  private InetSocketAddress address;

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : parts.reversed()) {
      part.close();
    }
  }

  private FakeResolver upstream(FakeResolver.Behaviour behaviour) throws IOException {
    FakeResolver upstream = new FakeResolver(behaviour);
    parts.add(upstream);
    return upstream;
  }

  private void start(FakeResolver... upstreams) throws IOException {
    start(Stream.of(upstreams).map(upstream -> upstream.address).toList());
  }

  private void start(List<InetSocketAddress> upstreams) throws IOException {
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    DnsSettings settings = new DnsSettings(List.of(any), "s", upstreams);
    server = DnsServer.open(settings, table, ForwarderTest::searchDomains);
    parts.add(server);
    address = server.addresses().getFirst();
  }

  private static InetAddress[] searchDomains(String host) throws UnknownHostException {
    if (!host.equals("short")) {
      throw new UnknownHostException(host);
    }
    return new InetAddress[] {InetAddress.ofLiteral("10.8.0.1")};
  }

  private static byte[] query(int id, String name) {
    return DnsMessage.query(id, 0x100, name, Resource.A, 1, 0, 0);
  }

  /** Sends the query once, unlike {@link DnsMessage#overUdp}. */
  private byte[] exchange(byte[] query, boolean tcp) throws IOException {
    if (tcp) {
      try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
        DnsMessage.send(socket, query);
        socket.shutdownOutput();
        DataInputStream in = new DataInputStream(socket.getInputStream());
        return in.readNBytes(in.readUnsignedShort());
      }
    }
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.send(new DatagramPacket(query, query.length, address));
      return receive(socket);
    }
  }

  private static byte[] receive(DatagramSocket socket) throws IOException {
    socket.setSoTimeout(30_000);
    DatagramPacket packet = new DatagramPacket(new byte[65_535], 65_535);
    socket.receive(packet);
    return Arrays.copyOf(packet.getData(), packet.getLength());
  }

  private DnsMessage ask(String name, boolean tcp) throws IOException {
    return DnsMessage.parse(exchange(query(7, name), tcp));
  }

  private String metrics() {
    MetricsText text = new MetricsText();
    server.collect(text);
    return text.toString();
  }

  private void register(String key, String host) {
    table.put(copyFromUtf8(key), copyFromUtf8(new ServiceEntry(host + ":80", Map.of()).toJson()));
    table.reached(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void queriesAndResponsesPassUnchangedBeforeTheServicesAreKnown(boolean tcp) throws Exception {
    FakeResolver upstream = upstream((q, byTcp) -> List.of(response(q, 0, byTcp ? 4_000 : 900)));
    start(upstream);
    byte[] query = DnsMessage.query(0xbeef, 0x130, "\200Odd.ExAmPlE", 65, 3, 0, 0);
    assertThat(exchange(query, tcp)).isEqualTo(response(query, 0, tcp ? 4_000 : 900));
    assertThat(upstream.queries).containsOnly(query);
  }

  @Test
  void namesOfTheZoneAreNeverForwarded() throws Exception {
    FakeResolver upstream = upstream(ANSWERS);
    start(upstream);
    assertThat(ask("web.s", false).code()).isEqualTo(Answer.SERVER_FAILURE);
    register("web/a", "10.0.0.1");
    assertThat(ask("none.s", false).code()).isEqualTo(Answer.NAME_ERROR);
    assertThat(ask("web.s", false).flags() & Message.RECURSION_AVAILABLE).isPositive();
    assertThat(upstream.queries).isEmpty();
  }

  @Test
  void aResponseThatIsCutInsideARecordReachesTheClient() throws Exception {
    byte[] query = query(7, "a.test");
    byte[] cut = Arrays.copyOf(response(query, Message.TRUNCATED, 100), 512);
    start(upstream((q, tcp) -> List.of(cut)));
    assertThat(exchange(query, false)).isEqualTo(cut);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void messagesThatDoNotAnswerTheQueryAreIgnored(boolean tcp) throws Exception {
    start(
        upstream((q, byTcp) ->
            List.of(
                response(query(8, "a.test"), 0, 1),
                response(query(7, "b.test"), 0, 2),
                q,
                new byte[3],
                response(q, 0, 3))));
    assertThat(ask("a.test", tcp).answers()).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClosedPortAndARejectionLeadToTheNextUpstreamButNxdomainDoesNot(boolean tcp)
      throws Exception {
    FakeResolver second = upstream((q, byTcp) -> List.of(response(q, Answer.REFUSED, 0)));
    FakeResolver third = upstream(ANSWERS);
    InetSocketAddress closed = new InetSocketAddress(second.address.getAddress(), FreePorts.one());
    start(List.of(closed, second.address, third.address));
    assertThat(ask("a.test", tcp).answers()).hasSize(1);
    third.behaviour = second.behaviour;
    assertThat(ask("b.test", tcp).code()).isEqualTo(Answer.REFUSED);
    third.behaviour = ANSWERS;
    second.behaviour = (q, byTcp) -> List.of(response(q, Answer.NAME_ERROR, 0));
    assertThat(ask("c.test", tcp).code()).isEqualTo(Answer.NAME_ERROR);
  }

  @Tag("integration")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSilentUpstreamIsAskedLastForSomeTime(boolean tcp) throws Exception {
    FakeResolver first = upstream(SILENT);
    start(first, upstream(ANSWERS));
    assertThat(ask("a.test", tcp).answers()).hasSize(1);
    assertThat(ask("b.test", tcp).answers()).hasSize(1);
    assertThat(first.queries).hasSize(1);
    first.behaviour = (q, byTcp) -> List.of(response(q, 0, 2));
    while (ask("c.test", tcp).answers().size() != 2) {
      Thread.sleep(100);
    }
  }

  @Test
  @Tag("integration")
  void aLostDatagramIsSentAgain() throws Exception {
    AtomicInteger received = new AtomicInteger();
    start(
        upstream((q, tcp) -> (received.incrementAndGet() < 3 ? SILENT : ANSWERS).respond(q, tcp)));
    assertThat(ask("a.test", false).answers()).hasSize(1);
  }

  @Test
  void equalQueriesShareAnExchangeAndKeepTheirIds() throws Exception {
    CountDownLatch go = new CountDownLatch(1);
    FakeResolver upstream =
        upstream((q, tcp) -> {
          go.await();
          return ANSWERS.respond(q, tcp);
        });
    start(upstream);
    try (DatagramSocket socket = new DatagramSocket()) {
      for (int id = 0; id < 100; id++) {
        byte[] query = query(id, "a.test");
        socket.send(new DatagramPacket(query, query.length, address));
      }
      CopyRig.await(() -> metrics().contains("kvorum_agent_dns_forwarded_total 100\n"));
      go.countDown();
      List<Integer> ids = new ArrayList<>();
      while (ids.size() < 100) {
        DnsMessage response = DnsMessage.parse(receive(socket));
        assertThat(response.answers()).hasSize(1);
        ids.add(response.id());
      }
      assertThat(ids).doesNotHaveDuplicates();
    }
    assertThat(upstream.queries).containsOnly(query(0, "a.test"));
  }

  @Test
  void aSlowQueryDoesNotHoldUpTheNextOneOfItsConnection() throws Exception {
    register("web/a", "10.0.0.1");
    start(upstream(SILENT));
    try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
      DnsMessage.send(socket, query(1, "a.test"));
      DnsMessage.send(socket, query(2, "web.s"));
      assertThat(DnsMessage.receive(socket).id()).isEqualTo(2);
    }
  }

  @Test
  @Tag("integration")
  void exchangesAreBoundedAndEndWithServfail() throws Exception {
    register("web/a", "10.0.0.1");
    FakeResolver upstream = upstream(SILENT);
    start(upstream);
    try (DatagramSocket socket = new DatagramSocket()) {
      for (int i = 0; i <= Forwarder.EXCHANGES_MAX; i++) {
        byte[] query = query(i, i + ".test");
        socket.send(new DatagramPacket(query, query.length, address));
        if (i % 32 == 0) {
          assertThat(ask("web.s", false).answers()).hasSize(1);
        }
      }
      DnsMessage refused = DnsMessage.parse(receive(socket));
      assertThat(refused.id()).isEqualTo(Forwarder.EXCHANGES_MAX);
      assertThat(refused.code()).isEqualTo(Answer.SERVER_FAILURE);
      assertThat(DnsMessage.parse(receive(socket)).code()).isEqualTo(Answer.SERVER_FAILURE);
    }
    CopyRig.await(() -> metrics().contains("{reason=\"no_response\"} 512\n"));
    upstream.behaviour = ANSWERS;
    assertThat(ask("a.test", false).answers()).hasSize(1);
  }

  @Tag("integration")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQueryThatComesBackWaitsForTheNextUpstream(boolean tcp) throws Exception {
    FakeResolver looping = upstream((q, byTcp) -> List.of(exchange(q, byTcp)));
    start(looping, upstream(ANSWERS));
    assertThat(ask("a.test", tcp).answers()).hasSize(1);
    assertThat(looping.queries).hasSize(1);
  }

  @Test
  void aLoopThatChangesTheQueryEnds() throws Exception {
    AtomicInteger rounds = new AtomicInteger();
    FakeResolver.Behaviour rewrites =
        (q, tcp) -> {
          byte[] changed =
              DnsMessage.query(7, 0, "a.test", Resource.A, 1, 512 + rounds.incrementAndGet(), 0);
          return List.of(exchange(changed, tcp));
        };
    start(upstream(rewrites), upstream(rewrites));
    assertThat(ask("a.test", false).code()).isEqualTo(Answer.SERVER_FAILURE);
    assertThat(rounds.get()).isLessThanOrEqualTo(2 * Forwarder.SAME_QUESTION_MAX);
    assertThat(metrics()).contains("kvorum_agent_dns_forward_failures_total{reason=\"loop\"}");
  }

  @Test
  void aRegisteredHostIsResolvedUpstreamOverTcpIfNecessary() throws Exception {
    register("db/a", "db.test");
    start(upstream((q, tcp) -> List.of(response(q, tcp ? 0 : Message.TRUNCATED, tcp ? 50 : 0))));
    List<Entry> answers = ask("db.s", true).answers();
    assertThat(answers.getFirst().data()).isEqualTo("db.test.");
    assertThat(answers.subList(1, answers.size()))
        .hasSize(50)
        .allMatch(entry -> entry.owner().equals("db.test.") && entry.ttl() == 1);
  }

  @Test
  void aRegisteredHostThatIsUnknownUpstreamIsResolvedByTheSystem() throws Exception {
    register("db/a", "short");
    start(upstream((q, tcp) -> List.of(response(q, Answer.NAME_ERROR, 0))));
    assertThat(ask("db.s", false).answers())
        .extracting(Entry::data)
        .containsExactly("short.", "0a080001");
  }

  @Test
  @Tag("integration")
  void aRegisteredHostThatMovesIsResolvedAgain() throws Exception {
    register("db/a", "db.test");
    FakeResolver upstream = upstream(SILENT);
    start(upstream);
    assertThat(ask("db.s", false).code()).isEqualTo(Answer.SERVER_FAILURE);
    for (int last : new int[] {0x11, 0x22}) {
      upstream.behaviour =
          (q, tcp) ->
              List.of(ByteBuffer.wrap(response(q, 0, 1)).put(q.length + 15, (byte) last).array());
      String wanted = "0a0700" + Integer.toHexString(last);
      while (ask("db.s", false).answers().stream()
          .noneMatch(entry -> entry.data().equals(wanted))) {
        Thread.sleep(50);
      }
    }
  }
}
