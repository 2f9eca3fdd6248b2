package io.kvorum.operator.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.operator.cluster.status.StatusAuthor;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.Names;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Tells whether an operator keeps a cluster's status current. That is so while the process that
 * wrote the status renews the leader election Lease.
 *
 * <p>Ages are measured with the API server's clock, because the user's may be wrong. A gap that a
 * restart of the operator explains gets a note, and a longer one a warning.
 */
final class OperatorCheck {
  private static final String LEASE_API = "/apis/coordination.k8s.io/v1";

  /** An operator that has not renewed its Lease for this long has exited. */
  private static final Duration EXPIRED = Duration.ofSeconds(15);

  /** A restarted operator has reconciled every cluster within this time. */
  private static final Duration RESTART = Duration.ofSeconds(60);

  private final KubernetesApi api;

  OperatorCheck(KubernetesApi api) {
    this.api = api;
  }

  /** Returns a line for the user, or nothing if the status is current or nobody can tell. */
  Optional<String> doubt(KvorumCluster cluster) {
    Optional<StatusAuthor> author = StatusAuthor.of(cluster.known());
    try {
      if (author.isPresent()) {
        return author.get().leaseNamespace().isEmpty() ? Optional.empty() : signed(author.get());
      }
      return neverReconciled(cluster);
    } catch (IOException e) {
      return isStatus(e, HttpURLConnection.HTTP_FORBIDDEN)
          ? Optional.empty()
          : note("cannot check that an operator keeps this status current: " + e.getMessage());
    }
  }

  private Optional<String> signed(StatusAuthor author) throws IOException {
    String namespace = author.leaseNamespace();
    String check = "check kubectl -n " + namespace + " get pods";
    JsonNode lease;
    try {
      lease = api.get(KubernetesApi.path(LEASE_API, namespace, "leases/" + Names.FIELD_MANAGER));
    } catch (IOException e) {
      // The permission to read a public Lease is removed together with the operator.
      if (isStatus(e, HttpURLConnection.HTTP_NOT_FOUND)
          || (author.publicLease() && isStatus(e, HttpURLConnection.HTTP_FORBIDDEN))) {
        return warning(
            "the operator's Lease in "
                + namespace
                + ", or the permission to read it, is gone, so the operator was probably"
                + " uninstalled; install it again");
      }
      throw e;
    }
    Instant renewed = renewed(lease);
    Duration silent = Duration.between(renewed, api.now());
    String holder = lease.at("/spec/holderIdentity").asText("");
    if (holder.isEmpty() || silent.compareTo(EXPIRED) > 0) {
      String stopped = "no operator has run since " + Api.time(renewed);
      return silent.compareTo(RESTART) > 0
          ? warning(stopped + "; it is uninstalled, scaled to zero or failing, so " + check)
          : note(stopped + ", so this status may be out of date; it may be restarting");
    }
    if (holder.equals(author.identity())) {
      return Optional.empty();
    }
    Instant acquired = time(lease.at("/spec/acquireTime"));
    return Duration.between(acquired, time(lease.at("/spec/renewTime"))).compareTo(RESTART) > 0
        ? warning(
            "the running operator does not reconcile this cluster; check that its watchNamespaces"
                + " includes "
                + api.namespace()
                + ", and read its log")
        : note(
            "an operator took over at "
                + Api.time(acquired)
                + " and has not reconciled this cluster yet; if that repeats, "
                + check);
  }

  private Optional<String> neverReconciled(KvorumCluster cluster) throws IOException {
    Instant created = Instant.parse(cluster.getMetadata().getCreationTimestamp());
    return Duration.between(created, api.now()).compareTo(RESTART) > 0
        ? warning(
            "no operator has reconciled this cluster; check that a current one runs, and that its"
                + " watchNamespaces includes "
                + api.namespace())
        : note("no operator has reconciled this new cluster yet");
  }

  /** Prefers the API server's own record of the last write to the operator's clock. */
  private static Instant renewed(JsonNode lease) {
    List<Instant> writes = new ArrayList<>();
    lease.at("/metadata/managedFields").forEach(entry -> writes.add(time(entry.path("time"))));
    return writes.stream()
        .max(Comparator.naturalOrder())
        .orElseGet(() -> time(lease.at("/spec/renewTime")));
  }

  private static Instant time(JsonNode text) {
    return text.isTextual() ? Instant.parse(text.asText()) : Instant.EPOCH;
  }

  private static boolean isStatus(IOException failure, int code) {
    return failure instanceof KubernetesApi.StatusException status && status.code() == code;
  }

  /** Returns the line for a status that nothing keeps current. */
  static Optional<String> warning(String why) {
    return Optional.of("Warning:   nothing keeps this status current, so it may be wrong: " + why);
  }

  private static Optional<String> note(String text) {
    return Optional.of("Note:      " + text);
  }
}
