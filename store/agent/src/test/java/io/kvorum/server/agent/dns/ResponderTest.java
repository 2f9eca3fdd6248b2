package io.kvorum.server.agent.dns;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.ServiceEntry;
import io.kvorum.server.agent.dns.DnsMessage.Entry;
import io.kvorum.server.base.Fuzz;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests DNS queries from the bytes of a datagram to the response, without a socket. */
class ResponderTest {
  private static final String DOMAIN = ".services.kvorum.local";
  private static final int IN = 1;
  private static final Map<String, List<String>> HOSTS =
      Map.of(
          "one.test", List.of("10.1.0.1", "10.1.0.2", "fd00::1"), "two.test", List.of("10.2.0.1"));

  private ServiceMap table;
  private Responder responder;

  @BeforeEach
  void start() {
    start(1);
  }

  private void start(long salt) {
    table = new ServiceMap("services/", salt);
    table.reached(7);
    Zone zone = new Zone("services.kvorum.local.", table);
    responder =
        new Responder(zone, Optional.empty(), ResponderTest::lookUp, new DnsMeter(), new Random(1));
  }

  private static CompletableFuture<List<InetAddress>> lookUp(String host, int type) {
    if (host.equals("broken.test")) {
      return CompletableFuture.failedFuture(new IOException("no response"));
    }
    return CompletableFuture.completedFuture(
        HOSTS.getOrDefault(host, List.of()).stream()
            .map(InetAddress::ofLiteral)
            .filter(address -> Resource.typeOf(address) == type)
            .toList());
  }

  private void put(String place, String address) {
    put(place, address, Map.of());
  }

  private void put(String place, String address, Map<String, String> metadata) {
    table.put(
        copyFromUtf8("services/" + place),
        copyFromUtf8(new ServiceEntry(address, metadata).toJson()));
  }

  private void putPods(int count) {
    for (int i = 0; i < count; i++) {
      put("web/web-5d8f7c9b6d-" + (10_000 + i), "10.0." + i / 250 + "." + i % 250 + ":80");
    }
  }

  private byte[] respond(byte[] query) {
    return responder.respond(ByteString.copyFrom(query), false).orElseThrow().join().toByteArray();
  }

  private DnsMessage ask(String name, int type, int ednsBytes) {
    return DnsMessage.parse(respond(DnsMessage.query(1, 0, name + DOMAIN, type, IN, ednsBytes, 0)));
  }

  private static Set<String> records(List<Entry> entries) {
    return entries.stream()
        .filter(entry -> entry.type() != Resource.OPT)
        .map(entry -> entry.owner().replace(DOMAIN + ".", "") + " " + entry.data())
        .collect(Collectors.toSet());
  }

  @Test
  void everyQueryThatCanBeReadGetsAWellFormedResponse() throws Exception {
    put("web/a", "10.0.0.1:80", Map.of("zone", "a", "port.grpc", "81"));
    put("db/a", "one.test:80");
    put("mixed/a", "[fd00::2]:80");
    put("mixed/b", "broken.test:80");
    putPods(40);
    List<byte[]> samples =
        List.of(
            DnsMessage.query(1, 0, "mixed" + DOMAIN, Resource.AAAA, IN, 0, 0),
            DnsMessage.query(1, 0, "web" + DOMAIN, Resource.A, IN, 512, 0),
            DnsMessage.query(1, 0, DOMAIN.substring(1), Resource.SOA, IN, 0, 0),
            DnsMessage.query(1, 0, "db" + DOMAIN, Resource.A, IN, 0, 0),
            DnsMessage.query(2, 0, "_web._tcp" + DOMAIN, Resource.SRV, IN, 1_232, 0),
            DnsMessage.query(2, 0, "_grpc._tcp.a.by-zone.web" + DOMAIN, Resource.SRV, IN, 0, 0),
            DnsMessage.query(3, 0, "a.web" + DOMAIN, Resource.ANY, IN, 65_535, 1));
    int refused =
        Fuzz.of(5_000, samples)
            .refusedWith(IOException.class)
            .run(input -> {
              // The last bit of the id selects the transport.
              boolean tcp = input.length > 1 && input[1] % 2 == 0;
              ByteString response =
                  responder
                      .respond(ByteString.copyFrom(input), tcp)
                      .orElseThrow(IOException::new)
                      .join();
              assertThat(DnsMessage.parse(response.toByteArray()).questions())
                  .hasSizeLessThanOrEqualTo(1);
            });
    assertThat(refused).isPositive();
  }

  @Test
  void aSecondOptRecordIsAFormatError() {
    byte[] one = DnsMessage.query(1, 0, "web" + DOMAIN, Resource.A, IN, 1_232, 0);
    byte[] two = Arrays.copyOf(one, one.length + 11);
    System.arraycopy(one, one.length - 11, two, one.length, 11);
    two[11] = 2;
    assertThat(DnsMessage.parse(respond(one)).code()).isEqualTo(Answer.NAME_ERROR);
    assertThat(DnsMessage.parse(respond(two)).code()).isEqualTo(Answer.FORMAT_ERROR);
    assertThat(DnsMessage.parse(respond(two)).additional()).hasSize(1);
  }

  /** A slash stands for a dot inside a label. */
  @ParameterizedTest
  @ValueSource(strings = {"\200\201", "a/web", "user/rpc", "\0", "A B", "*", "\\", "@", "\300\f"})
  void anOddNameIsEchoedByteForByteAndDoesNotExist(String label) {
    put("web/a", "10.0.0.1:80");
    put("user.rpc/a", "10.0.0.1:80");
    byte[] query = DnsMessage.query(1, 0, label + DOMAIN, Resource.A, IN, 0, 0);
    for (int i = 0; i < label.length(); i++) {
      query[13 + i] = query[13 + i] == '/' ? (byte) '.' : query[13 + i];
    }
    byte[] response = respond(query);
    assertThat(Arrays.copyOfRange(response, 12, query.length))
        .isEqualTo(Arrays.copyOfRange(query, 12, query.length));
    assertThat(DnsMessage.parse(response).code()).isEqualTo(Answer.NAME_ERROR);
    assertThat(DnsMessage.parse(response).authority().getFirst().owner())
        .isEqualTo("services.kvorum.local.");
  }

  @Test
  void aLabelThatContainsTheDomainIsNotInTheZone() {
    put("web/a", "10.0.0.1:80");
    byte[] query = DnsMessage.query(1, 0, "web.services/kvorum.local", Resource.A, IN, 0, 0);
    query[12 + "-web-services".length()] = '.';
    assertThat(DnsMessage.parse(respond(query)).code()).isEqualTo(Answer.REFUSED);
  }

  @Test
  void aHundredPodsFitIntoTheDatagramOfHaproxy() {
    putPods(100);
    DnsMessage response = ask("_web._tcp", Resource.SRV, 8_192);
    assertThat(response.truncated()).isFalse();
    assertThat(response.answers()).hasSize(100);
    assertThat(records(response.additional())).hasSizeGreaterThan(90);
  }

  @ParameterizedTest
  @CsvSource({"1,0", "33,0", "33,1232", "33,8192", "33,30000", "33,40000", "33,65535"})
  void aResponseThatLacksRecordsAlwaysLacksTheSameOnes(int type, int ednsBytes) {
    putPods(500);
    DnsMessage first = ask("web", type, ednsBytes);
    for (int i = 0; i < 10; i++) {
      DnsMessage again = ask("web", type, ednsBytes);
      assertThat(again.bytes()).isLessThanOrEqualTo(Math.max(512, ednsBytes));
      assertThat(again.truncated()).isEqualTo(again.answers().size() < 500);
      assertThat(records(again.answers())).isEqualTo(records(first.answers()));
      assertThat(records(again.additional())).isEqualTo(records(first.additional()));
    }
  }

  @Test
  void aResponseOverTcpThatLacksRecordsIsNotMarkedAsTruncated() {
    putPods(5_000);
    byte[] query = DnsMessage.query(1, 0, "web" + DOMAIN, Resource.A, IN, 0, 0);
    DnsMessage response =
        DnsMessage.parse(
            responder.respond(ByteString.copyFrom(query), true).orElseThrow().join().toByteArray());
    assertThat(response.answers()).hasSizeBetween(4_000, 4_100);
    assertThat(response.truncated()).isFalse();
  }

  @Test
  void aChangeOfOneInstanceReplacesAtMostOneRecordOfATruncatedResponse() {
    putPods(200);
    for (int i = 0; i < 200; i++) {
      Set<String> before = records(ask("web", Resource.A, 0).answers());
      if (i % 2 == 0) {
        table.delete("services/web/web-5d8f7c9b6d-" + (10_000 + i));
      } else {
        put("web/new-" + i, "10.9.0." + i + ":80");
      }
      before.removeAll(records(ask("web", Resource.A, 0).answers()));
      assertThat(before).hasSizeLessThanOrEqualTo(1);
    }
  }

  @Test
  void theTruncatedResponsesOfManyAgentsCoverAllInstances() {
    Set<String> served = new HashSet<>();
    for (int agent = 0; agent < 40; agent++) {
      start(new Random(agent).nextLong());
      putPods(100);
      served.addAll(records(ask("web", Resource.A, 0).answers()));
    }
    assertThat(served).hasSize(100);
  }

  @Test
  void aTruncatedResponseKeepsThePreferredPriority() {
    for (int i = 0; i < 100; i++) {
      put("web/" + i, "10.0.0." + i + ":80", Map.of("priority", i < 3 ? "0" : "1"));
    }
    assertThat(ask("web", Resource.SRV, 0).answers())
        .filteredOn(entry -> entry.data().startsWith("0 "))
        .hasSize(3);
  }

  @Test
  void eachInstanceComesFirstAtSomeTime() {
    putPods(5);
    assertThat(
            IntStream.range(0, 200)
                .mapToObj(i -> ask("web", Resource.A, 0).answers().getFirst())
                .distinct())
        .hasSize(5);
  }

  @Test
  void oneHostNameIsACnameThatIsFollowedByItsAddresses() {
    put("db/a", "one.test:5432");
    put("db/b", "one.test:5433");
    for (String name : List.of("db", "a.db", "all-of.db")) {
      for (int i = 0; i < 10; i++) {
        List<Entry> answers = ask(name, Resource.A, 0).answers();
        assertThat(answers.getFirst().type()).isEqualTo(Resource.CNAME);
        assertThat(records(answers))
            .containsOnly(name + " one.test.", "one.test. 0a010001", "one.test. 0a010002");
      }
      assertThat(ask(name, Resource.AAAA, 0).answers())
          .extracting(Entry::type)
          .containsExactly(Resource.CNAME, Resource.AAAA);
    }
    assertThat(records(ask("db", Resource.SRV, 0).answers()))
        .containsOnly("db 0 1 5432 one.test.", "db 0 1 5433 one.test.");
  }

  @Test
  void severalHostNamesAndAddressesHaveNoCname() {
    put("db/a", "one.test:5432");
    put("db/b", "two.test:5432");
    assertThat(records(ask("db", Resource.A, 0).answers()))
        .containsOnly("db 0a010001", "db 0a010002", "db 0a020001");
    put("db/a", "10.2.0.1:5432");
    put("db/c", "10.3.0.1:5432");
    put("db/d", "broken.test:5432");
    assertThat(ask("db", Resource.A, 0).answers()).hasSize(2);
    assertThat(records(ask("db", Resource.A, 0).answers()))
        .containsOnly("db 0a020001", "db 0a030001");
    assertThat(ask("db", Resource.CNAME, 0).answers()).isEmpty();
  }

  @Test
  void aFailedLookupIsNotTheSameAsAHostWithoutAddresses() {
    put("db/a", "unknown.test:5432");
    assertThat(ask("db", Resource.A, 0).code()).isEqualTo(Answer.NO_ERROR);
    assertThat(records(ask("db", Resource.A, 0).answers())).containsOnly("db unknown.test.");
    put("db/a", "broken.test:5432");
    assertThat(ask("db", Resource.A, 0).code()).isEqualTo(Answer.SERVER_FAILURE);
  }

  @Test
  void aHostNameInTheZoneIsFollowedEvenInACycle() {
    put("front/a", "back" + DOMAIN + ":80");
    put("back/a", "10.0.0.1:80");
    put("back/b", "front" + DOMAIN + ":80");
    put("back/c", "two.test:80");
    assertThat(records(ask("front", Resource.A, 0).answers()))
        .containsOnly("front back" + DOMAIN + ".", "back 0a000001", "back 0a020001");
  }
}
