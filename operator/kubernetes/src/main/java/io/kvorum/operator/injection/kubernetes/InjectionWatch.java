package io.kvorum.operator.injection.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.injection.pod.Injection;
import io.kvorum.operator.injection.pod.InjectionContext;
import io.kvorum.operator.injection.pod.Outcome;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.users.identity.AgentContainer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Tells, once each, of pods that ask for an agent and have none, or got it with warnings. */
public final class InjectionWatch {
  /** The cluster may be applied in the same breath as the pods that ask it; then its absence is not the reason any more. */
  static final Duration GRACE = Duration.ofSeconds(5);

  /** The most pods that one call reports, each with a few requests. */
  private static final int REPORTS_MAX = 50;
  private static final Set<String> ENDED = Set.of("Succeeded", "Failed");

  private final Clock clock;
  private final InjectionContext facts;
  private final Defaults defaults;
  private final BiConsumer<PlannedEvent, HasMetadata> events;
  private final Set<String> told = new HashSet<>();

  public InjectionWatch(
      Clock clock, InjectionContext facts, Defaults defaults, BiConsumer<PlannedEvent, HasMetadata> events) {
    this.clock = clock;
    this.facts = facts;
    this.defaults = defaults;
    this.events = events;
  }

  /**
   * Reports the pods that are due. Not thread-safe.
   *
   * @param cached all pods that ask for an agent, which lack most fields
   * @param read returns the whole pod, or null if it is gone
   */
  public void report(List<Pod> cached, UnaryOperator<Pod> read) {
    List<Pod> due = cached.stream().filter(this::isDue).toList();
    told.retainAll(due.stream().map(pod -> pod.getMetadata().getUid()).collect(Collectors.toSet()));
    for (Pod pod : due.stream().filter(one -> !told.contains(one.getMetadata().getUid())).limit(REPORTS_MAX).toList()) {
      if (AgentContainer.isIn(pod)) {
        events.accept(new PlannedEvent(EventReason.INJECTION_INCOMPLETE, "", String.join(" | ", Injection.warnings(pod))), pod);
      } else {
        Optional.ofNullable(read.apply(pod)).filter(whole -> whole.getMetadata().getUid().equals(pod.getMetadata().getUid())).ifPresent(this::reportMissing);
      }
      told.add(pod.getMetadata().getUid());
    }
  }

  private boolean isDue(Pod pod) {
    if (pod.isMarkedForDeletion() || (pod.getStatus() != null && ENDED.contains(String.valueOf(pod.getStatus().getPhase())))) {
      return false;
    }
    return AgentContainer.isIn(pod)
        ? !Injection.warnings(pod).isEmpty() : !clock.instant().isBefore(Instant.parse(pod.getMetadata().getCreationTimestamp()).plus(GRACE));
  }

  private void reportMissing(Pod pod) {
    String why = switch (Injection.decide(pod, pod.getMetadata().getNamespace(), facts, defaults)) {
      case Outcome.Refused(List<String> reasons) -> "no kvorum-agent: " + String.join("; ", reasons);
      case Outcome.Patched patched ->
          "no kvorum-agent, although nothing forbids it: the webhook was not called or did not respond when the pod was created, or the label"
              + " was added later; create the pod again to give it an agent";
      case Outcome.Present() -> "";
    };
    if (!why.isEmpty()) {
      events.accept(new PlannedEvent(EventReason.INJECTION_MISSING, "", why), pod);
    }
  }
}
