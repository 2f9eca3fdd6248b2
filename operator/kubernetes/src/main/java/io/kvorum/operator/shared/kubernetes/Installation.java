package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.RestoreSources;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.function.BooleanSupplier;

/**
 * What all clusters share.
 *
 * @param instance name of this operator's pod
 * @param leads whether this process holds the lease at the moment
 * @param rollouts which clusters are being rolled
 * @param namespace of the operator's pod; empty outside of Kubernetes
 */
public record Installation(
    KubernetesClient client,
    Caches caches,
    Defaults defaults,
    Clock clock,
    SecureRandom random,
    String instance,
    BooleanSupplier leads,
    RolloutLimiter rollouts,
    String namespace,
    RestoreSources restoreSources) {
  public Installation(
      KubernetesClient client,
      Caches caches,
      Defaults defaults,
      Clock clock,
      SecureRandom random,
      String instance,
      BooleanSupplier leads,
      String namespace) {
    this(
        client,
        caches,
        defaults,
        clock,
        random,
        instance,
        leads,
        new RolloutLimiter(),
        namespace,
        RestoreSources.ANY);
  }

  /** Returns this installation with another rule for restores. */
  public Installation restoringFrom(RestoreSources sources) {
    return new Installation(
        client, caches, defaults, clock, random, instance, leads, rollouts, namespace, sources);
  }

  /** The only one: it needs no lease. */
  public Installation(
      KubernetesClient client,
      Caches caches,
      Defaults defaults,
      Clock clock,
      SecureRandom random,
      String instance) {
    this(client, caches, defaults, clock, random, instance, () -> true, "");
  }
}
