package io.kvorum.operator.backups.job;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Images;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * An idle Job with a repository, scratch space and root's login, in which the plugin executes undo
 * or history. As the Job's own command, they would copy keys and values into the pod's log.
 *
 * @param options give a command in the pod access to all three
 */
public record UndoJob(Job job, List<String> options) {
  /** Kubernetes removes the Job unless its deadline is extended within this time. */
  public static final Duration LEASE = Duration.ofSeconds(90);

  /**
   * Derives the Job from a verification, which also restores backups and only reads them.
   *
   * @param member a running member's pod, which shows the operator's settings
   * @param bytes the size of the largest chain
   */
  public static UndoJob of(
      String name, KvorumCluster cluster, PodSpec member, BackupStorage storage, long bytes) {
    var meta = cluster.getMetadata();
    var owner =
        new OwnerReference(
            cluster.getApiVersion(), null, null, cluster.getKind(), meta.getName(), meta.getUid());
    var secrets = member.getImagePullSecrets().stream().map(LocalObjectReference::getName).toList();
    String architecture = member.getNodeSelector().getOrDefault(Images.ARCHITECTURE, "");
    var defaults = new Defaults("", "", Map.of(), secrets, false, architecture);
    var run = new BackupJob.Run(name, name, "", storage, LEASE, owner);
    Job job = BackupJob.verify(cluster, defaults, run, bytes);
    job.getSpec().setTtlSecondsAfterFinished(0);
    for (var labelled : List.of(job.getMetadata(), job.getSpec().getTemplate().getMetadata())) {
      labelled.getLabels().remove(BackupKeys.BACKUP.name());
      labelled.getLabels().put(BackupKeys.BACKUP_JOB.name(), "undo");
    }
    PodSpec pod = job.getSpec().getTemplate().getSpec();
    pod.setSecurityContext(member.getSecurityContext());
    pod.setTerminationGracePeriodSeconds(1L);
    Container container = pod.getContainers().getFirst();
    container.setImage(image(member));
    container.setArgs(List.of("idle"));
    List<String> options = new ArrayList<>(storage.arguments());
    options.set(0, "--from-backup=" + storage.location());
    options.add("--scratch=" + BackupJob.SCRATCH_MOUNT);
    BackupJob.access(cluster, options, pod.getVolumes(), container.getVolumeMounts());
    boolean claim = storage.destination().pvc() != null;
    return new UndoJob(claim ? BackupJob.besideOtherUsers(job, storage) : job, options);
  }

  private static String image(PodSpec member) {
    var own = member.getContainers().stream().filter(c -> c.getName().equals(MemberPod.CONTAINER));
    return own.findFirst().orElseThrow().getImage();
  }
}
