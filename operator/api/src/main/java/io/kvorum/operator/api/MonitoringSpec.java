package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.util.Map;

/** Objects for Prometheus and Grafana, made only when their kinds exist. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record MonitoringSpec(
    @JsonPropertyDescription("Make a ServiceMonitor, so that Prometheus reads every member's metrics.")
        @Default("false") Boolean serviceMonitor,
    @JsonPropertyDescription("Make a PrometheusRule with alerts: members missing, no majority, no leader, database nearly full, slow disk.")
        @Default("false") Boolean prometheusRule,
    @JsonPropertyDescription("More labels of both. kube-prometheus-stack looks at objects with {release: ITS_RELEASE} alone.")
        @Size(max = 64) Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels,
    @JsonPropertyDescription("Has no effect. For Grafana dashboards, set dashboards.enabled in the operator's Helm chart.")
        @Default("false") Boolean dashboard) {
  /** None of them. */
  public static final MonitoringSpec NONE = new MonitoringSpec(null, null, null, null);

  public MonitoringSpec {
    serviceMonitor = serviceMonitor != null && serviceMonitor;
    prometheusRule = prometheusRule != null && prometheusRule;
    labels = labels == null ? Map.of() : Map.copyOf(labels);
    dashboard = dashboard != null && dashboard;
  }
}
