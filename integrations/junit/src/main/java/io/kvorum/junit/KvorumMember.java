package io.kvorum.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A cluster of one member, which runs as a child process on free loopback ports. */
public final class KvorumMember {
  private static final String HOST = "127.0.0.1";
  private static final int LAUNCH_ATTEMPTS = 3;
  private static final int START_TIMEOUT_SECONDS = 120;
  private static final int STOP_TIMEOUT_SECONDS = 30;
  private static final int PROBE_PERIOD_MILLIS = 25;
  private static final int PROBE_TIMEOUT_MILLIS = 2_000;
  private static final int LOG_TAIL_CHARS = 4_000;

  private final Path directory;
  private final String endpoint;
  private final List<String> command = new ArrayList<>();
  private final Thread shutdownHook = new Thread(this::removeAtExit, "kvorum-member-cleanup");
  private volatile Process process;

  private KvorumMember(String executable, List<String> flags) throws IOException {
    String peer;
    InetAddress loopback = InetAddress.getByName(HOST);
    try (ServerSocket clientPort = new ServerSocket(0, 1, loopback);
        ServerSocket peerPort = new ServerSocket(0, 1, loopback)) {
      endpoint = "http://" + HOST + ":" + clientPort.getLocalPort();
      peer = "http://" + HOST + ":" + peerPort.getLocalPort();
    }
    directory = Files.createTempDirectory("kvorum-junit-");
    Files.createFile(logFile());
    command.addAll(
        List.of(
            executable,
            "--name=test",
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=" + endpoint,
            "--advertise-client-urls=" + endpoint,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=test=" + peer));
    command.addAll(flags);
  }

  /** Starts a new member. If another process takes one of its ports first, it tries other ports. */
  static KvorumMember launch(String executable, List<String> flags)
      throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      KvorumMember member = new KvorumMember(executable, flags);
      Runtime.getRuntime().addShutdownHook(member.shutdownHook);
      try {
        member.start();
        return member;
      } catch (IOException | InterruptedException failure) {
        member.remove();
        if (!(failure instanceof BindException) || attempt == LAUNCH_ATTEMPTS) {
          throw failure;
        }
      }
    }
  }

  /** Returns the client URL, {@code http://127.0.0.1:PORT}. It stays the same across restarts. */
  public String endpoint() {
    return endpoint;
  }

  /** Returns what the member has logged since it was last started. */
  public String log() throws IOException {
    return new String(Files.readAllBytes(logFile()), StandardCharsets.UTF_8);
  }

  /**
   * Starts the member again with its data, unless it is running, and waits until it is ready.
   *
   * @throws IOException if it exits or is not ready in two minutes; the message quotes its log
   */
  public synchronized void start() throws IOException, InterruptedException {
    if (process == null || !process.isAlive()) {
      process = spawn();
    }
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_TIMEOUT_SECONDS);
    while (!isReady()) {
      if (process.waitFor(PROBE_PERIOD_MILLIS, TimeUnit.MILLISECONDS)) {
        throw startFailure("exited with the code " + process.exitValue());
      }
      if (System.nanoTime() - deadline > 0) {
        throw startFailure("was not ready after " + START_TIMEOUT_SECONDS + " s");
      }
    }
  }

  /** Stops the member gracefully with SIGTERM, and kills it if that takes more than 30 seconds. */
  public synchronized void stop() throws InterruptedException {
    process.destroy();
    if (!process.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      kill();
    }
  }

  /** Kills the member with SIGKILL, as in a crash, and waits for its exit. */
  public void kill() throws InterruptedException {
    if (process != null) {
      process.destroyForcibly().waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** Kills the member and deletes its data. */
  void remove() throws IOException, InterruptedException {
    kill();
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
    deleteDirectory();
  }

  private void removeAtExit() {
    try {
      kill();
      deleteDirectory();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void deleteDirectory() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }

  private Process spawn() throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(logFile().toFile());
    // The member would read these variables as flags.
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
    try {
      return builder.start();
    } catch (IOException missing) {
      throw new IOException(
          "cannot run "
              + command.get(0)
              + ": put kvorum on the PATH, or set the system property kvorum.executable or the"
              + " environment variable KVORUM_EXECUTABLE to its path",
          missing);
    }
  }

  private boolean isReady() throws IOException {
    HttpURLConnection probe =
        (HttpURLConnection) URI.create(endpoint + "/readyz").toURL().openConnection(Proxy.NO_PROXY);
    probe.setConnectTimeout(PROBE_TIMEOUT_MILLIS);
    probe.setReadTimeout(PROBE_TIMEOUT_MILLIS);
    try {
      return probe.getResponseCode() == HttpURLConnection.HTTP_OK;
    } catch (IOException notListening) {
      return false;
    } finally {
      probe.disconnect();
    }
  }

  private IOException startFailure(String what) throws IOException {
    String log = log();
    String tail = log.substring(Math.max(0, log.length() - LOG_TAIL_CHARS));
    String message = "the Kvorum member " + what + ". Its log ends with:\n" + tail;
    return log.toLowerCase(Locale.ROOT).contains("address already in use")
        ? new BindException(message)
        : new IOException(message);
  }

  private Path logFile() {
    return directory.resolve("member.log");
  }
}
