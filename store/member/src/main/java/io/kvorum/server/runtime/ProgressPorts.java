package io.kvorum.server.runtime;

import com.google.gson.JsonObject;
import io.kvorum.protocol.v1.Repair;
import io.kvorum.server.config.Urls;
import io.kvorum.server.front.BindException;
import io.kvorum.server.front.DescriptorBudget;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.HttpPort;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.front.PortTls;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.kernel.WorkProgress.Activity;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.RepairLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Serves the probes and {@code /progress} of a process that has no other ports: a member that is
 * opening its data, or a command that works on a data directory.
 */
public final class ProgressPorts implements AutoCloseable {
  /** The URL on which a command reports. Older releases ignore a variable, but refuse a flag. */
  public static final String VARIABLE = "KVORUM_PROGRESS_URL";

  static final String PATH = "/progress";

  private static final Log LOG = Log.of(ProgressPorts.class);
  private static final int UNAVAILABLE = 503;
  private static final int BODY_BYTES = 1 << 10;

  private final WorkProgress progress;
  private final List<HttpPort> ports = new ArrayList<>();
  private final List<String> urls = new ArrayList<>();
  private Optional<EventLoops> loops = Optional.empty();
  private volatile RepairLog repairs = RepairLog.inMemory();

  ProgressPorts(WorkProgress progress) {
    this.progress = progress;
  }

  /** Begins the activity of a command, and listens if the environment has {@link #VARIABLE}. */
  public static ProgressPorts ofCommand(Activity activity, Map<String, String> environment)
      throws IOException {
    ProgressPorts ports = begin(activity, environment);
    String url = environment.getOrDefault(VARIABLE, "");
    if (url.isEmpty()) {
      return ports;
    }
    if (!url.matches("http://[^/]+:[0-9]{1,5}")) {
      throw new IllegalArgumentException(
          VARIABLE + " must have the form http://IP:PORT, but is " + url);
    }
    try {
      ports.listen(url, PortTls.NONE);
      return ports;
    } catch (IOException | RuntimeException e) {
      ports.close();
      throw e;
    }
  }

  static ProgressPorts begin(Activity activity, Map<String, String> environment) {
    WorkProgress progress =
        new WorkProgress(
            System::nanoTime, HaltingFailPoint.of(environment.get(HaltingFailPoint.VARIABLE)));
    progress.enter(activity);
    return new ProgressPorts(progress);
  }

  public WorkProgress progress() {
    return progress;
  }

  /** Includes these repairs in the responses from now on. */
  void show(RepairLog log) {
    repairs = log;
  }

  /** A taken port refuses the start later, after causes such as a locked data directory. */
  void listenIfFree(String url, PortTls tls) {
    try {
      listen(url, tls);
      urls.add(url);
    } catch (BindException taken) {
      LOG.debug("cannot report the progress of the start", "error", taken.getMessage());
    }
  }

  boolean listensOn(String url) {
    return urls.contains(url);
  }

  private void listen(String url, PortTls tls) throws BindException {
    if (loops.isEmpty()) {
      loops =
          Optional.of(
              EventLoops.single("progress")
                  .limitedBy(DescriptorBudget.ofThisProcess().metricsPorts()));
    }
    ports.add(
        HttpPort.open(
            Urls.bindAddress(url),
            loops.get(),
            (request, responder) -> responder.respond(respond(request.path())),
            tls,
            BODY_BYTES));
  }

  private HttpResponse respond(String path) {
    WorkProgress.Sample sample = progress.sample();
    String doing =
        sample.activity()
            + ", "
            + repairs.problems().stream().findFirst().orElse(sample.step().description());
    // A restart does not help a repair that waits for a peer, and its backoff would delay it.
    boolean stuck = sample.isStuck() && !repairs.hasRetriedWithin(WorkProgress.STUCK_AFTER);
    return switch (path) {
      case PATH -> report(progress, repairs, false, 0);
      case "/livez" ->
          stuck
              ? HttpResponse.error(
                  UNAVAILABLE,
                  "[-]progress failed: "
                      + doing
                      + ": no progress for "
                      + sample.idle().toSeconds()
                      + " s; check this member's log and disk")
              : HttpResponse.ok("text/plain; charset=utf-8", "ok\n");
      case "/health" ->
          HttpResponse.error(UNAVAILABLE, "{\"health\":\"false\",\"reason\":\"NOT SERVING YET\"}");
      default -> HttpResponse.error(UNAVAILABLE, "this member does not serve yet: " + doing);
    };
  }

  /**
   * Returns the response of {@link #PATH}.
   *
   * @param slowApply whether one batch of entries takes so long that the member is not ready
   */
  static HttpResponse report(
      WorkProgress progress, RepairLog repairs, boolean slowApply, long appliedIndex) {
    WorkProgress.Sample sample = progress.sample();
    JsonObject json = new JsonObject();
    if (!sample.activity().isEmpty()) {
      json.addProperty("activity", sample.activity());
      json.addProperty("step", sample.step().description());
      json.addProperty("doneBytes", sample.doneBytes());
      json.addProperty("totalBytes", sample.totalBytes());
    } else if (slowApply) {
      json.addProperty("activity", "Applying");
      json.addProperty("step", "working on a large request");
    }
    json.addProperty("workBytes", sample.workBytes());
    json.addProperty("idleMillis", sample.idle().toMillis());
    json.addProperty("appliedIndex", appliedIndex);
    json.addProperty("startedMillis", progress.startedMillis());
    repairs.mostUrgent().ifPresent(repair -> json.add("unrepaired", json(repair)));
    return HttpResponse.ok("application/json", json + "\n");
  }

  private static JsonObject json(Repair repair) {
    JsonObject json = new JsonObject();
    json.addProperty("file", repair.getFile());
    json.addProperty("waitingReason", repair.getWaitingReason());
    return json;
  }

  /** Releases the ports. It may be called again. */
  @Override
  public void close() {
    ports.forEach(HttpPort::close);
    ports.clear();
    urls.clear();
    loops.ifPresent(EventLoops::close);
    loops = Optional.empty();
  }
}
