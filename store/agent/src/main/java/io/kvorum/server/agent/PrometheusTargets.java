package io.kvorum.server.agent;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.Followed;
import io.kvorum.client.PageSize;
import io.kvorum.client.ServiceEntry;
import io.kvorum.client.registration.InstancePage;
import io.kvorum.client.registration.InstanceState;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.server.agent.registration.RegistrationSettings;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpRequest;
import io.kvorum.server.front.HttpResponse;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Serves the registered instances to Prometheus' HTTP service discovery. Each request reads them at
 * one revision as the agent's user. A failure is an HTTP error, so Prometheus keeps its targets.
 */
record PrometheusTargets(Supplier<Channel> cluster, String prefix, Executor worker)
    implements HttpHandler {
  static final int WAITING_MAX = 64;
  private static final int TIMEOUT_SECONDS = 30;
  private static final int PAGE_KEYS = 500;
  private static final int HEAP_SHARE = 32;
  private static final String LABEL = "__meta_kvorum_";
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final HttpResponse BUSY = HttpResponse.error(429, "too many requests; try again");

  @Override
  public void handle(HttpRequest request, Responder responder) {
    List<String> services = request.query().getOrDefault("service", List.of(""));
    if (!request.method().equals("GET")) {
      responder.respond(HttpResponse.methodNotAllowed("GET"));
    } else if (!List.of("service").containsAll(request.query().keySet())
        || services.stream().anyMatch(name -> name.contains(","))) {
      responder.respond(HttpResponse.error(400, "the query must be like ?service=a&service=b"));
    } else {
      Deadline deadline = Deadline.after(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      try {
        worker.execute(() -> {
          HttpResponse response = list(services, deadline);
          responder.respond(responder.reserve(response.body().length) ? response : BUSY);
        });
      } catch (RejectedExecutionException full) {
        responder.respond(BUSY);
      }
    }
  }

  private HttpResponse list(List<String> services, Deadline deadline) {
    StringJoiner groups = new StringJoiner(",", "[", "]");
    RangeRequest.Builder range = RangeRequest.newBuilder();
    try {
      for (String service : services.stream().map(String::strip).distinct().toList()) {
        ByteString key = ByteString.copyFromUtf8(RegistrationSettings.withSlash(prefix + service));
        range.setKey(key.isEmpty() ? ZERO : key);
        read(range.setRangeEnd(key.isEmpty() ? ZERO : Followed.behind(key)), deadline, groups);
      }
      return HttpResponse.ok("application/json", groups.toString());
    } catch (StatusRuntimeException failure) {
      String reason = "cannot list " + prefix + ": " + Calls.reason(failure.getStatus());
      return HttpResponse.error(Calls.isRefusal(failure.getStatus()) ? 403 : 503, reason);
    }
  }

  private void read(RangeRequest.Builder range, Deadline deadline, StringJoiner groups) {
    KVGrpc.KVBlockingStub store = KVGrpc.newBlockingStub(cluster.get()).withDeadline(deadline);
    PageSize size = PageSize.growingTo(PAGE_KEYS);
    while (!range.getKey().isEmpty()) {
      RangeResponse response;
      try {
        response = store.range(range.setLimit(size.keys()).build());
      } catch (StatusRuntimeException failure) {
        if (size.shrink(failure.getStatus())) {
          continue;
        }
        throw failure;
      }
      size.received(response);
      if (range.getRevision() == 0) {
        range.setRevision(response.getHeader().getRevision());
      }
      InstancePage page = InstancePage.of(response);
      page.instances().forEach(state -> state.entry().ifPresent(it -> add(state, it, groups)));
      range.setKey(page.last().map(last -> last.concat(ZERO)).orElse(ByteString.EMPTY));
    }
  }

  private void add(InstanceState state, ServiceEntry entry, StringJoiner groups) {
    String name = state.key().toStringUtf8().substring(prefix.length());
    int slash = name.lastIndexOf('/');
    if (slash <= 0) {
      return;
    }
    JsonObject labels = new JsonObject();
    labels.addProperty(LABEL + "service", name.substring(0, slash));
    labels.addProperty(LABEL + "instance", name.substring(slash + 1));
    boolean drained = state.status() == InstanceState.Status.DRAINED;
    labels.addProperty(LABEL + "drained", Boolean.toString(drained));
    for (var field : entry.metadata().entrySet()) {
      String label = LABEL + "metadata_" + field.getKey().replaceAll("\\W", "_");
      labels.addProperty(label, field.getValue());
    }
    JsonObject group = new JsonObject();
    group.add("targets", new JsonArray());
    group.getAsJsonArray("targets").add(entry.address());
    group.add("labels", labels);
    if (groups.add(group.toString()).length() > Runtime.getRuntime().maxMemory() / HEAP_SHARE) {
      String advice = "too many instances; use ?service=NAME, or give the agent more memory";
      throw Status.RESOURCE_EXHAUSTED.withDescription(advice).asRuntimeException();
    }
  }
}
