package io.kvorum.operator.injection.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class InjectionWatchTest {
  private static final Instant MADE = Instant.parse("2026-03-01T12:00:00Z");

  private final List<PlannedEvent> events = new ArrayList<>();

  private InjectionWatch watch(Duration age) {
    return new InjectionWatch(
        Clock.fixed(MADE.plus(age), ZoneOffset.UTC), asked -> Optional.of(Examples.cluster("")).filter(one -> asked.name().equals("kv")), Examples.DEFAULTS,
        (event, about) -> events.add(event));
  }

  private static Pod pod(String cluster, String more) {
    return Serialization.unmarshal(
        "apiVersion: v1\nkind: Pod\nmetadata: {name: a, namespace: shop, uid: u1, creationTimestamp: '" + MADE + "', labels: {kvorum.io/inject: '" + cluster + "'}}\n"
            + "spec: {" + (more.contains("initContainers") ? more : "") + "containers: [{name: a, image: a}]}\n" + (more.contains("phase") ? more : ""),
        Pod.class);
  }

  @Test
  void aPodThatWantsNoAgentGetsNoEvent() {
    watch(Duration.ofSeconds(10)).report(List.of(pod("false", "")), whole -> whole);

    assertThat(events).isEmpty();
  }

  @Test
  void aPodWithoutAnAgentIsToldOnceWithTheReason() {
    InjectionWatch watch = watch(Duration.ofSeconds(10));
    watch.report(List.of(pod("none", "")), whole -> whole);
    watch.report(List.of(pod("none", "")), whole -> whole);

    assertThat(events)
        .containsExactly(
            new PlannedEvent(EventReason.INJECTION_MISSING, "", "no kvorum-agent: there is no KvorumCluster shop/none that this operator watches"));
    assertThat(EventReason.INJECTION_MISSING.text()).isEqualTo("InjectionMissing");
  }

  @Test
  void aPodThatTheWebhookMissedIsToldSo() {
    watch(Duration.ofSeconds(10)).report(List.of(pod("kv", "")), whole -> whole);

    assertThat(events).singleElement().satisfies(event -> assertThat(event.message()).contains("the webhook was not called or did not respond"));
  }

  @Test
  void theWarningsOfAnInjectedPodBecomeOneEvent() {
    Pod pod = pod("kv", "initContainers: [{name: kvorum-agent}], ");
    pod.getMetadata().setAnnotations(Map.of("kvorum.io/injection-warnings", "one\ntwo"));
    InjectionWatch watch = watch(Duration.ZERO);
    watch.report(List.of(pod), whole -> whole);
    watch.report(List.of(pod), whole -> whole);

    assertThat(events).containsExactly(new PlannedEvent(EventReason.INJECTION_INCOMPLETE, "", "one | two"));
  }

  @Test
  void aPodThatWasJustMadeIsLookedAtAgain() {
    watch(Duration.ofSeconds(2)).report(List.of(pod("none", "")), whole -> whole);
    assertThat(events).isEmpty();
    watch(InjectionWatch.GRACE).report(List.of(pod("none", "")), whole -> whole);
    assertThat(events).hasSize(1);
  }

  @Test
  void nothingIsToldOfAPodWithAnAgentOrOneThatHasEnded() {
    InjectionWatch watch = watch(Duration.ofSeconds(10));
    watch.report(List.of(pod("kv", "initContainers: [{name: kvorum-agent}], ")), whole -> whole);
    watch.report(List.of(pod("kv", "status: {phase: Succeeded}\n")), whole -> whole);

    assertThat(events).isEmpty();
  }
}
