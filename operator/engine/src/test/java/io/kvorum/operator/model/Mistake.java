package io.kvorum.operator.model;

import java.util.List;
import java.util.function.BooleanSupplier;

/** An ordinary slip of a platform team. */
enum Mistake {
  BAD_POD_TEMPLATE,
  BAD_OPTION,
  DELETED_POD,
  DELETED_PVC,
  ALL_PVCS_DELETED,
  DELETED_KVORUM_MEMBER,
  DELETED_SECRET,
  DELETED_CONFIG_MAP,
  DELETED_SERVICE,
  DELETED_BUDGET,
  DRAIN,
  ABSENT_OPERATOR;

  /**
   * A mistake that has been made.
   *
   * @param named whether the status has named it, or it has left no trace to name
   * @param correction what the user does after reading the status
   */
  record Made(Mistake mistake, BooleanSupplier named, Runnable correction) {}

  /** Makes this mistake. If it concerns one member, that is the given one. */
  Made make(MistakeHistory run, String member) {
    ModelWorld world = run.world;
    run.history.note(this + " " + member);
    return switch (this) {
      case BAD_POD_TEMPLATE -> badSpec(run, run.history.breakTemplate());
      case BAD_OPTION -> badSpec(run, run.history.breakConfig());
      case DELETED_POD -> {
        ModelWorld.Pod pod = world.pods.get(member);
        if (pod == null || !world.running(member)) {
          yield made(() -> true);
        }
        pod.goneIn = 2;
        yield made(() -> run.reported(member) || run.stopsAllMembers());
      }
      case DELETED_PVC -> {
        // Nothing can save the last copy if its pod has stopped.
        if (!world.running(member) && !run.isOnAnotherVolume(member)) {
          yield made(() -> true);
        }
        world.deleteClaim(member);
        yield made(() -> namesVolume(run, member));
      }
      case ALL_PVCS_DELETED -> {
        // The PVC of a stopped pod vanishes at once, and no operator could save all of those.
        List<String> running = world.pods.keySet().stream().filter(world::running).toList();
        running.forEach(world::deleteClaim);
        yield made(() -> running.stream().allMatch(one -> namesVolume(run, one)));
      }
      case DELETED_KVORUM_MEMBER -> {
        world.members.get(member).getMetadata().setDeletionTimestamp(world.now.toString());
        yield made(() -> run.reported(member));
      }
      case DELETED_SECRET -> deleteSecret(run, member);
      case DELETED_CONFIG_MAP -> repaired(() -> world.disruptions.deleteConfigMap(member));
      case DELETED_SERVICE -> repaired(world.disruptions::deletePeerService);
      case DELETED_BUDGET -> repaired(world.disruptions::deleteBudget);
      case DRAIN -> {
        String node = world.scheduler.orElseThrow().lastNodes.getOrDefault(member, "node0");
        yield new Made(
            this,
            () ->
                world.disruptions.evicted.stream().allMatch(run::reported) || run.stopsAllMembers(),
            world.disruptions.drain(node));
      }
      // Nobody writes a status then. The tests of kubectl kvorum status check its warning.
      case ABSENT_OPERATOR -> repaired(run::stopOperator);
    };
  }

  /**
   * The status must name the PVC of each voter that a reconcile has seen. Others hold nothing of
   * value.
   */
  private static boolean namesVolume(MistakeHistory run, String member) {
    return run.reported("VolumesIntact", member) || !run.votersWithDeletedPvc.contains(member);
  }

  private Made badSpec(MistakeHistory run, Runnable revert) {
    return new Made(
        this,
        () ->
            run.world.reachedByBadRevision().stream()
                .allMatch(member -> namesBadRevision(run, member)),
        revert);
  }

  /**
   * A change that precedes the first member's service has no trial. If that member starts without
   * it, each new learner fails with it and is replaced, and the latest may not have failed yet.
   */
  private static boolean namesBadRevision(MistakeHistory run, String member) {
    if (run.world.cluster.known().clusterID().isEmpty()) {
      return run.reported("Ready Bootstrapping", member + ": CrashLoopBackOff");
    }
    if (run.world.revisionRecord.isEmpty() && run.bootstraps()) {
      return run.reported("Ready", "c-[0-9]+: CrashLoopBackOff");
    }
    return run.reported("RevisionProven", member);
  }

  private Made deleteSecret(MistakeHistory run, String member) {
    List<String> candidates =
        run.secrets().keySet().stream()
            .filter(name -> !name.matches("c-[0-9]+-.*") || name.startsWith(member + "-"))
            .toList();
    String name = run.draw(candidates);
    run.history.note("the Secret is " + name);
    run.secrets().remove(name);
    return made(() ->
        name.endsWith("-ca")
            ? run.reported("CertificatesValid", "RotationInProgress")
            : run.secrets().containsKey(name) || !run.world.members.containsKey(member));
  }

  /** The Event for these comes from the Kubernetes runtime, which the simulation replaces. */
  private Made repaired(Runnable mistake) {
    mistake.run();
    return made(() -> true);
  }

  private Made made(BooleanSupplier named) {
    return new Made(this, named, () -> {});
  }
}
