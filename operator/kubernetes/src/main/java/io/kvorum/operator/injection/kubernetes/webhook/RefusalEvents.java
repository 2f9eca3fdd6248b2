package io.kvorum.operator.injection.kubernetes.webhook;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.kvorum.operator.injection.pod.InjectionContext;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.users.identity.Declaration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/**
 * Shows the refusals of the webhook as Events of the cluster that was asked for. A review has no
 * time for another request, so they are sent later. Thread-safe.
 */
public final class RefusalEvents {
  /** Further refusals are dropped until the next {@link #publish}. Controllers repeat theirs. */
  private static final int WAITING_MAX = 32;

  private final Map<String, Declaration> waiting = new ConcurrentHashMap<>();

  /** Notes one refusal. */
  public void add(Declaration asked, String message) {
    if (waiting.size() < WAITING_MAX) {
      waiting.put(message, asked);
    }
  }

  /** Sends the noted refusals. A namespace that the cluster does not admit cannot write to it. */
  public void publish(InjectionContext facts, BiConsumer<PlannedEvent, HasMetadata> events) {
    for (Map.Entry<String, Declaration> refusal : Map.copyOf(waiting).entrySet()) {
      waiting.remove(refusal.getKey());
      Declaration asked = refusal.getValue();
      String owner = asked.cluster().namespace();
      PlannedEvent event = new PlannedEvent(EventReason.INJECTION_REFUSED, "", refusal.getKey());
      facts
          .cluster(asked.cluster())
          .filter(cluster ->
              owner.equals(asked.namespace())
                  || cluster.getSpec().injection().admits(owner, asked.namespace()))
          .ifPresent(cluster -> events.accept(event, cluster));
    }
  }
}
