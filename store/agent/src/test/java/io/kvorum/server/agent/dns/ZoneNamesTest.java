package io.kvorum.server.agent.dns;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ServiceEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the names of the zone select. */
class ZoneNamesTest {
  private final ServiceMap table = new ServiceMap("", 1);
  private final Zone zone = new Zone("s.", table);

  private void put(String key, String address, Map<String, String> metadata) {
    table.put(copyFromUtf8(key), copyFromUtf8(new ServiceEntry(address, metadata).toJson()));
    table.reached(1);
  }

  private Answer ask(String name, int type) {
    return zone.answer(DnsNames.labels(name + ".s"), type).answer();
  }

  /** Returns the last bytes of the addresses, or the ports with their targets. */
  private String found(String name, int type) {
    Answer answer = ask(name, type);
    if (answer.answers().isEmpty()) {
      return answer.code() == Answer.NAME_ERROR ? "NXDOMAIN" : "NODATA";
    }
    return answer.answers().stream()
        .map(record ->
            record.data().byteAt(record.data().size() - 1)
                + (record.target().isEmpty() ? "" : "@" + record.target()))
        .sorted()
        .collect(Collectors.joining(" "));
  }

  private void putExamples() {
    put("web/a", "10.0.0.1:80", Map.of("zone", "EU-1", "version", "1.2", "port.grpc", "90"));
    put("web/b", "10.0.0.2:80", Map.of("zone", "eu-1", "version", "1.2.3", "port.grpc", "none"));
    put("web/c", "10.0.0.3", Map.of("zone", "us", "version", "1.2", "port.grpc", "91"));
    put("user.rpc/i", "10.0.0.4:80", Map.of("zone", "us", "port.admin", "92"));
    put("user.rpc/by-zone", "10.0.0.5:80", Map.of());
    put("a.web/i", "10.0.0.6:80", Map.of());
    put("_x/i", "10.0.0.7:80", Map.of());
    put("-x_/i", "10.0.0.8:80", Map.of());
    put("by-zone/all-of", "10.0.0.9:80", Map.of());
    put("by-zone/_tcp", "10.0.0.10:80", Map.of());
  }

  @ParameterizedTest
  @CsvSource({
    "web, 1 2 3",
    "eu-1.by-zone.web, 1 2",
    "1.2.by-version.web, 1 3",
    "1.2.3.by-version.web, 2",
    "1.2.by-version.eu-1.by-zone.web, 1",
    "eu-1.by-zone.1.2.by-version.web, 1",
    "us.by-zone.1.2.3.by-version.web, NXDOMAIN",
    "1.by-version.web, NXDOMAIN",
    "2.3.by-version.web, NODATA",
    "by-zone.web, NODATA",
    "by-version.user.rpc, NXDOMAIN",
    "User.RPC, 4 5",
    "rpc, NODATA",
    "user, NXDOMAIN",
    "i.user.rpc, 4",
    "us.by-zone.user.rpc, 4",
    "by-zone.user.rpc, NODATA",
    "a.web, 1",
    "all-of.a.web, 6",
    "i.a.web, 6",
    "_x, 7",
    "-x_, 8",
    "by-zone, 10 9",
    "all-of.by-zone, 9",
    "_tcp.by-zone, 10",
    "_tcp.web, NODATA",
    "_tcp._x, NXDOMAIN",
    "_grpc._tcp.web, NODATA",
  })
  void aNameSelectsTheseAddresses(String name, String expected) {
    putExamples();
    assertThat(found(name, Resource.A)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "_web._tcp, 80@a.web.s. 80@b.web.s.",
    "_grpc._tcp.web, 90@a.web.s. 91@c.web.s.",
    "_grpc._tcp.us.by-zone.web, 91@c.web.s.",
    "_admin._tcp.web, NXDOMAIN",
    "_admin._tcp.user.rpc, 92@i.user.rpc.s.",
    "_user.rpc._tcp, 80@i.user.rpc.s. 80@ip-0a000005.user.rpc.s.",
    "_a.web._tcp, 80@i.a.web.s.",
    "rpc._tcp, NODATA",
    "1.2.3.by-version.web, 80@b.web.s.",
    "_1.2.3.by-version.web._tcp, 80@b.web.s.",
    "__x._tcp, 80@i._x.s.",
    "_._tcp, NXDOMAIN",
    "_grpc._tcp, NXDOMAIN",
  })
  void aNameSelectsThesePorts(String name, String expected) {
    putExamples();
    assertThat(found(name, Resource.SRV)).isEqualTo(expected);
  }

  @Test
  void aTargetThatWouldBeTooLongUsesTheAddress() {
    String service = ("x".repeat(55) + ".").repeat(3) + "y".repeat(55);
    put(service + "/" + "i".repeat(60), "10.0.0.1:80", Map.of());
    put(service + "/" + "j".repeat(60), "[fd00::1]:80", Map.of());
    assertThat(found(service, Resource.SRV)).isEqualTo("80@ip-0a000001." + service + ".s.");
  }

  /** All names are made of the same few labels, so that the forms collide as often as they can. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void everyTargetResolvesAndNoNameExistsBelowAMissingOne(long seed) {
    Random random = new Random(seed);
    List<String> words = List.of("a", "b", "_a", "_b", "_tcp", "by-zone", "by-version", "all-of");
    for (int i = 0; i < 25; i++) {
      put(
          name(random, words.subList(0, 3 + i % 6), 3) + "/" + name(random, words, 1),
          "10.0.0." + i + ":80",
          Map.of(
              i % 3 == 0 ? "zone" : i % 3 == 1 ? "version" : "other",
              name(random, words.subList(0, 3), 2),
              i % 2 == 0 ? "port.a" : "more",
              "81"));
    }
    List<String> names = new ArrayList<>(words);
    int targets = 0;
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      Answer answer = ask(name, Resource.SRV);
      if (answer.code() == Answer.NO_ERROR && name.contains(".")) {
        assertThat(ask(name.substring(name.indexOf('.') + 1), Resource.A).code())
            .as("the parent of %s, seed %d", name, seed)
            .isEqualTo(Answer.NO_ERROR);
      }
      for (Resource address : answer.additional()) {
        targets++;
        assertThat(zone.answer(DnsNames.labels(address.owner()), Resource.A).answer().answers())
            .as("the target %s, seed %d", address.owner(), seed)
            .extracting(Resource::data)
            .contains(address.data());
      }
      if (DnsNames.labels(name).size() < 5) {
        words.forEach(word -> names.add(word + "." + name));
      }
    }
    assertThat(targets).isPositive();
  }

  private static String name(Random random, List<String> words, int labelsMax) {
    return random
        .ints(1 + random.nextInt(labelsMax), 0, words.size())
        .mapToObj(words::get)
        .collect(Collectors.joining("."));
  }
}
