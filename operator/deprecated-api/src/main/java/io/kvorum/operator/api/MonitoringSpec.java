package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.util.Map;

/** Objects for Prometheus and Grafana, made only when their kinds exist. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record MonitoringSpec(
    @JsonPropertyDescription("Whether to create a ServiceMonitor, so that Prometheus scrapes every member's metrics.")
        @Default("false") Boolean serviceMonitor,
    @JsonPropertyDescription(
        "Whether to create a PrometheusRule with alerts for missing members, a lost quorum, no leader, a nearly full database and a slow disk.")
        @Default("false") Boolean prometheusRule,
    @JsonPropertyDescription("Additional labels for both resources. kube-prometheus-stack selects only resources with {release: ITS_RELEASE_NAME}.")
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
