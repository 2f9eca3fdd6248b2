package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.engine.ClusterEngine.Outcome;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumClusterStatus.Memory;
import io.kvorum.operator.crd.KvorumClusterStatus.Phase;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.micrometer.prometheus.PrometheusConfig;
import io.micrometer.prometheus.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every metric that the chart's dashboard and alerts query is exported by the operator. */
@SuppressWarnings("deprecation") // of the Prometheus client that Quarkus brings
class DashboardTest {
  private static final Pattern NAME = Pattern.compile("kvorum_operator_\\w+");
  private static final Path CHART = Path.of("../..", "charts", "kvorum");

  private static String told() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    Plan plan =
        new Plan(
            "Rung",
            Optional.of(new Action.DeletePod("kv-0", "uid", "why")),
            Optional.empty(),
            new Plan.Progress(Plan.Reason.BLOCKED, Optional.of(GuardId.QUORUM_REMAINS), ""),
            1,
            1,
            Memory.EMPTY,
            Map.of(),
            Map.of(),
            List.of(),
            Duration.ofSeconds(1));
    Condition condition = new Condition("Ready", Condition.Status.TRUE, "Because", "", "", 1L);
    new ClusterMetrics(registry)
        .passed(
            "shop",
            "kv",
            new Outcome(
                plan,
                "",
                KvorumClusterStatusBuilder.builder()
                    .phase(Phase.RUNNING)
                    .conditions(List.of(condition))
                    .build()),
            Duration.ofMillis(20));
    return registry.scrape();
  }

  @ParameterizedTest
  @ValueSource(strings = {"dashboards/kvorum-operator.json", "templates/prometheusrule.yaml"})
  void eachMetricThatIsAskedForExists(String file) throws IOException {
    TreeSet<String> names = new TreeSet<>();
    NAME.matcher(Files.readString(CHART.resolve(file)))
        .results()
        .forEach(match -> names.add(match.group()));
    assertThat(names).hasSizeGreaterThan(3);
    assertThat(told().lines().map(line -> line.split("[{ ]", 2)[0])).containsAll(names);
  }
}
