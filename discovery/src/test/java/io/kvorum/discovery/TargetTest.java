package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TargetTest {
  private static final List<ServiceInstance> INSTANCES =
      List.of(
          new ServiceInstance(
              "s/a", "h:1", Map.of("zone", "eu", "version", "1.2+b", "port.grpc", "11")),
          new ServiceInstance(
              "s/b", "[::1]:2", Map.of("zone", "us", "tier", "a&b=c", "port.grpc", "12")),
          new ServiceInstance(
              "s/c", "h:3", Map.of("version", "1.2", "port", "grpc", "port.grpc", "65536")));

  @ParameterizedTest
  @CsvSource({
    "kvorum:///services/s, services/s",
    "kvorum:/services/s/, services/s",
    "kvorum://h:1/services/s//, services/s",
    "kvorum:////services/s, /services/s",
    "kvorum:///%2Fservices/s?zone=a, /services/s",
    "kvorum://h:1//services/s, /services/s",
    "kvorum:///a%3Fb, a?b",
  })
  void thePathIsThePrefixWithoutOneSlash(String target, String service) {
    assertThat(Target.parse(URI.create(target)).service()).isEqualTo(service);
  }

  @ParameterizedTest
  @CsvSource({
    "'', h:1 [::1]:2 h:3",
    "unknown=1&&other, h:1 [::1]:2 h:3",
    "zone=eu, h:1",
    "zone=EU, ''",
    "version=1.2, h:3",
    "version=1.2+b, h:1",
    "version=1.2%2Bb&zone=us, ''",
    "metadata.tier=a%26b=c, [::1]:2",
    "metadata.port=grpc, h:3",
    "port=grpc, h:11 [::1]:12",
    "port=grpc&zone=us, [::1]:12",
  })
  void theQuerySelectsInstancesAndTheirPort(String query, String addresses) {
    InstanceSelector selector = Target.parse(URI.create("kvorum:///s?" + query)).selector();
    assertThat(
            selector.select(INSTANCES).stream()
                .map(ServiceInstance::address)
                .collect(Collectors.joining(" ")))
        .isEqualTo(addresses);
  }

  @ParameterizedTest
  @CsvSource({
    "kvorum:////, must name a service",
    "kvorum:s, must name a service",
    "kvorum:///s?zone=, zone is empty",
    "kvorum:///s?port, port is empty",
    "kvorum:///s?zone=a&zone=b, zone is given twice",
  })
  void anInvalidTargetIsRefusedWithItsReason(String target, String reason) {
    assertThatThrownBy(() -> Target.parse(URI.create(target)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll(target, reason);
  }

  @Test
  void anInstanceListsOnlyItsValidNamedPorts() {
    assertThat(INSTANCES.get(0).ports()).containsExactly(Map.entry("grpc", 11));
    assertThat(INSTANCES.get(2).ports()).isEmpty();
  }
}
