package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.keys.Key;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnnotationSpellingTest {
  private static final String SPEC = "containers: [{name: web, ports: [{containerPort: 80}]}]";

  @ParameterizedTest
  @CsvSource({
    "prefix, did you mean kvorum.io/prefixes?",
    "regsiter, did you mean kvorum.io/register?",
    "staleReads, did you mean kvorum.io/stale-reads?",
    "DNS, did you mean kvorum.io/dns?",
    "resources, did you mean kvorum.io/agent-resources?",
    "inject, only the label of that name counts",
    "colour, remove it"
  })
  void anUnknownAnnotationGetsAdvice(String name, String advice) {
    assertThat(InjectedPod.of("other.io/prefix: a, kvorum.io/" + name + ": a", SPEC).warnings())
        .containsExactly("the unknown annotation kvorum.io/" + name + " is ignored; " + advice);
  }

  @Test
  void aRefusalNamesTheMistypedAnnotationAndNoKnownOne() {
    Pod pod = InjectedPod.request("kvorum.io/prefix: a/", SPEC);
    for (Key<?> known : InjectionKeys.OF_PODS) {
      pod.getMetadata().getAnnotations().put(known.name(), "a/");
    }
    assertThat(Pods.reasons(Pods.decide(pod, Pods.cluster(""))))
        .filteredOn(reason -> reason.contains("unknown annotation"))
        .singleElement()
        .asString()
        .contains("kvorum.io/prefix is ignored");
  }

  @Test
  void listsMayHaveSpacesLinesAndATrailingComma() {
    InjectedPod injected =
        InjectedPod.of(
            """
            kvorum.io/prefixes: "a/, b/\\nc/,", kvorum.io/mirror: "a/\\nb/ ,\\n c/,", kvorum.io/register: web,
              kvorum.io/register-metadata: "zone = a\\r\\nnote=b = c,", kvorum.io/agent-resources: "cpu = 1\\nmemory= 1Gi,"\
            """,
            SPEC);
    assertThat(injected.arguments("--mirror=", "--register-metadata="))
        .map(argument -> argument.split("=", 2)[1])
        .containsExactly("a/", "b/", "c/", "zone=a", "note=b = c");
    assertThat(injected.agent().getResources().getRequests())
        .containsEntry("cpu", new Quantity("1"))
        .containsEntry("memory", new Quantity("1Gi"));
  }

  @Test
  void aCommentGrantsNothing() {
    InjectedPod injected =
        InjectedPod.of("kvorum.io/prefixes: \"# ours, s\\na/ # cart, t\\n#\\nb#c/\"", SPEC);
    assertThat(injected.arguments("--mirror=")).containsExactly("--mirror=a/", "--mirror=b#c/");
    assertThat(injected.warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "prefixes, a/ b/",
    "prefixes, - a/",
    "prefixes, [a/]",
    "prefixes, #a/",
    "mirror, services/a/ services/b/",
    "register-metadata, weight=10 zone=a"
  })
  void anItemThatLooksLikeSeveralGetsAWarning(String name, String item) {
    String annotations = "kvorum.io/register: web, kvorum.io/%s: '%s'".formatted(name, item);
    assertThat(InjectedPod.of(annotations, SPEC).warnings())
        .anyMatch(warning -> warning.contains(name + ": \"" + item + "\" is taken literally"));
  }

  @Test
  void aCapitalLetterOrAUnitCostsNoAgent() {
    String annotations =
        "kvorum.io/register: web, kvorum.io/drain-seconds: 10s, kvorum.io/prefixes: a/,"
            + " kvorum.io/stale-reads: 'True'";
    InjectedPod injected = InjectedPod.of(annotations, SPEC);
    assertThat(injected.arguments("--stale-reads")).hasSize(1);
    var hook = injected.pod().getSpec().getContainers().getFirst().getLifecycle().getPreStop();
    assertThat(hook.getHttpGet().getPath()).startsWith("/drain?seconds=10&");
  }

  @Test
  void anAnnotationThatIsWrittenAsALabelGetsAWarning() {
    Pod pod = InjectedPod.request("", SPEC);
    pod.getMetadata().getLabels().put("kvorum.io/register", "web");
    assertThat(InjectedPod.of(pod, "0.9.0", InjectedPod.DNS).warnings())
        .containsExactly("the label kvorum.io/register is ignored; make it an annotation");
  }

  @Test
  void falseMeansNoUnlessAClusterHasThatName() {
    Pod pod = InjectedPod.request("", SPEC);
    pod.getMetadata().getLabels().put("kvorum.io/inject", "false");
    KvorumCluster cluster = Pods.cluster("");
    assertThat(Pods.decide(pod, cluster)).isEqualTo(new Outcome.Present());
    cluster.getMetadata().setName("false");
    assertThat(Pods.decide(pod, cluster)).isInstanceOf(Outcome.Patched.class);
  }
}
