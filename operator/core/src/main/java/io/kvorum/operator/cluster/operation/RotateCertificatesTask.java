package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority;
import java.util.List;
import java.util.Optional;

/** Starts a rotation of certificates, and waits until all members have finished it. */
record RotateCertificatesTask(
    KvorumOperation operation, KvorumOperationSpec.RotateCertificates request) implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.NONE, Repetition.ON_REQUEST);
  }

  @Override
  public Optional<String> result(Situation situation) {
    return Optional.of("all members use the new certificates")
        .filter(_ -> Tasks.procedureSucceeded(situation, this) && !rotating(situation));
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    if (started()) {
      return Optional.empty();
    }
    TlsSpec tls = situation.spec().tls();
    boolean reissued =
        leavesOnly()
            && List.of(tls.client().mode(), tls.peer().mode()).contains(TlsSpec.Mode.CERT_MANAGER);
    if (!reissued
        && situation.facts().certificates().certificates().stream()
            .noneMatch(one -> one.name().equals(Certificates.AUTHORITY))) {
      return Optional.of("the operator does not issue this cluster's certificates");
    }
    return Optional.of("a certificate rotation is already running")
        .filter(_ -> rotating(situation));
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    if (started()) {
      return false;
    }
    String first =
        (leavesOnly() ? Authority.Phase.REISSUE_LEAVES : Authority.Phase.TRUST_BOTH).name();
    CurrentAction action =
        Steps.begin(
            Type.ROTATE_CERTIFICATES,
            "",
            first,
            situation.at(),
            deadline(),
            name(),
            "certificates: " + first);
    return Tasks.once(situation, this, action, draft);
  }

  private boolean leavesOnly() {
    return request.kind() == KvorumOperationSpec.RotateCertificates.Kind.LEAF;
  }

  private static boolean rotating(Situation situation) {
    return situation.facts().certificates().phase() != Authority.Phase.STABLE;
  }
}
