package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;

/**
 * Prints the steps of an operation until it has ended. If the plugin leaves earlier, for whatever
 * reason, it withdraws an operation that has not started, and says so of one that still runs.
 */
final class OperationFollower {
  private static final Duration POLL = Duration.ofSeconds(1);

  /** A withdrawal fails when the operator has just written the status. */
  private static final int WITHDRAWAL_ATTEMPTS = 5;

  private final Objects objects;
  private final String name;
  private final PrintWriter out;
  private final PrintWriter err;

  OperationFollower(Objects objects, String name, PrintWriter out, PrintWriter err) {
    this.objects = objects;
    this.name = name;
    this.out = out;
    this.err = err;
  }

  /** Returns the exit code. It gives up when nothing has changed for the given time. */
  int follow(Duration patience) throws InterruptedException {
    try (EarlyExit exit = new EarlyExit(this::leave)) {
      Phase phase = awaitEnd(patience);
      exit.cancel();
      return phase == Phase.SUCCEEDED ? 0 : 1;
    }
  }

  private Phase awaitEnd(Duration patience) throws InterruptedException {
    String shown = "";
    List<String> shownProgress = List.of();
    long changedAt = System.nanoTime();
    while (System.nanoTime() - changedAt < patience.toNanos()) {
      KvorumOperation operation =
          objects
              .operation(name)
              .orElseThrow(() -> new PluginException("operation " + name + " was deleted"));
      if (!line(operation).equals(shown)) {
        shown = line(operation);
        out.println(shown);
        changedAt = System.nanoTime();
      }
      out.flush();
      if (operation.known().phase().isFinal()) {
        return operation.known().phase();
      }
      List<String> progress =
          objects
              .cluster(operation.getSpec().clusterRef())
              .map(StatusText::progress)
              .orElse(List.of());
      if (!progress.equals(shownProgress)) {
        progress.forEach(member -> out.println("  " + member));
        out.flush();
        shownProgress = progress;
        changedAt = System.nanoTime();
      }
      Thread.sleep(POLL);
    }
    throw new PluginException(
        "operation " + name + " did not finish in time; is the operator running?");
  }

  /** Returns the phase, the step and the message. */
  static String line(KvorumOperation operation) {
    KvorumOperationStatus status = operation.known();
    return (StatusText.word(status.phase()) + "  " + status.step() + "  " + status.message())
        .stripTrailing();
  }

  private void leave() {
    String fate;
    try {
      fate = withdraw();
    } catch (KubernetesClientException | UncheckedIOException e) {
      fate = mayStillRun(String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
    }
    err.println("operation " + name + " " + fate);
    err.flush();
  }

  private String withdraw() {
    for (int attempt = 0; attempt < WITHDRAWAL_ATTEMPTS; attempt++) {
      KvorumOperation operation = objects.operation(name).orElse(null);
      if (operation == null) {
        return "no longer exists; kubectl kvorum status shows whether a step of it still runs";
      }
      Phase phase = operation.known().phase();
      if (phase != Phase.PENDING) {
        return (phase.isFinal()
                ? "has ended: "
                : "is still running, and continues without this command: ")
            + line(operation);
      }
      if (objects.deleteUnchanged(operation)) {
        return "had not started, and was withdrawn";
      }
    }
    return mayStillRun("its status keeps changing");
  }

  private static String mayStillRun(String why) {
    return "could not be withdrawn ("
        + why
        + "), so it may still run; delete the KvorumOperation if you no longer want it";
  }
}
