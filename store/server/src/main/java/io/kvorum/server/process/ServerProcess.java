package io.kvorum.server.process;

import io.kvorum.server.base.HeapTrimmer;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.front.NotifySocket;
import io.kvorum.server.logging.Log;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.runtime.directory.DataState;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.StoreDamagedException;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The life of the serving process.
 *
 * <ol>
 *   <li>Signals are watched from the first moment; one that comes while starting ends the process at once, which is as safe as a crash.
 *   <li>What cannot start says why in one fatal line: exit code 1.
 *   <li>A signal while serving: leadership is handed over, ports and files are closed, then the process dies by that signal (143, 130).
 *   <li>A member with damage that only a start can repair is closed and started again, at most three times in ten minutes.
 *   <li>A member that fails (disk, damaged state) says so in one fatal line: exit code 1. One that was removed from the cluster: exit code 0, as etcd.
 * </ol>
 */
@Singleton
public class ServerProcess {
  private static final Log LOG = Log.of(ServerProcess.class);

  /** Closing may take so long; then the process ends without it, as after a crash. */
  private static final long CLOSE_SECONDS = 10;

  /** Growth of the heap that is never worth a pause. */
  private static final long HEAP_GROWTH_BYTES = 64L << 20;

  private static final int RESTARTS_MAX = 3;
  private static final Duration RESTARTS_PERIOD = Duration.ofMinutes(10);

  /** The member that runs or is starting. */
  private volatile CompletableFuture<Server> started = new CompletableFuture<>();

  /** Why serving ends. */
  private sealed interface End {
    record Signalled(Signals.Stop signal) implements End {}

    record Failed(Throwable cause) implements End {}

    record Removed() implements End {}
  }

  /** Serves until the process is to end. Returns the exit code. */
  public int run(CurrentConfig config) {
    CompletableFuture<End> signalled = new CompletableFuture<>();
    Signals.watch(signal -> signalled.complete(new End.Signalled(signal)));
    // Under a service manager, SIGHUP asks for a reload. Elsewhere it means that the terminal is gone, and ends the member as it ends etcd.
    if (!System.getenv().getOrDefault("NOTIFY_SOCKET", "").isEmpty()) {
      Signals.onHangup(() -> started.thenAccept(Server::reload));
    }
    End reason = serve(config, signalled, Optional.empty());
    Deque<Long> restarts = new ArrayDeque<>();
    while (reason instanceof End.Failed(StoreDamagedException damage)) {
      long now = System.nanoTime();
      restarts.removeIf(time -> now - time > RESTARTS_PERIOD.toNanos());
      restarts.add(now);
      if (restarts.size() > RESTARTS_MAX) {
        fatal(StartException.DAMAGED, damage.getMessage() + "; its repair has failed " + RESTARTS_MAX + " times", DataState.DAMAGED);
        break;
      }
      reason = serve(config, signalled, Optional.of(damage));
    }
    return switch (reason) {
      case End.Signalled(Signals.Stop signal) -> {
        Signals.die(signal);
        yield 0;
      }
      case End.Failed ignored -> 1;
      case End.Removed ignored -> 0;
    };
  }

  /** Starts a member, and closes it when a signal or a failure ends it. */
  private End serve(CurrentConfig config, CompletableFuture<End> signalled, Optional<StoreDamagedException> earlier) {
    CompletableFuture<End> end = signalled.copy();
    CompletableFuture<Server> starting = new CompletableFuture<>();
    started = starting;
    Thread starter = Thread.ofPlatform().name("start").daemon().start(() -> start(config, earlier, starting, end));
    End reason = end.join();
    if (reason instanceof End.Signalled(Signals.Stop signal)) {
      LOG.info("received signal; shutting down", "signal", signal.text);
    }
    Server server = starting.getNow(null);
    if (server == null) {
      starter.interrupt();
    } else if (!close(server) && reason instanceof End.Failed(StoreDamagedException damage)) {
      // The files are still open, so only a new process can open them again.
      return new End.Failed(damage.getCause());
    }
    return reason;
  }

  private void start(CurrentConfig config, Optional<StoreDamagedException> earlier, CompletableFuture<Server> starting, CompletableFuture<End> end) {
    try {
      Optional<String> rootPassword = RootPasswordFile.read(System.getenv());
      Server server = earlier.isPresent() ? Server.restart(config, rootPassword, earlier.get()) : Server.start(config, rootPassword);
      server.duties().every("heap-trim", HeapTrimmer.CHECK_MILLIS, HeapTrimmer.ofProcess(HEAP_GROWTH_BYTES, server::pauseLimitMillis)::check);
      starting.complete(server);
      server.serving().thenRun(() -> Thread.ofPlatform().daemon().name("notify").start(() -> notifyServiceManager(System.getenv("NOTIFY_SOCKET"))));
      server.failure().thenAccept(cause -> end.complete(ended(server, cause)));
    } catch (StartException refused) {
      fatal(refused.event(), refused.getMessage(), DataState.of(refused));
      end.complete(new End.Failed(refused));
    } catch (Exception | LinkageError unexpected) {
      LOG.error("failed to start", unexpected);
      fatal("failed to start", unexpected.getMessage(), DataState.of(unexpected));
      end.complete(new End.Failed(unexpected));
    }
  }

  /**
   * Tells the service manager that the server is ready, as etcd does.
   *
   * @param socket null or empty when there is none to tell
   */
  private static void notifyServiceManager(String socket) {
    LOG.info("notifying init daemon");
    try {
      if (socket != null && !socket.isEmpty()) {
        NotifySocket.send(socket, "READY=1");
      }
      LOG.info("successfully notified init daemon");
    } catch (IOException e) {
      LOG.error("failed to notify systemd for readiness", "error", e.getMessage());
    }
  }

  private static End ended(Server server, Throwable cause) {
    if (server.isRemoved(cause)) {
      LOG.warn("the member has been permanently removed from the cluster");
      LOG.warn("server error", "error", "the member has been permanently removed from the cluster");
      return new End.Removed();
    }
    if (cause instanceof StoreDamagedException) {
      LOG.warn("starting this member again to repair damaged data", "error", cause.getMessage());
      return new End.Failed(cause);
    }
    if (cause instanceof StartException refused) {
      fatal(refused.event(), refused.getMessage(), DataState.of(refused));
      return new End.Failed(refused);
    }
    LOG.error("this member cannot continue and stops", cause);
    fatal("this member cannot continue and stops", cause.getMessage(), DataState.of(cause));
    return new End.Failed(cause);
  }

  private static void fatal(String event, String error, DataState data) {
    LOG.fatal(event, "error", String.valueOf(error), DataState.FIELD, data.value());
  }

  /** Returns whether the member has closed in time. */
  private static boolean close(Server server) {
    Thread closer = Thread.ofPlatform().name("stop").daemon().start(server::close);
    try {
      if (closer.join(Duration.ofSeconds(CLOSE_SECONDS))) {
        return true;
      }
      LOG.warn("shutdown took too long; exiting anyway", "seconds", TimeUnit.SECONDS.toSeconds(CLOSE_SECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }
}
