package io.kvorum.server.process.training;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.Tls;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.runtime.TrainingLoad;
import io.kvorum.server.tls.ClientTlsFiles;
import io.netty.handler.ssl.SslContextBuilder;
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
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;

/**
 * Makes the ahead-of-time cache of a laid out distribution, as a step of the build: starts a cluster of three with mTLS whose first member records, puts load on it as follower and as
 * leader, and stops it; its JVM then writes {@code lib/kvorum.aot}. Classes come loaded and linked out of the cache, and the recorded profiles of the load let the compiler
 * begin with what matters. The load is that of a kube-apiserver, new connections, and batches without TLS. Compiled code stays out of it: that is for the processor of
 * the machine that records, and another one of the same architecture may lack some of its instructions.
 *
 * <p>Arguments: the directory with {@code bin} and {@code lib}, and the log file of a failed training. The cache is only an optimization, so a failure is a warning unless
 * the property {@code kvorum.aot.required} is true.
 */
public final class TrainingRun {
  private static final long EXIT_SECONDS = 600;
  private static final int MEMBERS = 3;
  private static final int CONNECTIONS = 80;
  private static final int OBJECTS = 150;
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
    List<Process> members = new ArrayList<>();
    try {
      for (int member = 1; member < MEMBERS; member++) {
        // The optimizing compiler would not pay in so short a run.
        members.add(start(member, "-XX:TieredStopAtLevel=1"));
      }
      Process recorded = start(0, EARLY_PROFILES + " -Dkvorum.exit.plain=true -XX:-AOTAdapterCaching -XX:AOTCacheOutput=" + cache.getFileName());
      members.add(recorded);
      load(members.get(1));
      recorded.destroy();
      if (!recorded.waitFor(EXIT_SECONDS, TimeUnit.SECONDS) || !Files.exists(cache)) {
        throw new IllegalStateException("no " + cache + " was written");
      }
    } finally {
      for (Process member : members) {
        // A child JVM assembles the cache.
        member.descendants().forEach(ProcessHandle::destroyForcibly);
        member.destroyForcibly().waitFor();
      }
    }
  }

  private void load(Process thirdMember) throws IOException, InterruptedException {
    Path ca = data.resolve(TrainingCertificates.AUTHORITY);
    Tls rsa = ClientTlsFiles.of(ca, data.resolve(TrainingCertificates.CERT), data.resolve(TrainingCertificates.KEY), false);
    Tls ec = ClientTlsFiles.of(ca, data.resolve(TrainingCertificates.EC_CERT), data.resolve(TrainingCertificates.EC_KEY), false);
    try (TrainingLoad secure = new TrainingLoad(connect(rsa), () -> true); TrainingLoad plain = new TrainingLoad(ports.get(0));
        TrainingLoad second = new TrainingLoad(ports.get(1)); TrainingLoad third = new TrainingLoad(ports.get(2))) {
      plain.handLeadershipTo(second);
      secure.asKubernetes(OBJECTS);
      second.handLeadershipTo(plain);
      third.handLeadershipTo(plain);
      secure.asKubernetes(OBJECTS);
      second.asKubernetes(OBJECTS / 3);
      // Two members are a quorum, and get through the rest sooner.
      thirdMember.destroyForcibly();
      for (int i = 0; i < Math.min(CONNECTIONS, TrainingLoad.MOST_CALLS / 4); i++) {
        ManagedChannel channel = connect(i % 4 == 0 ? rsa : ec);
        MaintenanceGrpc.newBlockingStub(channel).withDeadlineAfter(HANDSHAKE_SECONDS, TimeUnit.SECONDS).status(StatusRequest.getDefaultInstance());
        channel.shutdownNow();
      }
      probe(ec);
      plain.run(ports.get(0));
    }
  }

  /** Each channel has its own TLS context and so makes a full handshake, as Go clients do. */
  private ManagedChannel connect(Tls tls) throws IOException {
    SslContextBuilder context = GrpcSslContexts.forClient().trustManager(tls.trustManager()).keyManager(tls.keyManager().orElseThrow());
    return NettyChannelBuilder.forAddress("127.0.0.1", ports.get(2 * MEMBERS)).sslContext(context.build()).build();
  }

  private void probe(Tls tls) throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {tls.keyManager().orElseThrow()}, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
      // The second connection resumes the session of the first.
      for (int i = 0; i < 2; i++) {
        try (Socket socket = context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), ports.get(2 * MEMBERS))) {
          socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(HANDSHAKE_SECONDS));
          socket.getOutputStream().write("GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
          socket.getInputStream().readAllBytes();
        }
      }
    } catch (GeneralSecurityException e) {
      throw new IOException("no TLS", e);
    }
  }

  private String peerUrl(int member) {
    return "https://127.0.0.1:" + ports.get(MEMBERS + member);
  }

  private List<String> tls() {
    Path ca = data.resolve(TrainingCertificates.AUTHORITY);
    return List.of(
        "--peer-cert-file=" + data.resolve(TrainingCertificates.CERT), "--peer-key-file=" + data.resolve(TrainingCertificates.KEY), "--peer-trusted-ca-file=" + ca,
        "--cert-file=" + data.resolve(TrainingCertificates.EC_CERT), "--key-file=" + data.resolve(TrainingCertificates.EC_KEY), "--trusted-ca-file=" + ca,
        "--peer-client-cert-auth", "--client-cert-auth");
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
                "--initial-cluster=m0=" + peerUrl(0) + ",m1=" + peerUrl(1) + ",m2=" + peerUrl(2))
            .directory(dist.resolve("lib").toFile())
            .redirectErrorStream(true)
            .redirectOutput(data.resolve(member + ".log").toFile());
    builder.command().addAll(tls());
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
    // The cache is made for the default collector, whichever one the build's own JVMs are given.
    builder.environment().replaceAll((name, value) -> name.contains("JAVA_") ? value.replaceAll("-XX:\\+Use\\w+GC\\b", "") : value);
    builder.environment().put("KVORUM_JVM_OPTIONS", options);
    return builder.start();
  }
}
