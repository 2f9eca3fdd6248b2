package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.net.HttpURLConnection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** The part of the API that reads and changes a cluster's data. Every call passes the gate. */
final class StoreRoutes {
  private static final int KEYS_DEFAULT = 100;
  private static final int HISTORY_DEFAULT = 50;
  private static final int HISTORY_MAX = 100;
  private static final int CHILDREN_DEFAULT = 20;

  private final StoreGate gate;

  /** A plan holds a whole namespace in memory. */
  private final Semaphore plans = new Semaphore(1);

  StoreRoutes(StoreGate gate) {
    this.gate = gate;
  }

  /** Returns the handlers of GET requests, by their path below a cluster. */
  Map<String, RequestDispatcher.Handler> reads() {
    Map<String, RequestDispatcher.Handler> routes = new HashMap<>();
    routes.put("access", (caller, request) -> Json.text(gate.access(caller, request.cluster())));
    routes.put("diagnosis", (caller, request) -> Json.text(gate.diagnose(caller, request)));
    routes.put("deleted", read(StoreRoutes::deleted));
    routes.put("keys", read(StoreRoutes::page));
    routes.put("key", read(StoreRoutes::pair));
    routes.put("history", read(StoreRoutes::history));
    routes.put("diff", read(StoreRoutes::diff));
    routes.put("undo", read(this::preview));
    routes.put("usage", read(StoreRoutes::usage));
    routes.put("quotas", read((store, request) -> UsageReader.quotas(store)));
    routes.put("load", read((store, request) -> new LoadReader(store).top(request.text("order"))));
    routes.put("leases", read(StoreRoutes::leases));
    routes.put("lease", read(StoreRoutes::lease));
    routes.put("services", read(StoreRoutes::services));
    return routes;
  }

  /** Returns the handlers of POST requests, by their path below a cluster. */
  Map<String, RequestDispatcher.Handler> posts() {
    return Map.of(
        "login", (caller, request) -> Json.text(gate.logIn(caller, request)),
        "put", this::put,
        "delete", this::delete,
        "undo", this::undo,
        "instance", this::override,
        "disarm", this::disarm);
  }

  /**
   * Authorizes a watch.
   *
   * @param authenticate is called again while the stream is open, because a token may expire
   */
  RequestDispatcher.StreamWriter watch(
      Caller caller, ApiRequest request, RequestDispatcher authenticate) {
    StoreSession store = gate.reader(caller, request);
    WatchCreateRequest wanted = watchRequest(request);
    return out ->
        LiveUpdates.keys(
            out, store, wanted, () -> gate.reader(authenticate.caller(request), request));
  }

  private RequestDispatcher.Handler read(BiFunction<StoreSession, ApiRequest, Object> read) {
    return (caller, request) ->
        gate.read(caller, request, store -> Json.text(read.apply(store, request)));
  }

  private String put(Caller caller, ApiRequest request) {
    return Json.text(
        gate.edit(
            caller,
            request,
            store -> new StoreChanges(store, caller, request.cluster()).put(request.json())));
  }

  private String delete(Caller caller, ApiRequest request) {
    return Json.text(
        gate.edit(
            caller,
            request,
            store -> new StoreChanges(store, caller, request.cluster()).delete(request.json())));
  }

  private Object preview(StoreSession store, ApiRequest request) {
    long deleted = request.number("revision", 0, Long.MAX_VALUE);
    return alone(() -> ObjectUndo.plan(store, request.requiredBytes("key"), deleted).preview());
  }

  private String undo(Caller caller, ApiRequest request) {
    return Json.text(
        gate.edit(
            caller,
            request,
            store ->
                alone(() ->
                    new StoreChanges(store, caller, request.cluster()).undo(request.json()))));
  }

  private Object alone(Supplier<Object> work) {
    if (!plans.tryAcquire()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE, "another undo is running; try again");
    }
    try {
      return work.get();
    } finally {
      plans.release();
    }
  }

  private String override(Caller caller, ApiRequest request) {
    return Json.text(
        gate.edit(
            caller,
            request,
            store -> new StoreChanges(store, caller, request.cluster()).override(request.json())));
  }

  private String disarm(Caller caller, ApiRequest request) {
    return Json.text(
        gate.change(
            caller,
            ConsolePermission.DISARM,
            request,
            store -> new StoreChanges(store, caller, request.cluster()).disarm(request.json())));
  }

  private static Responses.Keys page(StoreSession store, ApiRequest request) {
    int limit = request.limit(KEYS_DEFAULT, KeyReader.PAGE);
    return new KeyReader(store).page(request.bytes("prefix"), request.bytes("after"), limit);
  }

  private static Responses.Pair pair(StoreSession store, ApiRequest request) {
    return KeyValues.pair(version(store, request, "revision"), reveals(request));
  }

  private static Responses.TimedHistory history(StoreSession store, ApiRequest request) {
    ByteString key = request.requiredBytes("key");
    int limit = request.limit(HISTORY_DEFAULT, HISTORY_MAX);
    return timed(store, new KeyReader(store).history(key, limit));
  }

  private static Responses.TimedHistory deleted(StoreSession store, ApiRequest request) {
    return timed(store, new KeyReader(store).deleted(request.bytes("prefix")));
  }

  private static Responses.TimedHistory timed(StoreSession store, Responses.History history) {
    return new Responses.TimedHistory(history, ChangeTimes.of(store, history.items()));
  }

  private static ValueDiff diff(StoreSession store, ApiRequest request) {
    KeyValue from = version(store, request, "from");
    KeyValue to = version(store, request, "to");
    if (!reveals(request) && (StoredObject.isSecret(from) || StoredObject.isSecret(to))) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_CONFLICT, "this is a Kubernetes Secret, so its value is hidden");
    }
    return ValueDiff.of(from.getValue(), to.getValue());
  }

  private static KeyValue version(StoreSession store, ApiRequest request, String revision) {
    return new KeyReader(store)
        .pair(request.requiredBytes("key"), request.number(revision, 0, Long.MAX_VALUE));
  }

  private static boolean reveals(ApiRequest request) {
    return request.text("reveal").equals("true");
  }

  private static UsageReader.Level usage(StoreSession store, ApiRequest request) {
    return UsageReader.level(
        store,
        request.bytes("prefix"),
        request.text("order"),
        request.limit(CHILDREN_DEFAULT, UsageReader.CHILDREN_MAX));
  }

  private static LeaseReader.Leases leases(StoreSession store, ApiRequest request) {
    String after = request.text("after");
    return new LeaseReader(store).page(after.isEmpty() ? 0 : ApiRequest.id("after", after));
  }

  private static LeaseReader.Lease lease(StoreSession store, ApiRequest request) {
    return new LeaseReader(store).lease(ApiRequest.id("id", request.text("id")));
  }

  private static ServiceReader.Instances services(StoreSession store, ApiRequest request) {
    return ServiceReader.page(store, request.requiredBytes("prefix"), request.bytes("after"));
  }

  private static WatchCreateRequest watchRequest(ApiRequest request) {
    long after = request.number("after", -1, Long.MAX_VALUE - 1);
    WatchCreateRequest.Builder wanted =
        WatchCreateRequest.newBuilder().setFragment(true).setStartRevision(after + 1);
    ByteString key = request.bytes("key");
    if (!key.isEmpty()) {
      return wanted.setKey(key).build();
    }
    ByteString prefix = request.bytes("prefix");
    return wanted
        .setKey(prefix.isEmpty() ? KeyValues.ALL : prefix)
        .setRangeEnd(KeyValues.prefixEnd(prefix))
        .build();
  }
}
