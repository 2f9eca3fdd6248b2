package io.kvorum.server.agent.registration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.client.TextFile;
import io.kvorum.client.registration.Reason;
import io.kvorum.files.CheckedFiles;
import io.kvorum.server.agent.registration.Registrar.Obstacle;
import io.kvorum.server.agent.registration.Registrar.Progress;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpRequest;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Ties a registration to the label, the readiness probe and the preStop hooks of its pod. */
public final class PodLifecycle {
  private static final Log LOG = Log.of(PodLifecycle.class);
  private static final HttpResponse OK = HttpResponse.ok("text/plain", "ok\n");
  private static final long OUTAGE_SECONDS = 60;

  /** Watches deliver the entry, and cached DNS responses, also negative ones, last a second. */
  private static final long PROPAGATION_SECONDS = 2;

  /** The pod is registered while the file holds the label. Hooks must send the password. */
  public record Settings(Path labelFile, String label, String password) {}

  private final Settings settings;
  private final Registrar registrar;
  private final BooleanSupplier tlsFailed;
  private final Path marker;
  private final CompletableFuture<HttpResponse> left = new CompletableFuture<>();
  private volatile boolean leaving;
  private volatile boolean labelled;
  private volatile boolean open;
  private volatile boolean outage;
  private boolean marked;
  private Progress progress = Progress.UNWANTED;
  private long sinceNanos;

  /** The marker is a file that tells a restarted agent that its pod has been ready. */
  public PodLifecycle(
      Settings settings, Registrar registrar, BooleanSupplier tlsFailed, Path marker)
      throws IOException {
    this.settings = settings;
    this.registrar = registrar;
    this.marker = marker;
    this.tlsFailed = tlsFailed;
    this.marked = CheckedFiles.exists(marker);
    this.open = marked;
    readLabel();
  }

  private void readLabel() throws IOException {
    String label = TextFile.read(settings.labelFile());
    labelled = label.strip().equals(settings.label());
    registrar.setLabelled(labelled);
  }

  /** Follows the label and the registration. Call it every second. It may block. */
  public void poll(long nanos) {
    try {
      if (!open && opens(nanos)) {
        open = true;
      }
      if (open && !marked) {
        marked = true;
        LOG.info("the pod may become ready", "registered", registrar.isRegistered());
      }
      readLabel();
      if (open && !CheckedFiles.exists(marker)) {
        Files.createFile(marker);
      }
    } catch (IOException e) {
      LOG.warn("cannot use a file of the pod; check the agent's volumes", "reason", e.toString());
    }
  }

  private boolean opens(long nanos) {
    Progress before = progress;
    progress = registrar.progress();
    sinceNanos = progress == before ? sinceNanos : nanos;
    outage &= progress == Progress.PENDING;
    long wait = progress == Progress.STORED ? PROPAGATION_SECONDS : OUTAGE_SECONDS;
    if (progress == Progress.UNWANTED || nanos - sinceNanos < SECONDS.toNanos(wait)) {
      return false;
    }
    sinceNanos = nanos;
    if (progress == Progress.STORED) {
      return true;
    }
    Obstacle obstacle = registrar.obstacle();
    // A store that has just come back from an outage is probably about to take the entry.
    boolean refusesWrites = obstacle == Obstacle.WRITES && !outage;
    outage = obstacle == Obstacle.OUTAGE && !tlsFailed.getAsBoolean();
    return refusesWrites;
  }

  /** Adds the hooks to the health checks, and gives those the parameter {@code registered}. */
  public HttpHandler around(HttpHandler health) {
    return (request, responder) -> {
      if (request.path().equals("/deregister") || request.path().equals("/drain")) {
        var _ = hook(request).thenAccept(responder::respond);
      } else if (request.query().containsKey("registered") && labelled && !admits(request)) {
        responder.respond(HttpResponse.error(503, "callers cannot find this pod yet"));
      } else {
        health.handle(request, responder);
      }
    };
  }

  /**
   * Only /livez passes during an outage. Any other check would pass just before the registration.
   */
  private boolean admits(HttpRequest probe) {
    if (outage && probe.path().equals("/livez")) {
      open = true;
    }
    return open;
  }

  private CompletableFuture<HttpResponse> hook(HttpRequest request) {
    byte[] password = request.header("kvorum-hook-password").getBytes(UTF_8);
    if (!MessageDigest.isEqual(password, settings.password().getBytes(UTF_8))) {
      return CompletableFuture.completedFuture(HttpResponse.error(403, "wrong hook password"));
    }
    if (request.path().equals("/deregister")) {
      leaving = true;
      var _ = registrar.withdraw(Reason.DEREGISTERED).thenRun(() -> left.complete(OK));
      return left;
    }
    // A container's hook also runs when only that container restarts, so it must not deregister.
    int drain = seconds(request.parameter("seconds"));
    CompletableFuture<HttpResponse> drained = left.thenCompose(_ -> after(drain));
    return after(drain)
        .thenCompose(_ -> leaving ? drained : after(0))
        .completeOnTimeout(OK, seconds(request.parameter("limit")), SECONDS);
  }

  private static CompletableFuture<HttpResponse> after(int seconds) {
    return new CompletableFuture<HttpResponse>().completeOnTimeout(OK, seconds, SECONDS);
  }

  private static int seconds(String text) {
    return text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : 0;
  }
}
