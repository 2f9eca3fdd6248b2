package io.kvorum.server.process.training;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.runtime.TrainingLoad;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;

/**
 * Makes the ahead-of-time cache of a laid out distribution, as a step of the build: starts a cluster of two whose first member records, puts load on it as follower and as
 * leader, and stops it; its JVM then writes {@code lib/kvorum.aot}. Classes come loaded and linked out of the cache, and the recorded profiles of the load let the compiler
 * begin with what matters. Two members, because one alone never uses what carries messages between members. Compiled code stays out of it: that is for the processor of
 * the machine that records, and another one of the same architecture may lack some of its instructions.
 *
 * <p>Arguments: the directory with {@code bin} and {@code lib}, and the log file of a failed training. The cache is only an optimization, so a failure is a warning unless
 * the property {@code kvorum.aot.required} is true.
 */
public final class TrainingRun {
  private static final long EXIT_SECONDS = 600;
  private static final int MEMBERS = 2;
  private static final int HANDSHAKES = 50;
  private static final long CALL_SECONDS = 10;
  private static final long HANDSHAKE_SECONDS = 60;

  /** The JVM's own values in place of those of jvm.options, with which so short a run would leave few profiles. */
  private static final String EARLY_PROFILES = "-XX:Tier2InvokeNotifyFreqLog=11 -XX:Tier2BackedgeNotifyFreqLog=14 -XX:Tier3DelayOn=5 -XX:Tier3DelayOff=2";

  private final Path dist;
  private final Path data;
  private final List<Integer> ports = new ArrayList<>();

  private TrainingRun(Path dist, Path data) throws IOException {
    this.dist = dist;
    this.data = data;
    List<ServerSocket> reserved = new ArrayList<>();
    for (int i = 0; i < 2 * MEMBERS + 1; i++) {
      reserved.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    }
    for (ServerSocket socket : reserved) {
      ports.add(socket.getLocalPort());
      socket.close();
    }
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    // Without a level Netty logs each frame, and the load is too slow to make anything hot.
    System.setProperty("logging.initial-configurator.min-level", "INFO");
    Path dist = Path.of(args[0]).toAbsolutePath();
    Path log = args.length > 1 ? Path.of(args[1]) : dist.resolveSibling("aot-training.log");
    System.exit(train(dist, log, Boolean.getBoolean("kvorum.aot.required"), System.err));
  }

  /** Returns the exit code. */
  static int train(Path dist, Path log, boolean required, PrintStream err) throws IOException, InterruptedException {
    Files.deleteIfExists(log);
    Path data = Files.createTempDirectory("kvorum-training");
    try {
      new TrainingRun(dist, data).run();
      return 0;
    } catch (IOException | RuntimeException failed) {
      // The JVM may have been killed while it wrote these.
      Files.deleteIfExists(dist.resolve("lib/kvorum.aot"));
      Files.deleteIfExists(dist.resolve("lib/kvorum.aot.config"));
      keepLogs(failed, data, log);
      err.println((required ? "ERROR" : "WARNING") + ": the training of the AOT cache failed (" + failed + "); see " + log);
      err.println((required ? "This build requires the cache." : "Kvorum works without the cache, but starts more slowly.") + " If the machine was busy, build again later.");
      return required ? 1 : 0;
    } finally {
      FileTrees.delete(data);
    }
  }

  private static void keepLogs(Exception failure, Path data, Path log) throws IOException {
    try (PrintStream out = new PrintStream(log.toFile(), StandardCharsets.UTF_8)) {
      failure.printStackTrace(out);
      for (int member = 0; member < MEMBERS; member++) {
        if (Files.exists(data.resolve(member + ".log"))) {
          out.println("The log of member m" + member + ":");
          Files.copy(data.resolve(member + ".log"), out);
        }
      }
    }
  }

  private void run() throws IOException, InterruptedException {
    Path cache = dist.resolve("lib").resolve("kvorum.aot");
    new TrainingCertificates(data).write();
    Process helper = start(1, "");
    try {
      Process recorded = start(0, EARLY_PROFILES + " -Dkvorum.exit.plain=true -XX:-AOTAdapterCaching -XX:AOTCacheOutput=" + cache.getFileName());
      try {
        try (TrainingLoad load = new TrainingLoad(ports.get(0)); TrainingLoad other = new TrainingLoad(ports.get(1))) {
          load.handLeadershipTo(other);
          load.asKubernetes();
          other.handLeadershipTo(load);
          other.asKubernetes();
          load.run(ports.get(0));
        }
        handshakes();
        recorded.destroy();
        if (!recorded.waitFor(EXIT_SECONDS, TimeUnit.SECONDS) || !Files.exists(cache)) {
          throw new IllegalStateException("no " + cache + " was written");
        }
      } finally {
        // A child JVM assembles the cache.
        recorded.descendants().forEach(ProcessHandle::destroyForcibly);
        recorded.destroyForcibly().waitFor();
      }
    } finally {
      helper.destroyForcibly().waitFor();
    }
  }

  private void handshakes() throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
      for (int i = 0; i < HANDSHAKES; i++) {
        try (Socket socket = context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), ports.get(2 * MEMBERS))) {
          socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(HANDSHAKE_SECONDS));
          socket.getOutputStream().write("GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
          socket.getInputStream().readAllBytes();
        }
        grpcOverTls(ports.get(2 * MEMBERS));
      }
    } catch (GeneralSecurityException e) {
      throw new IOException("no TLS", e);
    }
  }

  private static void grpcOverTls(int port) throws IOException {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .sslContext(GrpcSslContexts.forClient().sslProvider(SslProvider.JDK).trustManager(InsecureTrustManagerFactory.INSTANCE).build()).build();
    MaintenanceGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS).status(StatusRequest.getDefaultInstance());
    channel.shutdownNow();
  }

  private String peerUrl(int member) {
    return "https://127.0.0.1:" + ports.get(MEMBERS + member);
  }

  /** So that the classes of TLS are in the cache, those of connections between members with files and those of a port with a certificate that is made. */
  private List<String> tls(int member) {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--peer-cert-file=" + data.resolve(TrainingCertificates.CERT), "--peer-key-file=" + data.resolve(TrainingCertificates.KEY),
                "--peer-trusted-ca-file=" + data.resolve(TrainingCertificates.AUTHORITY)));
    if (member == 0) {
      flags.add("--auto-tls");
    }
    return flags;
  }

  private Process start(int member, String options) throws IOException {
    String client = "http://127.0.0.1:" + ports.get(member);
    String secure = member == 0 ? ",https://127.0.0.1:" + ports.get(2 * MEMBERS) : "";
    ProcessBuilder builder =
        new ProcessBuilder(
                dist.resolve("bin").resolve("kvorum").toString(),
                "--name=m" + member,
                "--data-dir=" + data.resolve("m" + member),
                "--listen-client-urls=" + client + secure,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peerUrl(member),
                "--initial-advertise-peer-urls=" + peerUrl(member),
                "--initial-cluster=m0=" + peerUrl(0) + ",m1=" + peerUrl(1))
            .directory(dist.resolve("lib").toFile())
            .redirectErrorStream(true)
            .redirectOutput(data.resolve(member + ".log").toFile());
    builder.command().addAll(tls(member));
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
    // The cache is made for the default collector, whichever one the build's own JVMs are given.
    builder.environment().replaceAll((name, value) -> name.contains("JAVA_") ? value.replaceAll("-XX:\\+Use\\w+GC\\b", "") : value);
    builder.environment().put("KVORUM_JVM_OPTIONS", options);
    return builder.start();
  }
}
