package io.kvorum.operator.model;

import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.cluster.rule.update.ClusterQuotas;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.store.Quota;
import java.util.List;

/**
 * A simulated cluster whose pods follow its spec, with a client that writes after each reconcile.
 */
final class ClusterUnderLoad {
  private static final Defaults DEFAULTS = new Defaults("kvorum", "cluster.local");
  private static final int PASSES_MAX = 600;
  private static final int PASS_SECONDS = 5;

  final History history;
  final ModelWorld world;

  /** The client does not write before the cluster is ready, or while it is hibernated. */
  private boolean writing;

  ClusterUnderLoad(long seed, KvorumClusterSpec spec) {
    history = new History(seed, 3);
    world = history.world;
    KvorumClusterSpec starting = spec;
    for (String field : List.of("paused", "hibernated", "update")) {
      starting = Specs.with(starting, field, null);
    }
    edit(starting);
    settle();
    edit(spec);
    settle();
  }

  void edit(KvorumClusterSpec spec) {
    history.note("the spec is edited");
    world.cluster.setSpec(spec);
    world.cluster.getMetadata().setGeneration(world.cluster.getMetadata().getGeneration() + 1);
    writing &= !spec.hibernated();
  }

  void run(int passes) {
    for (int i = 0; i < passes; i++) {
      followSpec();
      history.pass(PASS_SECONDS);
      followSpec();
      if (writing && !acceptsWrite()) {
        throw new AssertionError("the client cannot write\n" + history.tail(40));
      }
    }
  }

  /** Runs until the spec is in force, and returns the number of reconciles. */
  int settle() {
    for (int passes = 1; passes <= PASSES_MAX; passes++) {
      run(1);
      if (inForce()) {
        writing = !world.cluster.getSpec().hibernated();
        return passes;
      }
    }
    throw new AssertionError("the spec does not come into force\n" + history.tail(40));
  }

  String template() {
    return TemplateHash.of(world.cluster, DEFAULTS);
  }

  private void followSpec() {
    world.template = template();
    world.config = MemberConfig.sharedHash(world.cluster.getSpec());
  }

  private boolean acceptsWrite() {
    ModelStore store = world.store;
    return store.quorum()
        && store.list.keySet().stream().anyMatch(name -> store.up(name) && store.leads(name))
        && store.list.keySet().stream()
            .anyMatch(name -> store.up(name) && world.pods.get(name).serves);
  }

  private boolean inForce() {
    KvorumClusterSpec spec = world.cluster.getSpec();
    if (spec.hibernated()) {
      return world.pods.isEmpty();
    }
    if (spec.paused()) {
      return world.cluster.known().memory().paused();
    }
    return history.settled()
        && world.store.authEnabled == spec.wantsAuth()
        && world.pods.values().stream().allMatch(pod -> pod.version.equals(spec.version()))
        && List.copyOf(world.store.quotas.values())
            .equals(
                spec.quotas().stream().map(quota -> Quota.of(quota, ClusterQuotas.OWNER)).toList());
  }
}
