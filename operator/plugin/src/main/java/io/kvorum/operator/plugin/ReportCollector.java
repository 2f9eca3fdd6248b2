package io.kvorum.operator.plugin;

import static io.kvorum.operator.plugin.KubernetesApi.CORE;
import static io.kvorum.operator.plugin.KubernetesApi.KVORUM;
import static io.kvorum.operator.plugin.KubernetesApi.name;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.plugin.ContainerLog.Line;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.Text;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects the support bundle of one cluster. It never requests a Secret, and everything that it
 * writes has passed the {@link Redactor}. A part that cannot be read becomes a note.
 */
final class ReportCollector {
  /** The newest objects of one kind that are kept. */
  static final int OBJECTS_MAX = 200;

  static final int EVENTS_MAX = 2000;
  static final int JOB_PODS_MAX = 10;
  static final int LOG_LINES_MAX = 10_000;
  static final int LOG_CHARS_MAX = 2 << 20;

  private static final int OPERATOR_PODS_MAX = 5;
  private static final String OPERATOR = "app.kubernetes.io/name=kvorum-operator";
  private static final String USUAL_OPERATOR_NAMESPACE = "kvorum-system";

  private final KubernetesApi api;
  private final String cluster;
  private final ReportArchive archive;
  private final Redactor redactor = new Redactor();
  private final KubernetesSerialization serialization = new KubernetesSerialization();

  /** The objects of each file. They are written when the redactor has seen all of them. */
  private final Map<String, List<JsonNode>> files = new LinkedHashMap<>();

  ReportCollector(KubernetesApi api, String cluster, ReportArchive archive) {
    this.api = api;
    this.cluster = cluster;
    this.archive = archive;
  }

  /**
   * Fills the archive, with the logs last, because they are what can reach its size limit.
   *
   * @param operatorNamespace empty to look in all namespaces
   * @param since the age of the oldest log line; zero for no limit
   */
  void collect(String pluginVersion, Optional<String> operatorNamespace, Duration since) {
    List<JsonNode> clusters =
        keep(
            "kvorumcluster", () -> List.of(api.get(api.path(KVORUM, "kvorumclusters/" + cluster))));
    String own = Names.selector(cluster);
    list(KVORUM, "kvorummembers", own, _ -> true);
    for (String kind :
        List.of("kvorumoperations", "kvorumbackups", "kvorumbackupschedules", "kvorumusers")) {
      list(KVORUM, kind, "", this::refersToCluster);
    }
    List<JsonNode> members = list(CORE, "pods", own, _ -> true);
    for (String kind : List.of("persistentvolumeclaims", "services", "configmaps")) {
      list(CORE, kind, own, _ -> true);
    }
    list("/apis/discovery.k8s.io/v1", "endpointslices", own, _ -> true);
    list("/apis/policy/v1", "poddisruptionbudgets", own, _ -> true);
    // Other owners' policies and quotas can explain why a pod is missing or unreachable.
    list("/apis/networking.k8s.io/v1", "networkpolicies", "", _ -> true);
    list(CORE, "resourcequotas", "", _ -> true);
    list(CORE, "limitranges", "", _ -> true);
    String jobs = Names.INSTANCE + "=" + cluster + "," + BackupKeys.BACKUP_JOB;
    list("/apis/batch/v1", "jobs", jobs, _ -> true);
    String pods = api.path(CORE, "pods");
    List<JsonNode> jobPods = keep("job-pods", () -> api.list(pods, jobs));
    List<JsonNode> inspections =
        keep("inspection-pods", () -> api.list(pods, ClusterKeys.INSPECTION + "=" + cluster));
    Set<String> names =
        files.values().stream()
            .flatMap(List::stream)
            .map(KubernetesApi::name)
            .collect(Collectors.toSet());
    keep("nodes", () -> nodes(members));
    List<JsonNode> operators = keep("operator-pods", () -> operators(operatorNamespace));
    files.values().forEach(objects -> objects.forEach(redactor::learn));

    archive.add(
        "versions.txt", redactor.text(versions(pluginVersion, clusters, members, operators)));
    files.forEach(this::write);
    events(
        "events.txt",
        api.namespace(),
        about -> names.contains(about) || about.startsWith(cluster + "-"));
    Set<String> operatorNames =
        operators.stream().map(KubernetesApi::name).collect(Collectors.toSet());
    operators.stream()
        .map(pod -> pod.at("/metadata/namespace").asText())
        .distinct()
        .forEach(in -> events("operator-events-" + in + ".txt", in, operatorNames::contains));
    logs("members", members, OBJECTS_MAX, since);
    logs("operator", operators, OPERATOR_PODS_MAX, since);
    logs(
        "jobs",
        Stream.concat(jobPods.stream(), inspections.stream()).toList(),
        JOB_PODS_MAX,
        since);
  }

  private boolean refersToCluster(JsonNode object) {
    return object.at("/spec/clusterRef").asText().equals(cluster)
        && object.at("/spec/clusterNamespace").asText(api.namespace()).equals(api.namespace());
  }

  private interface Request<T> {
    T send() throws IOException;
  }

  private <T> Optional<T> attempt(String part, Request<T> request) {
    try {
      return Optional.of(request.send());
    } catch (IOException e) {
      archive.note(part, Text.shown(redactor.text(String.valueOf(e.getMessage()))));
      return Optional.empty();
    }
  }

  private List<JsonNode> list(
      String group, String kind, String labels, Predicate<JsonNode> wanted) {
    return keep(
        kind, () -> api.list(api.path(group, kind), labels).stream().filter(wanted).toList());
  }

  private List<JsonNode> keep(String file, Request<List<JsonNode>> request) {
    List<JsonNode> kept = newest(file, attempt(file, request).orElse(List.of()), OBJECTS_MAX);
    files.put(file, kept);
    return kept;
  }

  private List<JsonNode> newest(String part, List<JsonNode> all, int most) {
    if (all.size() > most) {
      archive.note(part, "only the newest " + most + " of " + all.size() + " are included");
    }
    return all.stream()
        .sorted(Comparator.comparing(ReportCollector::time))
        .skip(Math.max(0, all.size() - most))
        .toList();
  }

  /** When an Event was last seen, or another object was created. */
  private static String time(JsonNode object) {
    return Stream.of(
            "/series/lastObservedTime",
            "/lastTimestamp",
            "/eventTime",
            "/metadata/creationTimestamp")
        .map(object::at)
        .filter(JsonNode::isTextual)
        .map(JsonNode::asText)
        .findFirst()
        .orElse("");
  }

  private void write(String file, List<JsonNode> objects) {
    if (!objects.isEmpty()) {
      archive.add(
          "objects/" + file + ".yaml",
          objects.stream()
              .map(redactor::object)
              .map(serialization::asYaml)
              .collect(Collectors.joining()));
    }
  }

  private List<JsonNode> nodes(List<JsonNode> pods) {
    List<JsonNode> nodes = new ArrayList<>();
    for (String node :
        new TreeSet<>(pods.stream().map(pod -> pod.at("/spec/nodeName").asText()).toList())) {
      if (!node.isEmpty()) {
        attempt("node " + node, () -> api.get(CORE + "/nodes/" + node)).ifPresent(nodes::add);
      }
    }
    // The images on a node tell what else runs there, and nothing about this cluster.
    nodes.forEach(node -> {
      if (node.path("status") instanceof ObjectNode status) {
        status.remove("images");
      }
    });
    return nodes;
  }

  private List<JsonNode> operators(Optional<String> namespace) throws IOException {
    List<JsonNode> found;
    try {
      found =
          api.list(
              namespace.map(in -> KubernetesApi.path(CORE, in, "pods")).orElse(CORE + "/pods"),
              OPERATOR);
    } catch (KubernetesApi.StatusException e) {
      if (namespace.isPresent()) {
        throw e;
      }
      return operators(Optional.of(USUAL_OPERATOR_NAMESPACE));
    }
    if (found.isEmpty()) {
      throw new IOException(
          "there is no pod with the label %s in %s"
              .formatted(
                  OPERATOR,
                  namespace
                      .map(in -> "the namespace " + in + "; name another with --operator-namespace")
                      .orElse("any namespace")));
    }
    return found;
  }

  private String versions(
      String plugin, List<JsonNode> clusters, List<JsonNode> members, List<JsonNode> operators) {
    StringBuilder text = new StringBuilder("kubectl kvorum: " + plugin + "\n");
    attempt("version of Kubernetes", () -> api.get("/version"))
        .ifPresent(
            version -> text.append("Kubernetes: " + version.path("gitVersion").asText() + "\n"));
    clusters.forEach(
        one -> text.append("spec.version: " + one.at("/spec/version").asText() + "\n"));
    for (JsonNode pod : Stream.concat(operators.stream(), members.stream()).toList()) {
      for (JsonNode container : pod.at("/spec/containers")) {
        String id =
            ContainerLog.status(pod, container.path("name").asText()).path("imageID").asText();
        text.append("%s: %s %s".formatted(name(pod), container.path("image").asText(), id).strip())
            .append('\n');
      }
    }
    return text.toString();
  }

  private void events(String file, String namespace, Predicate<String> about) {
    attempt(file, () -> api.list(KubernetesApi.path(CORE, namespace, "events"), ""))
        .map(all ->
            all.stream()
                .filter(one -> about.test(one.at("/involvedObject/name").asText()))
                .toList())
        .map(found ->
            newest(file, found, EVENTS_MAX).stream().map(this::line).collect(Collectors.joining()))
        .ifPresent(text -> archive.add(file, text));
  }

  private String line(JsonNode event) {
    int count = event.at("/series/count").asInt(event.path("count").asInt(1));
    return "%s %s %s/%s %s%s: %s\n"
        .formatted(
            time(event),
            event.path("type").asText(),
            event.at("/involvedObject/kind").asText(),
            event.at("/involvedObject/name").asText(),
            event.path("reason").asText(),
            count > 1 ? " (" + count + " times)" : "",
            Text.shown(redactor.text(event.path("message").asText())));
  }

  /** Collects only Kvorum's own containers, because a sidecar's log could contain anything. */
  private void logs(String folder, List<JsonNode> pods, int podsMax, Duration since) {
    for (JsonNode pod : newest("logs/" + folder, pods, podsMax)) {
      for (String container : new TreeSet<>(Redactor.OWN_CONTAINERS)) {
        JsonNode status = ContainerLog.status(pod, container);
        String file = "logs/%s/%s.%s".formatted(folder, name(pod), container);
        if (!status.isMissingNode()) {
          log(file + ".log", pod, container, LogOptions.since(since));
        }
        if (status.path("lastState").has("terminated")) {
          log(file + ".previous.log", pod, container, List.of("previous=true"));
        }
      }
    }
  }

  private void log(String file, JsonNode pod, String container, List<String> selection) {
    List<String> parameters = new ArrayList<>(selection);
    parameters.add("tailLines=" + LOG_LINES_MAX);
    attempt(file, () -> end(file, new ContainerLog(api, pod, container, parameters)))
        .ifPresent(text -> archive.add(file, redactor.text(text)));
  }

  /** The last lines of a log that fit into {@link #LOG_CHARS_MAX}. */
  private String end(String file, ContainerLog log) throws IOException {
    Deque<String> lines = new ArrayDeque<>();
    long chars = 0;
    int read = 0;
    try (log) {
      for (Optional<Line> line = log.next(); line.isPresent(); line = log.next(), read++) {
        lines.add(line.get().time() + " " + line.get().text() + "\n");
        chars += lines.getLast().length();
        while (chars > LOG_CHARS_MAX) {
          chars -= lines.removeFirst().length();
        }
      }
    }
    if (lines.size() < read || read >= LOG_LINES_MAX) {
      archive.note(file, "only the last " + lines.size() + " lines are included");
    }
    return String.join("", lines);
  }
}
