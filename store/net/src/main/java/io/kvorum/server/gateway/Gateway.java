package io.kvorum.server.gateway;

import com.google.common.base.Suppliers;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleGetRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleListRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGetRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserListRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.UsageGrpc;
import io.kvorum.protocol.v3electionpb.ElectionGrpc;
import io.kvorum.protocol.v3electionpb.LeaderRequest;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpRequest;
import io.kvorum.server.front.RejectionMarkers;
import io.kvorum.server.front.StreamedBody;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Answers {@code POST /v3/...}: reads the JSON request, makes the call in this process as any client would, writes the answer as JSON. All of it happens beside the event
 * loops, since large values take their time; a connection has one request in work at a time, which bounds them.
 */
public final class Gateway implements HttpHandler {
  private static final String OWN_METADATA = "grpc-metadata-";
  private static final System.Logger LOG = System.getLogger(Gateway.class.getName());

  /** A small request is never refused, so that large ones cannot lock it out. */
  private static final long UNCOUNTED_BYTES = 64 << 10;

  private final Supplier<Channel> services;
  private final Executor threads;
  private final Supplier<Parts> parts;
  private final int maxMessageBytes;
  private final Ledger ledger;
  private final Pool parsed;
  private final Parsing parsing;

  /** Decides when the body of a request is parsed. */
  @FunctionalInterface
  public interface Parsing {
    /** Runs the task beside the event loops, unless the client goes away first. */
    void schedule(HttpRequest request, Responder responder, Runnable parse);

    /** Returns whose share of the heap the request takes. */
    default Client clientOf(HttpRequest request) {
      return Client.NOBODY;
    }
  }

  /** What is only needed from the first request on. */
  private record Parts(Map<String, GatewayMethod> methods, JsonForms forms) {}

  /**
   * @param services the way to this member's services, asked for when first needed
   * @param threads a (virtual) thread for each task
   * @param maxMessageBytes largest request, as on the way of gRPC
   */
  public Gateway(Supplier<Channel> services, Executor threads, int maxMessageBytes) {
    this(services, threads, maxMessageBytes, new Ledger(), (_, _, parse) -> threads.execute(parse));
  }

  /** As the other constructor, for a server whose clients take turns, and whose data leaves less heap for requests as it grows. */
  public Gateway(Supplier<Channel> services, Executor threads, int maxMessageBytes, Ledger ledger, Parsing parsing) {
    long shareBytes = MemoryShares.ofProcess().jsonRequestBytes();
    this.ledger = ledger;
    this.parsed = ledger.pool(Resource.JSON_MEMORY, () -> Math.min(shareBytes, ledger.heap().besideDataBytes()));
    this.parsing = parsing;
    this.maxMessageBytes = maxMessageBytes;
    this.services = services;
    this.threads = threads;
    this.parts = Suppliers.memoize(() -> new Parts(GatewayMethod.byPath(services()), new JsonForms()));
  }

  private static List<ServiceDescriptor> services() {
    return List.of(
        KVGrpc.getServiceDescriptor(),
        WatchGrpc.getServiceDescriptor(),
        LeaseGrpc.getServiceDescriptor(),
        LeasesGrpc.getServiceDescriptor(),
        TimesGrpc.getServiceDescriptor(),
        UsageGrpc.getServiceDescriptor(),
        QuotasGrpc.getServiceDescriptor(),
        LoadGrpc.getServiceDescriptor(),
        ClusterGrpc.getServiceDescriptor(),
        MaintenanceGrpc.getServiceDescriptor(),
        AuthGrpc.getServiceDescriptor(),
        LockGrpc.getServiceDescriptor(),
        ElectionGrpc.getServiceDescriptor());
  }

  @Override
  public void handle(HttpRequest request, Responder responder) {
    if (request.header("upgrade").equalsIgnoreCase("websocket")) {
      WebSocket socket = responder.webSocket();
      if (socket != null) {
        work(request, socket, () -> serve(socketRequest(request), socket));
      }
    } else {
      work(request, responder, () -> serve(request, responder));
    }
  }

  private void work(HttpRequest request, Responder responder, Runnable task) {
    parsing.schedule(
        request,
        responder,
        () -> {
          try {
            task.run();
          } catch (RuntimeException broken) {
            LOG.log(System.Logger.Level.WARNING, "JSON gateway request failed", broken);
            responder.respond(parts.get().forms().refusal(Status.INTERNAL.withDescription(String.valueOf(broken.getMessage()))));
          }
        });
  }

  /** Browsers can set no headers for a WebSocket: a token comes as the protocol behind {@code Bearer}, or as a cookie, and nothing else comes along. As in etcd it is a POST. */
  private static HttpRequest socketRequest(HttpRequest request) {
    Map<String, String> headers = new HashMap<>();
    String protocol = request.header("sec-websocket-protocol");
    int bearer = protocol.indexOf("Bearer,");
    if (bearer >= 0) {
      headers.put("authorization", "Bearer " + protocol.substring(bearer + "Bearer,".length()).strip());
    }
    for (String cookie : request.header("cookie").split(";")) {
      if (cookie.strip().startsWith("token=")) {
        headers.put("authorization", "Bearer " + cookie.strip().substring("token=".length()));
      }
    }
    return new HttpRequest("POST", request.path(), request.query(), headers, new byte[0], request.secure(), request.origin().overWebSocket(), Optional.empty());
  }

  /** Starts a call whose requests are still arriving. */
  private StreamExchange stream(HttpRequest request, GatewayMethod method, Responder responder, Consumer<Consumer<byte[]>> receive) {
    JsonForms forms = parts.get().forms();
    SocketRequests requests = new SocketRequests(receive, threads, parser(request, method));
    StreamExchange exchange = new StreamExchange(call(method), responder, forms, requests);
    requests.onMore(exchange::send);
    exchange.start(metadata(request));
    return exchange;
  }

  private void serve(HttpRequest request, WebSocket socket) {
    GatewayMethod method = parts.get().methods().get(request.path());
    if (method != null && method.takesManyRequests()) {
      stream(request, method, socket, socket::receive);
    } else if (method != null) {
      socket.receive(
          body -> work(request, socket, () -> serve(new HttpRequest("POST", request.path(), request.query(), request.headers(), body, request.secure(), request.origin(), Optional.empty()), (Responder) socket)));
    } else {
      serve(request, (Responder) socket);
    }
  }

  private void serve(HttpRequest request, Responder responder) {
    JsonForms forms = parts.get().forms();
    GatewayMethod method = parts.get().methods().get(request.path());
    if (method == null) {
      responder.respond(forms.refusal(Status.NOT_FOUND.withDescription("Not Found")));
      return;
    }
    if (!request.method().equals("POST")) {
      responder.respond(forms.refusal(Status.UNIMPLEMENTED.withDescription("Method Not Allowed")));
      return;
    }
    if (request.streamed().isPresent()) {
      StreamedBody body = request.streamed().get();
      StreamExchange exchange = stream(request, method, responder, body::receive);
      body.onOverflow(() -> threads.execute(() -> exchange.refuse(EtcdError.TOO_MANY_REQUESTS.status())));
      return;
    }
    JsonValues values = new JsonValues(new String(request.body(), StandardCharsets.UTF_8));
    if (method.takesManyRequests()) {
      ClientCall<Message, Message> call = call(method);
      new StreamExchange(call, responder, forms, new Requests.Written(values, parser(request, method))).start(metadata(request));
      return;
    }
    String json = values.hasNext() ? values.next() : "{}";
    Runnable release = () -> {};
    try {
      release = reserve(() -> parsing.clientOf(request), json);
      Message message = forms.read(json, method.request());
      if (message.getSerializedSize() > maxMessageBytes) {
        throw RejectionMarkers.tooLarge(message.getSerializedSize(), maxMessageBytes).asRuntimeException();
      }
      // A transaction keeps its many objects until it ends. Other messages have few, and may wait for ever.
      Runnable onClose = () -> {};
      if (message instanceof TxnRequest) {
        onClose = release;
        release = () -> {};
      }
      send(request, responder, method, message, onClose);
    } catch (InvalidProtocolBufferException wrong) {
      responder.respond(forms.refusal(Status.INVALID_ARGUMENT.withDescription(wrong.getMessage())));
    } catch (StatusRuntimeException refused) {
      responder.respond(forms.refusal(refused.getStatus()));
    } finally {
      release.run();
    }
  }

  private Requests.Parser parser(HttpRequest request, GatewayMethod method) {
    Client client = parsing.clientOf(request);
    return json -> {
      Runnable release = reserve(() -> client, json);
      try {
        return parts.get().forms().read(json, method.request());
      } finally {
        release.run();
      }
    };
  }

  /** Takes the heap for parsing from the client's share, and returns what releases it. Throws a {@code StatusRuntimeException} if there is no room. */
  private Runnable reserve(Supplier<Client> client, String json) {
    long bytes = JsonCost.ofParsing(json);
    if (bytes <= UNCOUNTED_BYTES) {
      return () -> {};
    }
    if (bytes > parsed.capacity()) {
      String text = "kvorum: request is too large: parsing its JSON takes %s of heap, and the limit is %s; send smaller requests, use gRPC, or raise the heap size";
      throw Status.RESOURCE_EXHAUSTED.withDescription(text.formatted(MemoryShares.mebibytes(bytes), MemoryShares.mebibytes(parsed.capacity()))).asRuntimeException();
    }
    Account account = ledger.account(client.get());
    if (!parsed.tryTake(account, bytes)) {
      throw parsed.refusal(account, EtcdError.TOO_MANY_REQUESTS.status()).asRuntimeException();
    }
    return () -> parsed.release(account, bytes);
  }

  private void send(HttpRequest request, Responder responder, GatewayMethod method, Message message, Runnable onClose) {
    JsonForms forms = parts.get().forms();
    if (method.givesManyAnswers()) {
      new StreamExchange(call(method), responder, forms, Requests.one(message)).start(metadata(request));
    } else {
      ClientCall<Message, Message> call = services.get().newCall(method.grpc(), CallOptions.DEFAULT);
      new UnaryExchange(call, responder, forms, changesNothing(message), threads, onClose).start(metadata(request), message);
    }
  }

  /** Whether a request is one of the reads whose responses grow with the data. */
  private static boolean changesNothing(Message request) {
    return switch (request) {
      case TxnRequest txn -> txn.getSuccessList().stream().allMatch(Gateway::changesNothing) && txn.getFailureList().stream().allMatch(Gateway::changesNothing);
      case RequestOp op -> op.hasRequestTxn() ? changesNothing(op.getRequestTxn()) : op.hasRequestRange();
      case RangeRequest _, LeaseTimeToLiveRequest _, LeaseLeasesRequest _, LeaderRequest _ -> true;
      case AuthUserGetRequest _, AuthUserListRequest _, AuthRoleGetRequest _, AuthRoleListRequest _ -> true;
      default -> false;
    };
  }

  private ClientCall<Message, Message> call(GatewayMethod method) {
    return services.get().newCall(method.grpc(), CallOptions.DEFAULT.withExecutor(threads));
  }

  /** The origin, the token, the trace context, and what the caller sends for the services as {@code Grpc-Metadata-NAME}. */
  private static Metadata metadata(HttpRequest request) {
    Metadata metadata = new Metadata();
    request.origin().passOn(metadata);
    put(metadata, "authorization", request.header("authorization"));
    put(metadata, "traceparent", request.header("traceparent"));
    put(metadata, "tracestate", request.header("tracestate"));
    request
        .headers()
        .forEach(
            (name, value) -> {
              String own = name.startsWith(OWN_METADATA) ? name.substring(OWN_METADATA.length()) : "";
              if (!own.isEmpty() && !own.startsWith("grpc-") && !own.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                put(metadata, own, value);
              }
            });
    return metadata;
  }

  private static void put(Metadata metadata, String name, String value) {
    if (value.isEmpty()) {
      return;
    }
    try {
      metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    } catch (IllegalArgumentException noName) {
      LOG.log(System.Logger.Level.DEBUG, "ignored an HTTP header whose name gRPC metadata does not allow", noName);
    }
  }
}
