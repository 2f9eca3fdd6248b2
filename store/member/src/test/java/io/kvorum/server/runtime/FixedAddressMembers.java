package io.kvorum.server.runtime;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import java.net.URI;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Starts members one after another with the same name and URLs, and therefore the same cluster id.
 */
public final class FixedAddressMembers {
  public final String clientUrl = LoneMember.freeUrl();
  private final String peerUrl = LoneMember.freeUrl();

  /** A running member and a channel to it. */
  public record Running(Server server, ManagedChannel channel) implements AutoCloseable {
    public String historyId() {
      return AdminGrpc.newBlockingStub(channel)
          .describe(DescribeRequest.getDefaultInstance())
          .getHistoryId();
    }

    @Override
    public void close() {
      channel.shutdownNow();
      server.close();
    }
  }

  public Running start(Path directory, String... more) throws Exception {
    String[] flags =
        Stream.concat(
                Stream.of("--election-timeout=500", "--heartbeat-interval=50"), Stream.of(more))
            .toArray(String[]::new);
    Server server =
        Server.start(
            MemberFlags.config("m0", directory, clientUrl, peerUrl, "m0=" + peerUrl, flags));
    server.serving().get(30, TimeUnit.SECONDS);
    int port = URI.create(clientUrl).getPort();
    return new Running(
        server, NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build());
  }

  /** Returns the arguments of a restore that makes such a member. */
  public String[] restore(Path directory, String... more) {
    return Stream.concat(
            Stream.of(
                "restore",
                "--data-dir=" + directory,
                "--name=m0",
                "--initial-cluster=m0=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl),
            Stream.of(more))
        .toArray(String[]::new);
  }
}
