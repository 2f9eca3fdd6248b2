package io.kvorum.server.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.Cluster;
import io.kvorum.client.Credentials;
import io.kvorum.client.Tls;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.etcdserverpb.SnapshotResponse;
import io.kvorum.server.standby.RemoteCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotDownloadTest {
  @TempDir Path downloads;

  @Test
  void aDownloadHasNoFileThatAKillCouldLeave() throws IOException {
    CompletableFuture<List<String>> files = new CompletableFuture<>();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new MaintenanceGrpc.MaintenanceImplBase() {
                  @Override
                  public void snapshot(
                      SnapshotRequest request, StreamObserver<SnapshotResponse> parts) {
                    files.complete(List.of(downloads.toFile().list()));
                    parts.onCompleted();
                  }
                })
            .build()
            .start();
    Cluster cluster =
        Cluster.of(List.of("127.0.0.1:" + server.getPort()), Tls.DEFAULT, new Credentials.Nobody());
    try (RemoteCluster source = RemoteCluster.of(cluster, 0)) {
      assertThatThrownBy(() -> source.snapshot(downloads, 0)).hasMessageContaining("truncated");
      assertThat(files).isCompletedWithValue(List.of());
    } finally {
      server.shutdownNow();
    }
  }
}
