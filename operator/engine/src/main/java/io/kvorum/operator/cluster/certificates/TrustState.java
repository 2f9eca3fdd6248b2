package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.Owners;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The stored state of one plane's {@link TrustChange}. It is a Secret, so that it is backed up and
 * restored together with the certificates.
 *
 * @param trusted the CAs that everybody is given
 * @param distributed those of them that everybody is known to have
 * @param overlap the time that clients get to load the files of the current step
 * @param clientAuth the time that clients get to load their certificates before members demand them
 * @param heldClientAuth the setting of the spec that waits for clients, or empty
 * @param ordered whether cert-manager's Certificates may exist
 * @param issuesForClients whether the operator's CA issues certificates for agents and KvorumUsers
 */
record TrustState(
    Phase phase,
    Bundle trusted,
    Bundle distributed,
    Timer overlap,
    Timer clientAuth,
    String heldClientAuth,
    boolean ordered,
    boolean issuesForClients) {

  /** Since when a condition has been met. The subject identifies the condition. */
  record Timer(String subject, Instant since) {
    static final Timer STOPPED = new Timer("", Instant.EPOCH);

    /** Keeps running for the same subject, and otherwise starts when the condition is met. */
    Timer follow(String wanted, boolean met, Instant now) {
      if (subject.equals(wanted)) {
        return this;
      }
      return met ? new Timer(wanted, now) : STOPPED;
    }

    private String text() {
      return since + " " + subject;
    }

    private static Timer parse(String text) {
      int blank = text.indexOf(' ');
      return new Timer(text.substring(blank + 1), Instant.parse(text.substring(0, blank)));
    }
  }

  /** Returns empty if the Secret is missing or damaged. The mounted Secrets then give the state. */
  static Optional<TrustState> read(ClusterSecrets secrets, KvorumCluster cluster, Plane plane) {
    try {
      return secrets
          .find(Names.trustState(cluster.getMetadata().getName(), plane))
          .map(TrustState::parse);
    } catch (IllegalArgumentException | IndexOutOfBoundsException | DateTimeException damaged) {
      return Optional.empty();
    }
  }

  private static TrustState parse(Secret secret) {
    return new TrustState(
        Phase.valueOf(Secrets.value(secret, "phase")),
        Bundle.parse(Secrets.value(secret, "trusted.crt")),
        Bundle.parse(Secrets.value(secret, "distributed.crt")),
        Timer.parse(Secrets.value(secret, "overlap")),
        Timer.parse(Secrets.value(secret, "client-auth")),
        Secrets.value(secret, "held-client-auth"),
        Boolean.parseBoolean(Secrets.value(secret, "ordered")),
        Boolean.parseBoolean(Secrets.value(secret, "issues-for-clients")));
  }

  void write(ClusterSecrets secrets, KvorumCluster cluster, Plane plane) {
    Map<String, String> data = new TreeMap<>();
    data.put("phase", phase.name());
    data.put("trusted.crt", trusted.pem());
    data.put("distributed.crt", distributed.pem());
    data.put("overlap", overlap.text());
    data.put("client-auth", clientAuth.text());
    data.put("held-client-auth", heldClientAuth);
    data.put("ordered", Boolean.toString(ordered));
    data.put("issues-for-clients", Boolean.toString(issuesForClients));
    data.values().removeIf(String::isEmpty);
    secrets.write(Secrets.trustState(cluster, plane, data), Owners.controlledBy(cluster));
  }

  TrustState in(Phase next) {
    return new TrustState(
        next, trusted, distributed, overlap, clientAuth, heldClientAuth, ordered, issuesForClients);
  }
}
