package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.authorization.v1.ResourceAttributes;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReviewBuilder;
import io.kvorum.client.PointInTime;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.job.UndoJob;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.objects.ContainerArguments;
import io.kvorum.operator.shared.objects.Unsupported;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs undo or history on a cluster's backups, in a Job that the user's own rights create. */
record BackupReader(Objects objects, KvorumCluster cluster, PrintWriter err) {
  /** The backups of one cluster ID in one repository. */
  record Source(BackupStorage storage, String clusterId) {
    static Source of(KvorumBackup backup) {
      var status = backup.known();
      var storage = new BackupStorage(status.destination(), status.encryptionKeySecretRef());
      return new Source(storage, status.artefact().clusterID());
    }

    boolean isAt(String address) {
      return Places.uri(storage.destination(), "")
          .equals(address.replaceFirst("/*$", "/backups/.json"));
    }
  }

  boolean exist() {
    var taken = Optional.ofNullable(cluster.known().backup()).map(one -> one.lastRevision());
    return taken.isPresent() && BackupStorage.of(cluster.getSpec().backup()).isPresent();
  }

  /** Returns why this user cannot read the backups, before anything is created. */
  Optional<String> obstacle(UndoArguments arguments) {
    if (arguments.has("--user|--cert|--auth-jwt-token")) {
      return Optional.of("only root may read backups, so omit --user, --cert and --auth-jwt-token");
    }
    Optional<String> tooOld = Unsupported.image(cluster);
    if (tooOld.isPresent()) {
      return tooOld;
    }
    return Stream.of(
            "create jobs.batch",
            "get jobs.batch",
            "patch jobs.batch",
            "delete jobs.batch",
            "list pods",
            "watch pods",
            "get pods/exec",
            "create pods/exec",
            "list kvorumbackups.kvorum.io")
        .filter(permission -> !isAllowed(permission))
        .reduce((some, next) -> some + ", " + next)
        .map(missing -> "to read the backups, ask for these permissions: " + missing);
  }

  private boolean isAllowed(String permission) {
    String[] words = permission.split("[ ./]", 3);
    var wanted = new ResourceAttributes();
    wanted.setNamespace(cluster.getMetadata().getNamespace());
    wanted.setVerb(words[0]);
    wanted.setResource(words[1]);
    wanted.setGroup(permission.contains(".") ? words[2] : "");
    wanted.setSubresource(permission.contains("/") ? words[2] : "");
    var review = new SelfSubjectAccessReviewBuilder().withNewSpec().withResourceAttributes(wanted);
    var reviews = objects.client().authorization().v1().selfSubjectAccessReview();
    return reviews.create(review.endSpec().build()).getStatus().getAllowed();
  }

  /**
   * Returns the command's exit code.
   *
   * @param launcher begins the commands that undo prints
   */
  int run(UndoArguments arguments, List<Pod> members, String launcher) throws InterruptedException {
    String name = cluster.getMetadata().getName();
    String wanted = arguments.source().filter(text -> !text.isEmpty()).orElse(name);
    List<KvorumBackup> backups =
        objects.backups(name).stream()
            .filter(one -> Chains.usable(one) && Provenance.counts(one, Instant.now()))
            .sorted(Chains.BY_AGE.reversed())
            .toList();
    // Others may be able to write to further destinations, so the user must name those.
    Map<Source, String> sources = new LinkedHashMap<>();
    BackupStorage.of(cluster.getSpec().backup())
        .ifPresent(own -> sources.put(new Source(own, cluster.known().clusterID()), name));
    backups.forEach(one -> sources.putIfAbsent(Source.of(one), one.getMetadata().getName()));
    Optional<KvorumBackup> named =
        Optional.of(wanted)
            .filter(text -> !text.equals(name) && !text.contains("/"))
            .map(text -> new BackupCommands(objects, err).restorable(name, text));
    var matching =
        sources.keySet().stream()
            .filter(one -> one.isAt(wanted) || sources.get(one).equals(wanted));
    Source source =
        named
            .map(Source::of)
            .or(matching::findFirst)
            .orElseThrow(() ->
                new PluginException(
                    "the cluster has no such destination; give --from-backup a name from"
                        + " kubectl get kvb"));
    sources.remove(source);
    if (named.isEmpty() && !sources.isEmpty()) {
      err.println(
          "kubectl kvorum: for other destinations or earlier cluster IDs, give --from-backup one of"
              + " "
              + sources.values());
    }
    long bytes =
        backups.stream()
            .filter(one -> Source.of(one).equals(source))
            .mapToLong(new Chains(backups)::restoredBytes)
            .max()
            .orElse(0);
    String job = name + "-undo-" + UUID.randomUUID().toString().substring(0, 8);
    UndoJob undo = UndoJob.of(job, cluster, members.getFirst().getSpec(), source.storage(), bytes);
    List<String> added = new ArrayList<>(undo.options());
    members.forEach(pod ->
        added.add("--endpoints=" + PodConfig.clientUrl(cluster, pod.getMetadata().getName())));
    if (!arguments.has("--cluster")) {
      added.add("--cluster=" + source.clusterId());
    }
    String names = added.stream().map(one -> one.split("=", 2)[0]).collect(Collectors.joining(" "));
    named
        .filter(_ -> arguments.lacksPoint())
        .ifPresent(one -> added.add("--id=" + one.known().artefact().id()));
    Map<String, String> variables =
        Map.of(
            "KVORUM_UNDO_COMMAND",
            ContainerArguments.literal(launcher),
            "KVORUM_UNDO_ADDED",
            names,
            "KVORUM_UNDO_BACKUP",
            wanted,
            "TZ",
            System.getenv().getOrDefault("TZ", PointInTime.systemClock().getZone().getId()));
    List<String> command = arguments.inJob(added);
    err.println("kubectl kvorum: reading the backups in the Job " + job);
    return new TemporaryJob(
            objects.client(), BackupJob.withScope(undo.job(), variables, false), err)
        .run(command);
  }
}
