package io.kvorum.operator.console;

import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.objects.ClusterRef;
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
 * The console's HTTP server. The static pages are public. The API requires a token, and returns
 * only what the caller is authorized to see.
 */
public final class ConsoleServer implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(ConsoleServer.class.getName());
  private static final String PAGES = "/console/";
  private static final String API = PAGES + "api/v1/";
  private static final String CLUSTER = "clusters/:namespace/:name";

  /** The location of the pages in the class path. */
  private static final String RESOURCE_ROOT = "META-INF/console";

  /** These headers allow only same-origin resources and forbid framing. */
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

  /** The host names of the loopback interface. Any other name may be a DNS rebinding attack. */
  private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]", "::1");

  private static final Map<Integer, String> ERROR_MESSAGES =
      Map.of(
          HttpURLConnection.HTTP_BAD_REQUEST, "the request cannot be read",
          HttpURLConnection.HTTP_NOT_FOUND, "there is nothing at this URL",
          HttpURLConnection.HTTP_BAD_METHOD, "this URL does not support this method",
          HttpURLConnection.HTTP_ENTITY_TOO_LARGE, "the request is too large",
          HttpURLConnection.HTTP_INTERNAL_ERROR,
              "the operator failed to handle the request; see its log");

  private static final int MISDIRECTED = 421;
  private static final int BODY_BYTES = 16 << 10;

  /** Room for a key and the largest value that the console shows whole, in base64. */
  private static final int VALUE_BODY_BYTES = 384 << 10;

  /** Keys are passed in the URL, so the request line can be long. */
  private static final int REQUEST_LINE_BYTES = 16 << 10;

  /** Tokens with many groups are long. */
  private static final int HEADER_BYTES = 32 << 10;

  private static final int IDLE_SECONDS = 60;
  private static final int LISTEN_TIMEOUT_SECONDS = 10;

  private final Vertx vertx;
  private final Options settings;
  private final ClusterSource source;
  private final StoreConnections connections;
  private final ClusterQueries queries;
  private final StoreRoutes store;
  private final MetricsSampler sampler;
  private final ActionFactory actions =
      new ActionFactory(() -> UUID.randomUUID().toString().substring(0, 8));
  private final RequestDispatcher dispatcher;
  private HttpServer server;

  /**
   * The configuration of a console.
   *
   * @param mode kubernetes, local or endpoints
   * @param version the operator's version
   * @param actions whether callers may change anything
   * @param loopback whether requests must name a loopback host
   */
  public record Options(String mode, String version, boolean actions, boolean loopback) {
    /** Whether the cluster's credentials are the caller's own, and not an operator's. */
    boolean callersCredentials() {
      return mode.equals("endpoints");
    }

    void requireActions() {
      if (!actions) {
        throw new ConsoleException(HttpURLConnection.HTTP_FORBIDDEN, "this console is read-only");
      }
    }
  }

  /** Creates a server that does not listen until {@link #listen} is called. */
  public ConsoleServer(
      Vertx vertx, Options settings, Authorizer authorizer, ClusterSource source, Clock clock) {
    this.vertx = vertx;
    this.settings = settings;
    this.source = source;
    this.connections = new StoreConnections(source, clock);
    this.sampler = new MetricsSampler(vertx, source, clock);
    this.queries =
        new ClusterQueries(authorizer, source, connections, sampler, settings.actions(), clock);
    this.store = new StoreRoutes(new StoreGate(authorizer, queries, connections, settings));
    this.dispatcher = new RequestDispatcher(authorizer);
  }

  /**
   * Starts listening.
   *
   * @param options the host, port and certificate
   * @return the bound port
   * @throws IllegalStateException if the port cannot be bound
   */
  public int listen(HttpServerOptions options) {
    options
        .setIdleTimeout(IDLE_SECONDS)
        .setMaxInitialLineLength(REQUEST_LINE_BYTES)
        .setMaxHeaderSize(HEADER_BYTES)
        .setHttp2ClearTextEnabled(false);
    server = await(vertx.createHttpServer(options).requestHandler(router()).listen());
    sampler.start();
    return server.actualPort();
  }

  /** Reloads the TLS certificate for new connections. */
  public void renew(KeyCertOptions files) {
    server
        .updateSSLOptions(new SSLOptions().setKeyCertOptions(files), true)
        .onFailure(e ->
            LOG.log(
                Level.WARNING,
                "the console keeps its certificate, because the renewed one cannot be read:"
                    + " {0}",
                e.getMessage()));
  }

  private Router router() {
    Router router = Router.router(vertx);
    router.route().handler(this::addHeadersAndCheckHost);
    ERROR_MESSAGES.forEach((status, text) ->
        router.errorHandler(status, context -> RequestDispatcher.refuse(context, status, text)));
    for (String path : Set.of("/", "/console")) {
      router.get(path).handler(context -> redirectToPages(context, path));
    }
    api(router);
    // Unknown API paths get 404, not a page.
    router.route(API + "*").handler(context -> context.fail(HttpURLConnection.HTTP_NOT_FOUND));
    router
        .get(PAGES + "*")
        .handler(
            StaticHandler.create(RESOURCE_ROOT)
                .setCachingEnabled(false)
                .setIncludeHidden(false)
                .setDirectoryListing(false));
    return router;
  }

  private static void redirectToPages(RoutingContext context, String path) {
    if (context.request().path().equals(path)) {
      context.redirect(PAGES);
    } else {
      context.next();
    }
  }

  private void addHeadersAndCheckHost(RoutingContext context) {
    HEADERS.forEach(context.response()::putHeader);
    context.response().putHeader("Cache-Control", "no-cache");
    HostAndPort authority = context.request().authority();
    if (settings.loopback() && (authority == null || !LOOPBACK.contains(authority.host()))) {
      RequestDispatcher.refuse(
          context, MISDIRECTED, "open the console at the URL that was printed");
      return;
    }
    // Another site cannot send the bearer token, because it is no cookie. This check also holds
    // behind a proxy that adds the token to every request.
    String site = context.request().getHeader("Sec-Fetch-Site");
    if (context.request().method().equals(HttpMethod.POST)
        && site != null
        && !site.equals("same-origin")) {
      RequestDispatcher.refuse(
          context, HttpURLConnection.HTTP_FORBIDDEN, "only the console's own pages may send this");
      return;
    }
    context.next();
  }

  private void api(Router router) {
    get(router, "me", (caller, request) -> Json.text(me(caller)));
    get(router, "clusters", (caller, request) -> queries.clusters(caller));
    stream(
        router,
        "clusters/stream",
        (caller, request) -> out -> LiveUpdates.changes(out, "clusters", () -> clusters(request)));
    get(router, CLUSTER, (caller, request) -> queries.cluster(caller, request.cluster()));
    stream(
        router,
        CLUSTER + "/stream",
        (caller, request) -> {
          queries.find(caller, ConsolePermission.VIEW, request.cluster());
          return out -> LiveUpdates.changes(out, "cluster", () -> cluster(request));
        });
    get(
        router,
        CLUSTER + "/graphs",
        (caller, request) -> {
          queries.find(caller, ConsolePermission.VIEW, request.cluster());
          return Json.text(sampler.graphs(request.cluster()));
        });
    store.reads().forEach((path, handler) -> get(router, CLUSTER + "/" + path, handler));
    stream(
        router, CLUSTER + "/watch", (caller, request) -> store.watch(caller, request, dispatcher));
    store
        .posts()
        .forEach((path, handler) ->
            post(
                router,
                CLUSTER + "/" + path,
                VALUE_BODY_BYTES,
                HttpURLConnection.HTTP_OK,
                handler));
    post(
        router, CLUSTER + "/operations", BODY_BYTES, HttpURLConnection.HTTP_CREATED, this::operate);
    post(router, CLUSTER + "/backups", BODY_BYTES, HttpURLConnection.HTTP_CREATED, this::backUp);
  }

  private void get(Router router, String path, RequestDispatcher.Handler handler) {
    router
        .get(API + path)
        .handler(context -> dispatcher.respond(context, HttpURLConnection.HTTP_OK, handler));
  }

  private void stream(Router router, String path, RequestDispatcher.StreamHandler handler) {
    router.get(API + path).handler(context -> dispatcher.stream(context, handler));
  }

  private void post(
      Router router, String path, int bodyBytes, int status, RequestDispatcher.Handler handler) {
    router
        .route(HttpMethod.POST, API + path)
        .handler(BodyHandler.create(false).setBodyLimit(bodyBytes))
        .handler(context -> dispatcher.respond(context, status, handler));
  }

  private Responses.Session me(Caller caller) {
    return new Responses.Session(
        caller.name(), settings.mode(), settings.actions(), settings.version());
  }

  /** Authenticates again for each update, because the token may expire while the stream is open. */
  private String clusters(ApiRequest request) {
    return queries.clusters(dispatcher.caller(request));
  }

  private String cluster(ApiRequest request) {
    return queries.cluster(dispatcher.caller(request), request.cluster());
  }

  private String operate(Caller caller, ApiRequest request) {
    KvorumCluster cluster = changeable(caller, ConsolePermission.OPERATE, request.cluster());
    KvorumOperation operation = actions.operation(cluster, request.json());
    source.create(request.cluster(), operation, caller);
    return Json.text(new Responses.Created(operation.getMetadata().getName()));
  }

  private String backUp(Caller caller, ApiRequest request) {
    KvorumCluster cluster = changeable(caller, ConsolePermission.BACK_UP, request.cluster());
    KvorumBackup backup = actions.backup(cluster, request.json());
    source.create(request.cluster(), backup, caller);
    return Json.text(new Responses.Created(backup.getMetadata().getName()));
  }

  /** A caller who changes a cluster must also be allowed to view it. */
  private KvorumCluster changeable(
      Caller caller, ConsolePermission permission, ClusterRef cluster) {
    settings.requireActions();
    queries.find(caller, ConsolePermission.VIEW, cluster);
    return queries.find(caller, permission, cluster);
  }

  /** Closes all streams, and then stops listening. */
  @Override
  public void close() {
    sampler.close();
    dispatcher.close();
    if (server != null) {
      await(server.close());
    }
    connections.close();
  }

  private static <T> T await(Future<T> future) {
    try {
      return future
          .toCompletionStage()
          .toCompletableFuture()
          .get(LISTEN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause().getMessage(), e.getCause());
    } catch (TimeoutException e) {
      throw new IllegalStateException("the console's server does not respond", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
