package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumMember;
import io.kvorum.operator.api.StartMode;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.desired.MemberConfig;
import io.kvorum.operator.desired.MemberPod;
import io.kvorum.operator.runtime.Owners;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Optional;

/** Creates a member's next pod in a dry run, before a rolling update deletes the running one. */
final class PodPreflight {
  private PodPreflight() {}

  /** Returns why the API server rejects the new template. */
  static Optional<String> rejection(
      KubernetesClient client,
      KvorumCluster cluster,
      List<KvorumMember> members,
      Defaults defaults) {
    if (cluster.isMarkedForDeletion() || members.isEmpty()) {
      return Optional.empty();
    }
    KvorumMember member = members.getFirst();
    var beginning =
        new MemberConfig.Beginning(
            StartMode.EXISTING, member.getSpec().clusterToken(), member.getSpec().initialPeers());
    Pod next =
        MemberPod.pod(
            cluster,
            member,
            Owners.controlledBy(member),
            defaults,
            new MemberPod.Start(beginning, true, false));
    try {
      client.resource(next).dryRun().create();
      return Optional.empty();
    } catch (KubernetesClientException e) {
      // The name and the ResourceQuota are checked last, and the running pod still takes up both.
      String message = RefusalTracker.message(e);
      return e.getCode() == HttpURLConnection.HTTP_CONFLICT || message.contains("exceeded quota")
          ? Optional.empty()
          : Optional.of(message);
    }
  }
}
