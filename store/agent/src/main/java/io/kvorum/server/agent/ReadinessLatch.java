package io.kvorum.server.agent;

import io.kvorum.files.CheckedFiles;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** Serves {@code /readyz?once}, which keeps succeeding after its first success. */
final class ReadinessLatch {
  private static final Log LOG = Log.of(ReadinessLatch.class);

  private final Path marker;
  private final Executor files;
  private final AtomicBoolean passed = new AtomicBoolean();

  /** The marker is a file that tells a restarted agent of that success. The executor writes it. */
  ReadinessLatch(Path marker, Executor files) {
    this.marker = marker;
    this.files = files;
    try {
      passed.set(CheckedFiles.exists(marker));
    } catch (IOException e) {
      warn(e);
    }
  }

  HttpHandler around(HttpHandler health) {
    return (request, responder) -> {
      if (!request.path().equals("/readyz") || !request.query().containsKey("once")) {
        health.handle(request, responder);
      } else if (passed.get()) {
        responder.respond(HttpResponse.ok("text/plain", "ok\n"));
      } else {
        health.handle(
            request,
            response -> {
              if (response.status() == HttpURLConnection.HTTP_OK && !passed.getAndSet(true)) {
                files.execute(this::mark);
              }
              responder.respond(response);
            });
      }
    };
  }

  /** Creates the marker if it is missing, as after the temporary directory was cleaned. */
  synchronized void restore() throws IOException {
    if (passed.get() && !CheckedFiles.exists(marker)) {
      Files.createDirectories(marker.toAbsolutePath().getParent());
      Files.createFile(marker);
    }
  }

  private void mark() {
    try {
      restore();
    } catch (IOException e) {
      warn(e);
    }
  }

  private static void warn(IOException e) {
    LOG.warn(
        "cannot use the file that keeps a restarted agent ready during an outage; check the"
            + " directory of --control-socket",
        "reason",
        e.toString());
  }
}
