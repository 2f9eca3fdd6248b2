package io.kvorum.operator.console.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.events.v1.Event;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.console.ClusterEvent;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.kubernetes.Caches;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Names;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;

/** Reads the Events of a cluster and of its pods, operations and backups. */
final class ClusterEvents {
  private static final Logger LOG = Logger.getLogger(ClusterEvents.class.getName());

  /** The maximum number of Events that each list request returns. */
  private static final long LIST_LIMIT = 1_000;

  private static final int EVENTS_MAX = 100;

  private static final List<String> SELECTORS =
      List.of("reportingController=" + Api.GROUP + "/" + Names.FIELD_MANAGER, "regarding.kind=Pod");

  private final KubernetesClient client;
  private final Caches caches;

  ClusterEvents(KubernetesClient client, Caches caches) {
    this.client = client;
    this.caches = caches;
  }

  /** Returns the most recent Events, newest first, or none if they cannot be read. */
  List<ClusterEvent> of(ClusterRef cluster) {
    Set<String> objects = objects(cluster);
    try {
      return SELECTORS.stream()
          .flatMap(selector -> read(cluster.namespace(), selector))
          .filter(event -> event.getRegarding() != null && objects.contains(object(event)))
          .sorted(Comparator.comparing(ClusterEvents::last).reversed())
          .map(ClusterEvents::clusterEvent)
          .distinct()
          .limit(EVENTS_MAX)
          .toList();
    } catch (KubernetesClientException e) {
      LOG.log(Level.WARNING, "cannot read Events for the console: {0}", e.getMessage());
      return List.of();
    }
  }

  private Stream<Event> read(String namespace, String selector) {
    return client
        .events()
        .v1()
        .events()
        .inNamespace(namespace)
        .list(new ListOptionsBuilder().withFieldSelector(selector).withLimit(LIST_LIMIT).build())
        .getItems()
        .stream();
  }

  private Set<String> objects(ClusterRef cluster) {
    String namespace = cluster.namespace();
    Set<String> objects = new HashSet<>();
    objects.add("KvorumCluster/" + cluster.name());
    caches.pods(namespace, cluster.name()).stream()
        .map(ClusterEvents::name)
        .forEach(name -> objects.addAll(List.of("Pod/" + name, "KvorumMember/" + name)));
    caches.operations(namespace, cluster.name()).stream()
        .map(operation -> "KvorumOperation/" + name(operation))
        .forEach(objects::add);
    caches.backups(namespace).stream()
        .filter(backup -> backup.getSpec().clusterRef().equals(cluster.name()))
        .map(backup -> "KvorumBackup/" + name(backup))
        .forEach(objects::add);
    caches.schedules(namespace).stream()
        .filter(schedule -> schedule.getSpec().clusterRef().equals(cluster.name()))
        .map(schedule -> "KvorumBackupSchedule/" + name(schedule))
        .forEach(objects::add);
    return objects;
  }

  private static String name(HasMetadata object) {
    return object.getMetadata().getName();
  }

  private static String object(Event event) {
    return event.getRegarding().getKind() + "/" + event.getRegarding().getName();
  }

  /** Returns the last occurrence, which components record in one of four fields. */
  private static Instant last(Event event) {
    return Stream.of(
            event.getSeries() == null || event.getSeries().getLastObservedTime() == null
                ? null
                : event.getSeries().getLastObservedTime().getTime(),
            event.getDeprecatedLastTimestamp(),
            event.getEventTime() == null ? null : event.getEventTime().getTime(),
            event.getMetadata().getCreationTimestamp())
        .filter(Objects::nonNull)
        .findFirst()
        .map(Instant::parse)
        .orElse(Instant.EPOCH);
  }

  private static ClusterEvent clusterEvent(Event event) {
    Integer series = event.getSeries() == null ? null : event.getSeries().getCount();
    Integer count = series == null ? event.getDeprecatedCount() : series;
    return new ClusterEvent(
        Objects.requireNonNullElse(event.getType(), "Normal"),
        Objects.requireNonNullElse(event.getReason(), ""),
        Objects.requireNonNullElse(event.getNote(), ""),
        object(event),
        count == null ? 1 : Math.max(1, count),
        Api.time(last(event)));
  }
}
