package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.Secret;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.kubernetes.Informers;
import io.kvorum.operator.users.identity.AgentSecret;

/** Secrets of workloads whose cluster is gone: kept as long as the workload may come back to a cluster of that name, so that passwords stay, and deleted with it. */
@ControllerConfiguration(name = "kvorumagentsecret", informer = @Informer(labelSelector = UserKeys.AGENT_OF_SELECTOR), generationAwareEventProcessing = false)
public final class AgentSecretReconciler implements Reconciler<Secret> {
  private final OrphanedSecrets orphans;
  private final Informers informers;

  public AgentSecretReconciler(OrphanedSecrets orphans, Informers informers) {
    this.informers = informers;
    this.orphans = orphans;
  }

  @Override
  public UpdateControl<Secret> reconcile(Secret secret, Context<Secret> context) {
    if (AgentSecret.cluster(secret).filter(informers::hasCluster).isEmpty()) {
      orphans.deleteIfOver(secret);
    }
    return UpdateControl.noUpdate();
  }
}
