package io.kvorum.server.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.GrpcPort;
import io.kvorum.server.front.PortTls;
import io.kvorum.server.logging.LogCapture;
import io.kvorum.server.tls.Authority;
import io.kvorum.server.tls.IncomingTls;
import io.kvorum.server.tls.OutgoingTls;
import io.kvorum.server.tls.TlsFiles;
import io.kvorum.server.tls.TlsSettings;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reasons that a member is given for a failed connection. */
class HandshakeTimeoutsTest {
  private static final long SHORT_MILLIS = HandshakeTimeouts.TIMEOUT_MILLIS_MIN;

  /** Long enough that a busy machine does not turn a rejected handshake into a timeout. */
  private static final long LONG_MILLIS = 15_000;

  @TempDir Path temp;

  private final EventLoops loops = EventLoops.single("test");
  private TlsSettings settings;
  private IncomingTls incoming;

  @BeforeEach
  void files() throws Exception {
    Authority authority = new Authority("root");
    authority.issue("member", "127.0.0.1").write(temp.resolve("cert"), temp.resolve("key"));
    Authority.write(temp.resolve("ca"), Authority.pem(authority.certificate));
    settings =
        new TlsSettings(
            temp.resolve("cert").toString(),
            temp.resolve("key").toString(),
            "",
            "",
            temp.resolve("ca").toString(),
            "",
            true,
            List.of(),
            List.of(),
            true,
            false,
            1,
            List.of(),
            "TLS1.2",
            "");
    incoming = new IncomingTls(IncomingTls.Side.PEER, settings, TlsFiles.open(settings));
  }

  @AfterEach
  void close() {
    loops.close();
  }

  private GrpcPort port(PortTls tls) throws Exception {
    return GrpcPort.open(
        new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0),
        loops,
        List.of(),
        List.of(),
        null,
        tls,
        new GrpcPort.Bounds(1_000, 1_000, 10, 5_000, false, 0, 0, false));
  }

  private String failure(String scheme, int port, long patienceMillis) throws Exception {
    BlockingQueue<String> failures = new LinkedBlockingQueue<>();
    NettyPeerChannels channels =
        new NettyPeerChannels(
            loops.group(),
            loops.clientChannel(),
            new OutgoingTls(settings, TlsFiles.open(settings)));
    ManagedChannel channel =
        channels.open(
            PeerUrls.parse(scheme + "://127.0.0.1:" + port),
            failures::add,
            patienceMillis,
            _ -> {});
    try {
      channel.getState(true);
      return failures.poll(20, TimeUnit.SECONDS);
    } finally {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
  }

  @Test
  void silence_ends_each_step() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"))) {
      assertThat(failure("http", silent.getLocalPort(), SHORT_MILLIS))
          .startsWith(
              "the connection was accepted, but the HTTP/2 handshake did not complete in time");
      assertThat(failure("https", silent.getLocalPort(), SHORT_MILLIS))
          .startsWith(
              "the connection was accepted, but the TLS handshake did not complete in time");
    }
  }

  @Test
  void http_where_https_is_wanted_and_the_other_way_round_are_said_on_both_sides()
      throws Exception {
    try (GrpcPort secure = port(PortTls.only(incoming));
        LogCapture log = new LogCapture(IncomingTls.class)) {
      assertThat(failure("http", secure.address().getPort(), LONG_MILLIS))
          .contains("it may require https://");
      assertThat(log.awaitOne("rejected connection on peer endpoint"))
          .endsWith(
              "error=tls: first record does not look like a TLS handshake; this port requires"
                  + " https://");
    }
    try (GrpcPort plain = port(PortTls.NONE);
        LogCapture log = new LogCapture(IncomingTls.class)) {
      assertThat(failure("https", plain.address().getPort(), LONG_MILLIS))
          .contains("the other side closed the connection");
      assertThat(log.awaitOne("rejected connection on endpoint without TLS"))
          .contains("listens without TLS; connect to it with http://");
    }
  }
}
