package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ConnectionLimitTest {
  private final List<EmbeddedChannel> connections = new ArrayList<>();

  private static Arguments share(
      String name, Function<DescriptorBudget, ConnectionLimit> ports, int connectionsMax) {
    return Arguments.of(
        Named.of(name, ports.apply(new DescriptorBudget(1_024, 0))), connectionsMax);
  }

  static Stream<Arguments> sharesOf1024Files() {
    return Stream.of(
        share("clients", DescriptorBudget::clientPorts, 816),
        share("peers", DescriptorBudget::peerPorts, 64),
        share("metrics", DescriptorBudget::metricsPorts, 16));
  }

  /** Returns whether the port would take a further connection. */
  private boolean accept(EmbeddedChannel port) {
    connections.add(new EmbeddedChannel());
    port.writeInbound(connections.getLast());
    return port.config().isAutoRead();
  }

  @ParameterizedTest
  @MethodSource("sharesOf1024Files")
  void portsAcceptOnlyWhileTheyAreBelowTheirShare(ConnectionLimit limit, int connectionsMax) {
    EmbeddedChannel port = new EmbeddedChannel(limit.handler());
    EmbeddedChannel secondPort = new EmbeddedChannel(limit.handler());
    for (int open = 1; open < connectionsMax; open++) {
      assertThat(accept(port)).isTrue();
    }
    assertThat(accept(port)).isFalse();
    assertThat(accept(secondPort)).isFalse();

    connections.removeLast().close();
    assertThat(port.config().isAutoRead()).isFalse();

    connections.removeLast().close();
    assertThat(port.config().isAutoRead()).isTrue();
    assertThat(secondPort.config().isAutoRead()).isTrue();
  }
}
