package io.kvorum.server.runtime;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FaultyFileSystem;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.runtime.directory.StartException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A member in this process that keeps its URLs across starts, on a {@link FaultyFileSystem}. */
public final class RestartableMember implements AutoCloseable {
  static final FaultyFileSystem.Hook NO_FAULT = (_, _) -> {};

  public final Path root;
  public volatile FaultyFileSystem.Hook hook = NO_FAULT;
  public volatile Server server;

  private final String clientUrl = LoneMember.freeUrl();
  private final String peerUrl = LoneMember.freeUrl();
  private final List<RestartableMember> cluster;
  private volatile ManagedChannel channel;

  private RestartableMember(Path root, List<RestartableMember> cluster) {
    this.root = root;
    this.cluster = cluster;
  }

  public static List<RestartableMember> cluster(Path directory, int size) {
    List<RestartableMember> members = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      members.add(new RestartableMember(directory.resolve("m" + i), members));
    }
    return members;
  }

  public Path store() {
    return root.resolve("member/store");
  }

  /** Returns the files directly in a directory whose names match. */
  public static List<Path> files(Path directory, String pattern) throws IOException {
    return CheckedFiles.list(directory).stream()
        .filter(file -> Files.isRegularFile(file) && file.getFileName().toString().matches(pattern))
        .toList();
  }

  public void deleteFromStore(String pattern) throws IOException {
    for (Path file : files(store(), pattern)) {
      Files.delete(file);
    }
  }

  public void start(String... more) throws IOException, StartException {
    String members =
        cluster.stream()
            .map(one -> one.root.getFileName() + "=" + one.peerUrl)
            .collect(Collectors.joining(","));
    // The tests found clusters without one member, and second clusters beside it.
    String[] flags =
        Stream.concat(
                Stream.of(
                    "--election-timeout=1000",
                    "--heartbeat-interval=10",
                    "--initial-cluster-wait-for-all=false"),
                Stream.of(more))
            .toArray(String[]::new);
    ServerConfig given =
        MemberFlags.config(root.getFileName().toString(), root, clientUrl, peerUrl, members, flags);
    FaultyFileSystem files = new FaultyFileSystem((call, file) -> hook.before(call, file));
    server = Server.start(onFiles(given, files));
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", URI.create(clientUrl).getPort())
            .usePlaintext()
            .build();
  }

  public static ServerConfig onFiles(ServerConfig given, FaultyFileSystem files) {
    return new ServerConfig(
        given.name(),
        files.wrap(given.dataDir()),
        given.walDir() == null ? null : files.wrap(given.walDir()),
        given.listen(),
        given.cluster(),
        given.limits(),
        given.grpc(),
        given.http(),
        given.security(),
        given.maintenance(),
        given.auth(),
        given.featureGates(),
        given.log(),
        given.audit(),
        given.tracing(),
        given.options());
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  public void put(String key, String value) throws InterruptedException {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    Await.accepted(60, () -> kv().put(request));
  }

  /** Reads all keys from this member's own files. It waits for repairs, unless the member fails. */
  public Map<String, String> content() throws InterruptedException {
    Await.until(
        "the member serves or fails", () -> server.serving().isDone() || server.failure().isDone());
    ByteString all = ByteString.copyFrom(new byte[1]);
    RangeRequest request =
        RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setSerializable(true).build();
    Map<String, String> content = new HashMap<>();
    Await.accepted(
        60,
        () -> {
          if (!server.failure().isDone()) {
            kv().range(request)
                .getKvsList()
                .forEach(pair ->
                    content.put(pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8()));
          }
        });
    return content;
  }

  /** Stops as a crash does just before a checkpoint's manifest is written. */
  public void crash() {
    hook =
        (_, file) -> {
          if (file.endsWith("MANIFEST.tmp")) {
            throw new IOException("the test prevents this checkpoint");
          }
        };
    close();
    hook = NO_FAULT;
  }

  @Override
  public void close() {
    if (server != null) {
      channel.shutdownNow();
      server.close();
      server = null;
    }
  }
}
