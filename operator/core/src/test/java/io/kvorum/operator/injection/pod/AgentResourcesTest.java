package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.LimitRange;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Injection never makes a namespace reject a pod: the agent fits, or the pod gets none. */
class AgentResourcesTest {
  private static final KvorumCluster CLUSTER = Pods.cluster("  auth: {enabled: true}\n");
  private static final long SEED = Long.getLong("kvorum.seed", 7);
  private static final int TRIES =
      Integer.getInteger("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 400 : 3_000);

  private record Namespace(List<LimitRange> ranges) implements InjectionContext {
    @Override
    public Optional<KvorumCluster> cluster(ClusterRef asked) {
      return Optional.of(CLUSTER);
    }

    @Override
    public List<LimitRange> limitRanges(String namespace) {
      return ranges;
    }

    Outcome decide(Pod pod) {
      return Injection.decide(pod, "shop", this, Examples.DEFAULTS);
    }
  }

  @ParameterizedTest(name = "{0}: {1} {2}")
  @CsvSource(
      delimiter = '|',
      value = {
        "{type: Container, max: {memory: 256Mi}} | memory 192Mi 256Mi | 33554432",
        "{type: Container, max: {memory: 192Mi}} | memory 192Mi 192Mi | 25165824",
        "{type: Container, max: {memory: 1Gi}} | memory 192Mi 512Mi | 67108864",
        "{type: Container, min: {memory: 256Mi}} | memory 256Mi 512Mi | 67108864",
        "{type: Container, min: {memory: 1Gi}} | memory 1Gi 1Gi | 134217728",
        "{type: Container, maxLimitRequestRatio: {memory: 2}} | memory 192Mi 384Mi | 50331648",
        "{type: Container, maxLimitRequestRatio: {memory: 1}} | memory 192Mi 192Mi | 25165824",
        "{type: Container, maxLimitRequestRatio: {cpu: 3}, default: {cpu: 300m}} | cpu 50m 150m |"
            + " 67108864",
        "{type: Container, maxLimitRequestRatio: {cpu: 1}, default: {cpu: 300m}} | cpu 100m 100m |"
            + " 67108864",
        "{type: Container, max: {cpu: 100m}} | cpu 50m 100m | 67108864",
        "{type: Pod, max: {memory: 1280Mi}} | memory 192Mi 256Mi | 33554432",
      })
  void theAgentFitsIntoItsNamespaceAndItsCopyIntoTheAgent(
      String item, String resources, long copy) {
    List<LimitRange> ranges = List.of(LimitRanger.range("few", item));
    Pod pod =
        LimitRanger.defaulted(
            Pods.web(
                "",
                "  containers: [{name: web, image: a, resources: {limits: {memory: 1Gi, cpu:"
                    + " 100m}, requests: {cpu: 99m}}}]\n"),
            item.contains("Container, max") ? List.of() : ranges);
    Pod patched = Pods.patched(pod, new Namespace(ranges).decide(pod));

    String[] expected = resources.split(" ");
    Container agent = patched.getSpec().getInitContainers().getFirst();
    assertThat(agent.getResources().getRequests())
        .containsEntry(expected[0], new Quantity(expected[1]));
    assertThat(agent.getResources().getLimits())
        .containsEntry(expected[0], new Quantity(expected[2]));
    assertThat(agent.getArgs()).contains("--mirror-max-bytes=" + copy);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      value = {
        "{type: Container, max: {memory: 128Mi}} | an agent needs 192Mi of memory, but the"
            + " namespace's LimitRange few allows it only 128Mi; raise the limit there",
        "{type: Pod, max: {memory: 200Mi}} | an agent needs 192Mi of memory, but the namespace's"
            + " LimitRange few allows it only 100Mi; raise the limit there",
        "{type: Pod, max: {memory: 50Mi}} | an agent needs 192Mi of memory, but the namespace's"
            + " LimitRange few allows it only 0; raise the limit there",
        "{type: Container, max: {cpu: 20m}} | an agent needs 100m of cpu, but the namespace's"
            + " LimitRange few allows it only 20m; raise the limit there",
      })
  void whereAnAgentCannotLiveThePodGoesWithoutOne(String item, String reason) {
    Pod pod =
        Pods.web(
            "",
            "  containers: [{name: web, image: a, resources: {limits: {memory: 100Mi, cpu:"
                + " 10m}}}]\n");

    assertThat(Pods.reasons(new Namespace(List.of(LimitRanger.range("few", item))).decide(pod)))
        .containsExactly(reason);
  }

  @Test
  void aPodWhoseRequestsLeaveLessThanTheMinimumGoesWithoutAnAgent() {
    LimitRange range =
        LimitRanger.range(
            "few", "{type: Container, min: {memory: 100Mi}}", "{type: Pod, max: {memory: 400Mi}}");
    Pod pod =
        Pods.web(
            "",
            """
              containers:
              - {name: web, image: a, resources: {limits: {memory: 100Mi}}}
              - {name: cache, image: a, resources: {requests: {memory: 250Mi}}}
            """);

    assertThat(
            Pods.reasons(
                new Namespace(List.of(range)).decide(LimitRanger.defaulted(pod, List.of(range)))))
        .containsExactly(
            "an agent needs 100Mi of memory, but the namespace's LimitRange few allows it only"
                + " 50Mi; raise the limit there");
  }

  @Test
  void whoAskedForMoreIsTold() {
    List<LimitRange> ranges =
        List.of(
            LimitRanger.range("few", "{type: Container, max: {memory: 256Mi}}"),
            LimitRanger.range("disk", "{type: Container, max: {cpu: 2}}"));
    Outcome outcome =
        new Namespace(ranges)
            .decide(Pods.web("    kvorum.io/agent-resources: memory=1Gi\n", Pods.PLAIN));

    assertThat(((Outcome.Patched) outcome).warnings())
        .containsExactly(
            "kvorum.io/agent-resources: 256Mi of memory instead of 1Gi, because of the namespace's"
                + " LimitRange few");
    assertThat(
            ((Outcome.Patched) new Namespace(ranges).decide(Pods.web("", Pods.PLAIN))).warnings())
        .isEmpty();
  }

  /** A quota on requests refuses a pod with a container that has none. */
  @Test
  void whatAQuotaDemandsOfTheOthersIsSaidOfTheAgentToo() {
    String asked =
        "    kvorum.io/agent-resources: '{\"limits\": {\"ephemeral-storage\": \"1Gi\"}}'\n";
    Pod pod =
        Pods.web(
            asked,
            "  containers: [{name: web, image: a, resources: {limits: {memory: 1Gi}, requests:"
                + " {memory: 1Gi, cpu: 10m}}}]\n");
    ResourceRequirements agent =
        Pods.patched(pod, new Namespace(List.of()).decide(pod))
            .getSpec()
            .getInitContainers()
            .getFirst()
            .getResources();

    assertThat(agent.getLimits())
        .containsEntry("memory", new Quantity("512Mi"))
        .doesNotContainKey("cpu");
    assertThat(agent.getRequests())
        .containsEntry("memory", new Quantity("192Mi"))
        .containsEntry("cpu", new Quantity("50m"));
  }

  /** The API server rejects a pod whose containers request more than the pod-level resources. */
  @Test
  void aPodWithResourcesOfItsOwnGrowsByTheAgent() {
    Pod pod =
        Pods.web(
            "",
            "  resources: {requests: {cpu: 1, memory: 1Gi}, limits: {cpu: 2, memory: 1Gi}}\n"
                + "  containers: [{name: web, image: a, resources: {requests: {memory: 1Gi}}}]\n");
    Pod patched = Pods.patched(pod, new Namespace(List.of()).decide(pod));

    assertThat(patched.getSpec().getInitContainers().getFirst().getResources().getLimits())
        .containsEntry("cpu", new Quantity("1"));
    assertThat(patched.getSpec().getResources().getRequests())
        .isEqualTo(Map.of("cpu", new Quantity("1050m"), "memory", new Quantity("1216Mi")));
    assertThat(patched.getSpec().getResources().getLimits())
        .isEqualTo(Map.of("cpu", new Quantity("3"), "memory", new Quantity("1536Mi")));
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
                                   |                                         | 250m | 512Mi
          cpu=100m,memory=256Mi    |                                         | 100m | 256Mi
          cpu=2                    |                                         | 2    | 512Mi
          {"limits":{"cpu":"0.5"}} |                                         | 0.5  | 192Mi
                                   | {type: Container, min: {cpu: 300m}}     | 300m | 512Mi
                                   | {type: Pod, max: {memory: 1280Mi}}      | 250m | 256Mi
                                   | {type: Pod, max: {cpu: 2100m}}          | 100m | 512Mi
                                   | {type: Container, maxLimitRequestRatio: {cpu: 3, memory: 1}} | 250m | 512Mi
          """)
  void aGuaranteedPodStaysGuaranteed(String asked, String item, String cpu, String memory) {
    Pod pod =
        Pods.web(
            asked == null ? "" : "    kvorum.io/agent-resources: '" + asked + "'\n",
            "  containers: [{name: web, resources: {limits: {cpu: 2, memory: 1Gi}, requests: {cpu:"
                + " 2000m, memory: 1024Mi}}}]\n");
    List<LimitRange> ranges = item == null ? List.of() : List.of(LimitRanger.range("few", item));
    Pod patched = Pods.patched(pod, new Namespace(ranges).decide(pod));

    ResourceRequirements agent = patched.getSpec().getInitContainers().getFirst().getResources();
    assertThat(agent.getRequests())
        .isEqualTo(agent.getLimits())
        .isEqualTo(Map.of("cpu", new Quantity(cpu), "memory", new Quantity(memory)));
  }

  @Test
  void aPodThatIsGuaranteedAsAWholeStaysSo() {
    Pod pod =
        Pods.web(
            "",
            "  resources: {requests: {cpu: 1, memory: 1Gi}, limits: {cpu: 1, memory: 1Gi}}\n"
                + Pods.PLAIN);
    ResourceRequirements whole =
        Pods.patched(pod, new Namespace(List.of()).decide(pod)).getSpec().getResources();

    assertThat(whole.getRequests())
        .isEqualTo(whole.getLimits())
        .isEqualTo(Map.of("cpu", new Quantity("1250m"), "memory", new Quantity("1536Mi")));
  }

  @Test
  @Tag("randomized")
  void noAgentKeepsAPodFromRunning() {
    Random random = new Random(SEED);
    int admitted = 0;
    int helped = 0;
    for (int i = 0; i < TRIES; i++) {
      List<LimitRange> ranges =
          random.nextBoolean()
              ? List.of(anyRange(random, "a"))
              : List.of(anyRange(random, "a"), anyRange(random, "b"));
      Pod pod = LimitRanger.defaulted(anyPod(random), ranges);
      if (!LimitRanger.refusals(pod, ranges).isEmpty()) {
        continue;
      }
      admitted++;
      if (new Namespace(ranges).decide(pod) instanceof Outcome.Patched outcome) {
        helped++;
        Pod patched = LimitRanger.defaulted(Pods.patched(pod, outcome), ranges);
        assertThat(LimitRanger.refusals(patched, ranges))
            .as("seed %s, try %s: %s with %s", SEED, i, pod.getSpec(), ranges)
            .isEmpty();
      }
    }
    assertThat(admitted).isGreaterThan(TRIES / 20);
    assertThat(helped).isBetween(admitted / 4, admitted - 1);
  }

  private static LimitRange anyRange(Random random, String name) {
    String type = random.nextInt(3) == 0 ? "Pod" : "Container";
    StringBuilder item = new StringBuilder("{type: " + type);
    boolean container = type.equals("Container");
    for (String kind : List.of("min", "max", "maxLimitRequestRatio", "default")) {
      if (random.nextInt(3) == 0 && (container || !kind.equals("default"))) {
        item.append(", ")
            .append(kind)
            .append(": {")
            .append(
                switch (kind) {
                  case "min" ->
                      "memory: "
                          + pick(random, "10Mi", "100Mi", "300Mi")
                          + ", cpu: "
                          + pick(random, "1m", "60m");
                  case "max" ->
                      "memory: "
                          + pick(random, "100Mi", "200M", "400Mi", "3Gi")
                          + ", cpu: "
                          + pick(random, "40m", "100m", "3");
                  case "default" ->
                      pick(random, "memory: 90Mi", "cpu: 90m", "memory: 250Mi, cpu: 1");
                  default ->
                      pick(
                          random,
                          "cpu: 1",
                          "cpu: 1.1",
                          "memory: 1.3",
                          "memory: 1, cpu: 3",
                          "memory: 7, cpu: 2.7");
                })
            .append("}");
      }
    }
    return LimitRanger.range(name, item.append("}").toString());
  }

  private static Pod anyPod(Random random) {
    String resources = "resources: {requests: {memory: %s, cpu: %s}, limits: {%s}}";
    StringBuilder spec = new StringBuilder();
    for (String part : List.of("initContainers", "containers")) {
      spec.append("  ").append(part).append(":\n");
      for (int i = 0; i <= random.nextInt(2); i++) {
        String limits = pick(random, "", "memory: 100Mi", "memory: 120Mi, cpu: 100m", "cpu: 200m");
        spec.append("  - {name: ")
            .append(part.toLowerCase(Locale.ROOT))
            .append(i)
            .append(", image: a")
            .append(
                part.equals("initContainers") && random.nextBoolean()
                    ? ", restartPolicy: Always"
                    : "")
            .append(
                random.nextInt(3) == 0
                    ? ""
                    : ", "
                        + resources.formatted(
                            pick(random, "10Mi", "100Mi"), pick(random, "10m", "90m"), limits))
            .append("}\n");
      }
    }
    return Pods.web("", spec.toString());
  }

  private static String pick(Random random, String... texts) {
    return texts[random.nextInt(texts.length)];
  }
}
