package io.kvorum.operator.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.operator.plugin.ContainerLog.Line;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.Text;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * {@code kubectl kvorum logs}: prints the members' logs, with the member's name before each line.
 */
final class MemberLogs {
  /** How often the pods are listed while following. */
  static final Duration POLL = Duration.ofSeconds(2);

  private final KubernetesApi api;
  private final String cluster;
  private final Set<String> members;
  private final LogOptions options;
  private final PrintWriter out;
  private final PrintWriter err;

  /** Released when standard output is closed, as by {@code | head}. */
  private final CountDownLatch outputClosed = new CountDownLatch(1);

  /** Reads the logs of these members, or of all if none is given. */
  MemberLogs(
      KubernetesApi api,
      String cluster,
      List<String> members,
      LogOptions options,
      PrintWriter out,
      PrintWriter err) {
    this.api = api;
    this.cluster = cluster;
    this.members = Set.copyOf(members);
    this.options = options;
    this.out = out;
    this.err = err;
  }

  /** Returns the exit code: 1 if a log could not be read, after the others were printed. */
  int run(Duration poll) throws InterruptedException {
    List<JsonNode> all;
    try {
      all = pods();
    } catch (IOException e) {
      throw new PluginException("cannot list the pods of " + cluster + ": " + e.getMessage());
    }
    List<String> names = all.stream().map(KubernetesApi::name).toList();
    if (all.isEmpty() && !options.follow) {
      throw new PluginException(
          cluster + " has no pods; see why with: kubectl kvorum status " + cluster);
    }
    Optional<String> unknown =
        members.stream().filter(one -> !names.contains(one)).sorted().findFirst();
    if (unknown.isPresent() && !all.isEmpty()) {
      throw new PluginException(
          "%s has no pod %s; its pods are %s"
              .formatted(cluster, unknown.get(), String.join(", ", names)));
    }
    return options.follow ? follow(all, poll) : print(chosen(all));
  }

  private List<JsonNode> pods() throws IOException {
    return api
        .list(
            api.path(KubernetesApi.CORE, "pods"),
            Names.selector(cluster) + "," + ClusterKeys.MEMBER)
        .stream()
        .sorted(Comparator.comparing(KubernetesApi::name))
        .toList();
  }

  private List<JsonNode> chosen(List<JsonNode> pods) {
    return pods.stream()
        .filter(pod -> members.isEmpty() || members.contains(KubernetesApi.name(pod)))
        .toList();
  }

  /** The first line of a log that is not printed yet. */
  private record Head(String member, ContainerLog log, Line line) {}

  /** Merges the logs by time, with one line of each in memory. */
  private int print(List<JsonNode> chosen) {
    // With --previous, it is no error that some members have never restarted.
    List<JsonNode> pods =
        chosen.stream().filter(pod -> !options.previous || restarted(pod)).toList();
    if (pods.isEmpty()) {
      throw new PluginException(
          "there is no previous log, because no such container has restarted");
    }
    PriorityQueue<Head> heads =
        new PriorityQueue<>(
            Comparator.comparing((Head head) -> head.line().time()).thenComparing(Head::member));
    boolean complete = true;
    for (JsonNode pod : pods) {
      String member = KubernetesApi.name(pod);
      try {
        complete &=
            advance(
                member, new ContainerLog(api, pod, options.container, options.selection()), heads);
      } catch (IOException e) {
        complete = false;
        warn(member, e);
      }
    }
    while (!heads.isEmpty() && outputClosed.getCount() > 0) {
      Head head = heads.remove();
      write(head.member(), head.line());
      complete &= advance(head.member(), head.log(), heads);
    }
    heads.forEach(head -> head.log().close());
    return complete ? 0 : 1;
  }

  private boolean restarted(JsonNode pod) {
    return ContainerLog.status(pod, options.container).path("lastState").has("terminated");
  }

  private boolean advance(String member, ContainerLog log, PriorityQueue<Head> heads) {
    try {
      log.next().ifPresentOrElse(line -> heads.add(new Head(member, log, line)), log::close);
      return true;
    } catch (IOException e) {
      log.close();
      warn(member, e);
      return false;
    }
  }

  /** Has one reader for each container that has started, until the output is closed. */
  private int follow(List<JsonNode> first, Duration poll) throws InterruptedException {
    Map<String, Follower> followers = new HashMap<>();
    Set<String> initial = new HashSet<>();
    first.forEach(pod -> initial.add(containerId(pod)));
    List<JsonNode> pods = first;
    String problem = "";
    try {
      while (true) {
        Set<String> present = new HashSet<>();
        for (JsonNode pod : chosen(pods)) {
          String id = containerId(pod);
          if (!id.isEmpty()) {
            present.add(id);
            // --tail and --since select from the past; a later container is printed whole.
            followers
                .computeIfAbsent(
                    id, _ -> new Follower(initial.contains(id) ? options.selection() : List.of()))
                .ensureReading(pod);
          } else if (!hasContainer(pod)) {
            throw new PluginException(
                "the pod " + KubernetesApi.name(pod) + " has no container " + options.container);
          }
        }
        followers
            .entrySet()
            .removeIf(one -> !present.contains(one.getKey()) && one.getValue().idle());
        if (followers.values().stream().anyMatch(follower -> follower.forbidden)) {
          return 1;
        }
        if (outputClosed.await(poll.toMillis(), TimeUnit.MILLISECONDS)) {
          return 0;
        }
        try {
          pods = pods();
          problem = "";
        } catch (IOException e) {
          if (!problem.equals(String.valueOf(e.getMessage()))) {
            problem = String.valueOf(e.getMessage());
            warn(cluster, e);
          }
        }
      }
    } finally {
      followers.values().forEach(Follower::stop);
    }
  }

  private String containerId(JsonNode pod) {
    return ContainerLog.status(pod, options.container).path("containerID").asText();
  }

  private boolean hasContainer(JsonNode pod) {
    return List.of("containers", "initContainers").stream()
        .flatMap(list -> pod.path("spec").path(list).valueStream())
        .anyMatch(container -> container.path("name").asText().equals(options.container));
  }

  /** Reads one container's log, and resumes after its last line if the connection breaks. */
  private final class Follower {
    private final List<String> selection;
    private volatile Optional<Thread> reader = Optional.empty();
    private volatile Optional<Instant> last = Optional.empty();
    private volatile boolean finished;
    private volatile boolean forbidden;
    private volatile boolean stopped;
    private volatile String problem = "";

    Follower(List<String> selection) {
      this.selection = selection;
    }

    boolean idle() {
      return reader.filter(Thread::isAlive).isEmpty();
    }

    void ensureReading(JsonNode pod) {
      if (idle() && !finished && !forbidden) {
        reader = Optional.of(Thread.ofPlatform().daemon().start(() -> read(pod)));
      }
    }

    void stop() {
      stopped = true;
      reader.ifPresent(Thread::interrupt);
    }

    private void read(JsonNode pod) {
      String member = KubernetesApi.name(pod);
      Optional<Instant> printed = last;
      List<String> parameters =
          new ArrayList<>(
              printed
                  .map(time -> List.of("sinceTime=" + time.truncatedTo(ChronoUnit.SECONDS)))
                  .orElse(selection));
      parameters.add("follow=true");
      try (ContainerLog log = new ContainerLog(api, pod, options.container, parameters)) {
        problem = "";
        for (Optional<Line> line = log.next(); line.isPresent(); line = log.next()) {
          Instant time = line.get().time();
          if (printed.filter(before -> !time.isAfter(before)).isEmpty()) {
            write(member, line.get());
            last = Optional.of(time);
          }
        }
        finished = !ContainerLog.status(pod, options.container).path("state").has("running");
      } catch (IOException e) {
        if (!stopped && !problem.equals(String.valueOf(e.getMessage()))) {
          problem = String.valueOf(e.getMessage());
          warn(member, e);
        }
        forbidden =
            e instanceof KubernetesApi.StatusException refused
                && refused.code() == HttpURLConnection.HTTP_FORBIDDEN;
      }
    }
  }

  private void write(String member, Line line) {
    // A log can quote clients' keys, and their control characters must not reach the terminal.
    String text = line.text().replaceAll("[\\p{Cc}&&[^\\t]]", "?");
    out.println("[" + member + "] " + (options.timestamps ? line.time() + " " : "") + text);
    if (out.checkError()) {
      outputClosed.countDown();
    }
  }

  private void warn(String about, IOException e) {
    err.println(
        "kubectl kvorum: cannot read the log of "
            + about
            + ": "
            + Text.shown(String.valueOf(e.getMessage())));
    err.flush();
  }
}
