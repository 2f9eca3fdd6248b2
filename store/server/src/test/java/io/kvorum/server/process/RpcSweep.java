package io.kvorum.server.process;

import com.google.api.AnnotationsProto;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.health.HealthGrpc;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.BackupGrpc;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.UsageGrpc;
import io.kvorum.protocol.v3electionpb.ElectionGrpc;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes every call of {@link PermissionTable} concurrently, over gRPC and the gateway, and collects
 * the undocumented responses.
 */
final class RpcSweep implements AutoCloseable {
  /** The services of a client port. */
  static final List<ServiceDescriptor> SERVICES =
      List.of(
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          TimesGrpc.getServiceDescriptor(),
          UsageGrpc.getServiceDescriptor(),
          QuotasGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor(),
          HealthGrpc.getServiceDescriptor(),
          AdminGrpc.getServiceDescriptor(),
          StandbyGrpc.getServiceDescriptor(),
          BackupGrpc.getServiceDescriptor(),
          LeasesGrpc.getServiceDescriptor(),
          LoadGrpc.getServiceDescriptor(),
          ServerReflectionGrpc.getServiceDescriptor(),
          io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor());

  private static final String LET_THROUGH = "root";
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** etcd's lock and election services use one status code for all errors. */
  private static final Set<String> RECIPES = Set.of("v3lockpb.Lock", "v3electionpb.Election");

  private static final Pattern RECIPE_TEXT =
      Pattern.compile("(election|mutex): .*|context canceled|context deadline exceeded");
  private static final Pattern REFUSAL =
      Pattern.compile("\"code\":(\\d+)(?:,\"message\":\"(.*?)\")?[,}]");
  private static final Set<String> TEXTS =
      Arrays.stream(EtcdError.values())
          .map(EtcdError::text)
          .collect(Collectors.toUnmodifiableSet());
  private static final Set<String> DOCUMENTED =
      Arrays.stream(EtcdError.values())
          .map(error -> error.status().getCode() + " " + error.text())
          .collect(Collectors.toUnmodifiableSet());

  private final Map<String, MethodDescriptor<Message, Message>> methods = new HashMap<>();
  private final String url;
  private final String token;
  private final ManagedChannel channel;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** The undocumented responses, for the failure message. */
  final Set<String> undocumented = new ConcurrentSkipListSet<>();

  /** The status codes that were received, which show that the calls met the intended state. */
  final Set<String> seen = new ConcurrentSkipListSet<>();

  /** Makes the calls without credentials. */
  RpcSweep(String url) {
    this(url, "");
  }

  /**
   * @param token the auth token for each call, or empty
   */
  RpcSweep(String url, String token) {
    this.url = url;
    this.token = token;
    this.channel =
        NettyChannelBuilder.forAddress("127.0.0.1", URI.create(url).getPort())
            .usePlaintext()
            .build();
    SERVICES.forEach(this::learn);
  }

  @SuppressWarnings("unchecked")
  private void learn(ServiceDescriptor service) {
    service
        .getMethods()
        .forEach(method ->
            methods.put(method.getFullMethodName(), (MethodDescriptor<Message, Message>) method));
  }

  /** Makes all calls and waits for all their responses. */
  Set<String> all(long millis, boolean mayBeGone) throws Exception {
    return all(millis, mayBeGone, () -> {}, call -> true);
  }

  /**
   * Makes all calls and waits for their responses.
   *
   * @param mayBeGone whether the member may not be listening, which makes the client's own
   *     connection errors acceptable
   * @param made runs after all calls were made and before the wait
   * @param awaited selects the calls to wait for; other calls count only if their response has
   *     arrived
   * @return the unary calls that got no response in time
   */
  Set<String> all(long millis, boolean mayBeGone, Runnable made, Predicate<String> awaited)
      throws Exception {
    // Otherwise the channel would back off for a while after the member was unreachable.
    channel.resetConnectBackoff();
    Map<String, CompletableFuture<String>> answers = new HashMap<>();
    List<Runnable> cancels = new ArrayList<>();
    for (PermissionTable.Row row : PermissionTable.read()) {
      if (row.isCalledBy(LET_THROUGH)) {
        MethodDescriptor<Message, Message> method = methods.get(row.method());
        String name = row.method() + " " + row.request();
        answers.put(
            name,
            call(method, request(method, row.requestOf(LET_THROUGH, "")), cancels, mayBeGone));
        String path = path(method);
        if (!path.isEmpty()) {
          answers.put(
              "gateway " + name,
              post(method, path, row.requestOf(LET_THROUGH, "-gateway"), cancels, mayBeGone));
        }
      }
    }
    made.run();
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    Set<String> missing = new TreeSet<>();
    List<Map.Entry<String, CompletableFuture<String>>> awaitedFirst =
        answers.entrySet().stream()
            .sorted(Comparator.comparing(answer -> !awaited.test(answer.getKey())))
            .toList();
    for (Map.Entry<String, CompletableFuture<String>> answer : awaitedFirst) {
      boolean waits = awaited.test(answer.getKey());
      try {
        String problem =
            answer
                .getValue()
                .get(waits ? Math.max(0, end - System.nanoTime()) : 0, TimeUnit.NANOSECONDS);
        if (!problem.isEmpty()) {
          undocumented.add(answer.getKey() + ": " + problem);
        }
      } catch (TimeoutException silent) {
        if (waits) {
          missing.add(answer.getKey());
        }
      } catch (ExecutionException broken) {
        undocumented.add(answer.getKey() + ": " + broken.getCause());
      }
    }
    cancels.forEach(Runnable::run);
    return missing;
  }

  private static Message request(MethodDescriptor<Message, Message> method, String json)
      throws Exception {
    Message.Builder request =
        ((MethodDescriptor.PrototypeMarshaller<Message>) method.getRequestMarshaller())
            .getMessagePrototype()
            .newBuilderForType();
    JsonFormat.parser().merge(json, request);
    return request.build();
  }

  private static String path(MethodDescriptor<Message, Message> method) {
    return ((ProtoMethodDescriptorSupplier) method.getSchemaDescriptor())
        .getMethodDescriptor()
        .getOptions()
        .getExtension(AnnotationsProto.http)
        .getPost();
  }

  private Metadata headers() {
    Metadata headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(TOKEN, token);
    }
    return headers;
  }

  /** Completes with what is wrong with the first response, or with the empty string. */
  private CompletableFuture<String> call(
      MethodDescriptor<Message, Message> method,
      Message request,
      List<Runnable> cancels,
      boolean mayBeGone) {
    CompletableFuture<String> first = new CompletableFuture<>();
    ClientCall<Message, Message> call =
        channel.newCall(
            method, mayBeGone ? CallOptions.DEFAULT : CallOptions.DEFAULT.withWaitForReady());
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Message answer) {
            first.complete("");
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (!first.isDone()) {
              first.complete(problem(method, status, mayBeGone));
            }
          }
        },
        headers());
    call.request(2);
    call.sendMessage(request);
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    cancels.add(() -> call.cancel("seen", null));
    return first;
  }

  private CompletableFuture<String> post(
      MethodDescriptor<Message, Message> method,
      String path,
      String body,
      List<Runnable> cancels,
      boolean mayBeGone) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + path))
            .POST(HttpRequest.BodyPublishers.ofString(body));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    CompletableFuture<HttpResponse<Stream<String>>> response =
        http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofLines());
    cancels.add(() -> response.cancel(true));
    return response.handleAsync((answer, gone) -> {
      if (gone != null) {
        return mayBeGone ? "" : gone.toString();
      }
      try (Stream<String> lines = answer.body()) {
        Matcher refusal = REFUSAL.matcher(lines.findFirst().orElse(""));
        if (!refusal.find() || answer.statusCode() == 200 && !refusal.group().contains("message")) {
          return answer.statusCode() == 200 ? "" : "HTTP " + answer.statusCode();
        }
        String text = refusal.group(2) == null ? "" : refusal.group(2);
        return problem(
            method,
            Status.fromCodeValue(Integer.parseInt(refusal.group(1))).withDescription(text),
            mayBeGone);
      } catch (java.io.UncheckedIOException cut) {
        return mayBeGone ? "" : cut.toString();
      }
    });
  }

  private String problem(
      MethodDescriptor<Message, Message> method, Status status, boolean mayBeGone) {
    seen.add(status.getCode() + " " + status.getDescription());
    String text = String.valueOf(status.getDescription());
    String service = method.getServiceName();
    boolean fine =
        status.isOk()
            || DOCUMENTED.contains(status.getCode() + " " + text)
            || RECIPES.contains(service)
                && status.getCode() == Status.Code.UNKNOWN
                && (TEXTS.contains(text) || RECIPE_TEXT.matcher(text).matches())
            || (service.startsWith("kvorum.") || service.startsWith("grpc."))
                && status.getCode() != Status.Code.UNKNOWN
                && status.getCode() != Status.Code.INTERNAL
            || mayBeGone && status.getCode() == Status.Code.UNAVAILABLE;
    return fine ? "" : status.getCode() + " " + text;
  }

  @Override
  public void close() throws Exception {
    http.shutdownNow();
    channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
  }
}
