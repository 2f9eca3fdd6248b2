package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.job.UndoJob;
import io.kvorum.operator.shared.keys.BackupKeys;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Executes a command in an {@link UndoJob} that ends with this process. After a kill or a lost
 * connection, nothing extends the Job's deadline, so Kubernetes removes it.
 */
record TemporaryJob(KubernetesClient client, Job job, PrintWriter err) {
  private static final Duration START_MAX = Duration.ofMinutes(10);
  private static final int RENEWAL_SECONDS = 15;

  /** Returns the command's exit code. The container ends after a day at the latest. */
  int run(List<String> command) throws InterruptedException {
    Thread onSignal = new Thread(this::delete);
    Runtime.getRuntime().addShutdownHook(onSignal);
    long began = System.nanoTime();
    try {
      String uid = client.resource(job).create().getMetadata().getUid();
      var container = client.pods().resource(awaitPod(uid, began)).inContainer(BackupJob.CONTAINER);
      var streams = container.writingOutput(System.out).writingError(System.err);
      try (var exec = streams.exec(command.toArray(String[]::new))) {
        while (true) {
          try {
            Integer code =
                exec.exitCode().exceptionally(_ -> null).get(RENEWAL_SECONDS, TimeUnit.SECONDS);
            if (code == null || code < 0 || code > 128) {
              throw new PluginException(
                  "the connection was lost, or the Job's pod was evicted or ran out of memory;"
                      + " repeat the command to finish it");
            }
            return code;
          } catch (TimeoutException | ExecutionException running) {
            renew(began);
          }
        }
      }
    } finally {
      delete();
      try {
        Runtime.getRuntime().removeShutdownHook(onSignal);
      } catch (IllegalStateException exiting) {
        // The hook is already running.
      }
    }
  }

  private Pod awaitPod(String uid, long began) throws InterruptedException {
    String namespace = job.getMetadata().getNamespace();
    var pods =
        client.pods().inNamespace(namespace).withLabel("batch.kubernetes.io/controller-uid", uid);
    String advice =
        "the Job's pod has not started; see why with kubectl -n %s describe job,pod %s"
            .formatted(namespace, "-l " + BackupKeys.BACKUP_JOB + "=undo");
    for (int polls = 1; System.nanoTime() - began < START_MAX.toNanos(); polls++) {
      for (Pod pod : pods.list().getItems()) {
        if ("Running".equals(pod.getStatus().getPhase())) {
          return pod;
        }
      }
      if (polls % RENEWAL_SECONDS == 0) {
        renew(began);
      }
      if (polls == 2 * RENEWAL_SECONDS) {
        err.println("kubectl kvorum: " + advice);
      }
      TimeUnit.SECONDS.sleep(1);
    }
    throw new PluginException("the Job's pod did not start in time; kubectl get events shows why");
  }

  private void renew(long began) {
    long seconds = UndoJob.LEASE.plusNanos(System.nanoTime() - began).toSeconds();
    String patch = "{\"spec\":{\"activeDeadlineSeconds\":" + seconds + "}}";
    try {
      client.resource(job).patch(PatchContext.of(PatchType.JSON_MERGE), patch);
    } catch (KubernetesClientException failed) {
      throw new PluginException(
          "the Job has ended or is unreachable, so repeat the command: " + failed.getMessage());
    }
  }

  private void delete() {
    try {
      client.resource(job).delete();
    } catch (KubernetesClientException | IllegalStateException unreachable) {
      // Its deadline removes it.
    }
  }
}
