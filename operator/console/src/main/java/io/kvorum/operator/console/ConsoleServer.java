package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.operator.api.KvorumBackup;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumOperation;
import io.kvorum.operator.workload.Declaration.ClusterRef;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.SSLOptions;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.ext.web.handler.StaticHandler;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * The console over HTTP: the pages, which anybody who reaches the port may load, and the API behind
 * them, which wants a token and tells each caller no more than it may see.
 */
public final class ConsoleServer implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(ConsoleServer.class.getName());
  private static final String PAGES = "/console/";
  private static final String API = PAGES + "api/v1/";
  private static final String CLUSTER = "clusters/:namespace/:name";

  /** Files of the pages in the class path. */
  private static final String FILES = "META-INF/console";

  /** Nothing but our own files, and in nobody's frame. */
  private static final Map<String, String> HEADERS =
      Map.of(
          "Content-Security-Policy",
          "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
          "X-Content-Type-Options",
          "nosniff",
          "Referrer-Policy",
          "no-referrer",
          "Cross-Origin-Resource-Policy",
          "same-origin",
          "Cross-Origin-Opener-Policy",
          "same-origin");

  /**
   * Names by which a machine is itself; another one in its place may be a page's that was led here.
   */
  private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]", "::1");

  private static final Map<Integer, String> PROBLEMS =
      Map.of(
          HttpURLConnection.HTTP_BAD_REQUEST, "the request cannot be read",
          HttpURLConnection.HTTP_NOT_FOUND, "there is nothing at this address",
          HttpURLConnection.HTTP_BAD_METHOD, "this address does not take this method",
          HttpURLConnection.HTTP_ENTITY_TOO_LARGE, "the request is too large",
          HttpURLConnection.HTTP_INTERNAL_ERROR, "the operator failed to answer; see its log");

  private static final int MISDIRECTED = 421;
  private static final int BODY_BYTES = 16 << 10;

  /** Keys go by the address. */
  private static final int ADDRESS_BYTES = 16 << 10;

  /** Tokens with many groups are long. */
  private static final int HEADER_BYTES = 32 << 10;

  private static final int IDLE_SECONDS = 60;
  private static final int CHANGE_SECONDS = 10;
  private static final int KEYS = 100;
  private static final int HISTORY = 50;
  private static final int HISTORY_MOST = 100;

  private final Vertx vertx;
  private final Terms terms;
  private final Gate gate;
  private final Estate estate;
  private final StoreLinks links;
  private final Overview overview;
  private final KeyReader keys;
  private final Actions actions = new Actions(() -> UUID.randomUUID().toString().substring(0, 8));
  private final Exchanges exchanges;
  private HttpServer server;

  /**
   * How this console is offered.
   *
   * @param mode kubernetes or local
   * @param version of the operator
   * @param actions callers may ask for operations and backups
   * @param loopback only who calls this machine by a loopback name is answered
   */
  public record Terms(String mode, String version, boolean actions, boolean loopback) {}

  /** Prepares a console; it listens once it is told where. */
  public ConsoleServer(Vertx vertx, Terms terms, Gate gate, Estate estate, Clock clock) {
    this.vertx = vertx;
    this.terms = terms;
    this.gate = gate;
    this.estate = estate;
    this.links = new StoreLinks(estate, clock);
    this.overview = new Overview(gate, estate, links, terms.actions(), clock);
    this.keys = new KeyReader(links);
    this.exchanges = new Exchanges(gate);
  }

  /**
   * Begins to listen.
   *
   * @param options host, port and certificate
   * @return the port
   * @throws IllegalStateException when the port cannot be had
   */
  public int listen(HttpServerOptions options) {
    options
        .setIdleTimeout(IDLE_SECONDS)
        .setMaxInitialLineLength(ADDRESS_BYTES)
        .setMaxHeaderSize(HEADER_BYTES)
        .setHttp2ClearTextEnabled(false);
    server = await(vertx.createHttpServer(options).requestHandler(router()).listen());
    return server.actualPort();
  }

  /** Shows the certificate that these files have now to connections from now on. */
  public void renew(KeyCertOptions files) {
    server
        .updateSSLOptions(new SSLOptions().setKeyCertOptions(files), true)
        .onFailure(
            e ->
                LOG.log(
                    Level.WARNING,
                    "the console keeps its certificate, because the renewed one cannot be read:"
                        + " {0}",
                    e.getMessage()));
  }

  private Router router() {
    Router router = Router.router(vertx);
    router.route().handler(this::guard);
    PROBLEMS.forEach(
        (status, text) ->
            router.errorHandler(status, context -> Exchanges.refuse(context, status, text)));
    for (String elsewhere : Set.of("/", "/console")) {
      router.get(elsewhere).handler(context -> lead(context, elsewhere));
    }
    api(router);
    // Whatever is not there is no page's either.
    router.route(API + "*").handler(context -> context.fail(HttpURLConnection.HTTP_NOT_FOUND));
    router
        .get(PAGES + "*")
        .handler(
            StaticHandler.create(FILES)
                .setCachingEnabled(false)
                .setIncludeHidden(false)
                .setDirectoryListing(false));
    return router;
  }

  private static void lead(RoutingContext context, String path) {
    if (context.request().path().equals(path)) {
      context.redirect(PAGES);
    } else {
      context.next();
    }
  }

  private void guard(RoutingContext context) {
    HEADERS.forEach(context.response()::putHeader);
    context.response().putHeader("Cache-Control", "no-cache");
    HostAndPort called = context.request().authority();
    if (terms.loopback() && (called == null || !LOOPBACK.contains(called.host()))) {
      Exchanges.refuse(context, MISDIRECTED, "open the console by the address that was printed");
      return;
    }
    context.next();
  }

  private void api(Router router) {
    get(router, "me", (caller, ask) -> Json.text(me(caller)));
    get(router, "clusters", (caller, ask) -> overview.clusters(caller));
    stream(
        router,
        "clusters/stream",
        (caller, ask) -> out -> Streams.changes(out, "clusters", () -> clusters(ask)));
    get(router, CLUSTER, (caller, ask) -> overview.cluster(caller, ask.cluster()));
    stream(
        router,
        CLUSTER + "/stream",
        (caller, ask) -> {
          overview.find(caller, Right.SEE, ask.cluster());
          return out -> Streams.changes(out, "cluster", () -> cluster(ask));
        });
    get(router, CLUSTER + "/keys", (caller, ask) -> Json.text(page(readable(caller, ask), ask)));
    get(router, CLUSTER + "/key", (caller, ask) -> Json.text(pair(readable(caller, ask), ask)));
    get(
        router,
        CLUSTER + "/history",
        (caller, ask) -> Json.text(history(readable(caller, ask), ask)));
    stream(
        router,
        CLUSTER + "/watch",
        (caller, ask) -> {
          KvorumCluster cluster = readable(caller, ask);
          WatchCreateRequest wanted = watch(ask);
          return out ->
              Streams.keys(out, keys, cluster, wanted, () -> readable(exchanges.caller(ask), ask));
        });
    post(router, CLUSTER + "/operations", this::operate);
    post(router, CLUSTER + "/backups", this::backUp);
  }

  private void get(Router router, String path, Exchanges.Answer answer) {
    router
        .get(API + path)
        .handler(context -> exchanges.answer(context, HttpURLConnection.HTTP_OK, answer));
  }

  private void stream(Router router, String path, Exchanges.Opening opening) {
    router.get(API + path).handler(context -> exchanges.stream(context, opening));
  }

  private void post(Router router, String path, Exchanges.Answer answer) {
    router
        .route(HttpMethod.POST, API + path)
        .handler(BodyHandler.create(false).setBodyLimit(BODY_BYTES))
        .handler(context -> exchanges.answer(context, HttpURLConnection.HTTP_CREATED, answer));
  }

  private Shown.Me me(Caller caller) {
    return new Shown.Me(caller.name(), terms.mode(), terms.actions(), terms.version());
  }

  /** For a stream: its token may have ended since it began. */
  private String clusters(Ask ask) {
    return overview.clusters(exchanges.caller(ask));
  }

  private String cluster(Ask ask) {
    return overview.cluster(exchanges.caller(ask), ask.cluster());
  }

  private KvorumCluster readable(Caller caller, Ask ask) {
    return overview.find(caller, Right.KEYS, ask.cluster());
  }

  private Shown.Keys page(KvorumCluster cluster, Ask ask) {
    int limit = (int) Math.max(1, ask.number("limit", KEYS, KeyReader.PAGE));
    return keys.page(cluster, ask.bytes("prefix"), ask.bytes("after"), limit);
  }

  private Shown.Pair pair(KvorumCluster cluster, Ask ask) {
    return keys.pair(cluster, ask.needed("key"), ask.number("revision", 0, Long.MAX_VALUE));
  }

  private Shown.History history(KvorumCluster cluster, Ask ask) {
    int limit = (int) Math.max(1, ask.number("limit", HISTORY, HISTORY_MOST));
    return keys.history(cluster, ask.needed("key"), limit);
  }

  private static WatchCreateRequest watch(Ask ask) {
    long after = ask.number("after", -1, Long.MAX_VALUE - 1);
    WatchCreateRequest.Builder wanted =
        WatchCreateRequest.newBuilder().setFragment(true).setStartRevision(after + 1);
    ByteString key = ask.bytes("key");
    if (!key.isEmpty()) {
      return wanted.setKey(key).build();
    }
    ByteString prefix = ask.bytes("prefix");
    return wanted
        .setKey(prefix.isEmpty() ? Contents.ALL : prefix)
        .setRangeEnd(Contents.behind(prefix))
        .build();
  }

  private String operate(Caller caller, Ask ask) {
    KvorumCluster cluster = changeable(caller, Right.OPERATE, ask.cluster());
    KvorumOperation operation = actions.operation(cluster, Json.object(ask.body()));
    estate.create(ask.cluster(), operation, caller);
    return Json.text(new Shown.Made(operation.getMetadata().getName()));
  }

  private String backUp(Caller caller, Ask ask) {
    KvorumCluster cluster = changeable(caller, Right.BACK_UP, ask.cluster());
    KvorumBackup backup = actions.backup(cluster, Json.object(ask.body()));
    estate.create(ask.cluster(), backup, caller);
    return Json.text(new Shown.Made(backup.getMetadata().getName()));
  }

  /** Who changes a cluster must see it, too. */
  private KvorumCluster changeable(Caller caller, Right right, ClusterRef cluster) {
    if (!terms.actions()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_FORBIDDEN, "this console only shows; nothing can be changed here");
    }
    overview.find(caller, Right.SEE, cluster);
    return overview.find(caller, right, cluster);
  }

  /** Ends all streams, and then listens no more. */
  @Override
  public void close() {
    exchanges.close();
    if (server != null) {
      await(server.close());
    }
    links.close();
  }

  private static <T> T await(Future<T> future) {
    try {
      return future.toCompletionStage().toCompletableFuture().get(CHANGE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause().getMessage(), e.getCause());
    } catch (TimeoutException e) {
      throw new IllegalStateException("the console's server does not answer", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
