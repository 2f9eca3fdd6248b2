package io.kvorum.server.auth;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessSocketAddress;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Headers;
import io.kvorum.client.x509.SubjectNames;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.LinearizableReads;
import io.kvorum.server.front.CallOrigin;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Puts the credentials of each call into its context, and refuses at once what no service looks at more closely: any method that is not named here takes the root
 * role.
 *
 * <p>The credentials are the metadata {@code token}, else {@code authorization} with or without {@code Bearer}, else the common name of a verified client certificate. A
 * token that this member cannot know yet waits until its log index is applied.
 *
 * <p>A call that this process makes to itself in a caller's name brings that caller's common name as {@link #CALLER_NAME}; from outside nobody is believed that. The
 * gateway's calls bring none: as in etcd, a certificate's name never counts there.
 */
public final class AccessInterceptor implements ServerInterceptor {
  /** UTF-8; counts on calls inside this process only. */
  public static final Metadata.Key<byte[]> CALLER_NAME = Metadata.Key.of("kvorum-caller-name-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private static final Metadata.Key<String> AUTHORIZATION = Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> FORWARDED = Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);
  /** What may stand before a token in {@code authorization}. */
  public static final String BEARER = "Bearer ";

  /** Decided by the service, by apply, by the services that it calls in the caller's name, or open to all. */
  private static final Set<String> ELSEWHERE =
      Set.of("etcdserverpb.KV", "etcdserverpb.Watch", "etcdserverpb.Lease", "etcdserverpb.Auth", "kvorum.v1.Leases", "kvorum.v1.Load", "v3lockpb.Lock", "v3electionpb.Election", "grpc.health.v1.Health",
          "grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection");

  /** Decided here although its service is not; apply decides it once more. */
  private static final String COMPACT = "etcdserverpb.KV/Compact";

  private static final Set<String> FOR_USERS =
      Set.of("etcdserverpb.Cluster/MemberList", "etcdserverpb.Maintenance/Status", "etcdserverpb.Maintenance/Alarm", "kvorum.v1.Usage/Tree", "kvorum.v1.Quotas/List",
          "kvorum.v1.Times/RevisionAt", "kvorum.v1.Times/TimesOf");

  private static final String LOG_IN = "etcdserverpb.Auth/Authenticate";

  private final Access access;
  private final LongSupplier applied;
  private final LinearizableReads reads;
  private final ScheduledExecutorService timer;
  private final long waitMillis;
  private final boolean certificates;

  /**
   * @param applied newest applied log index
   * @param timer runs calls whose token had to be waited for
   * @param waitMillis how long to wait for it
   * @param certificates whether the names in verified client certificates count
   */
  public AccessInterceptor(Access access, LongSupplier applied, LinearizableReads reads, ScheduledExecutorService timer, long waitMillis, boolean certificates) {
    this.reads = reads;
    this.access = access;
    this.applied = applied;
    this.timer = timer;
    this.waitMillis = waitMillis;
    this.certificates = certificates;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String token = token(headers);
    String name = token == null && certificates ? name(call, headers) : null;
    if (token == null && name == null) {
      return start(call, headers, next);
    }
    Context context = Context.current().withValue(Access.CREDENTIALS, new Access.Credentials(token, name));
    ServerCallHandler<Q, R> inside = (c, h) -> Contexts.interceptCall(context, c, h, (c2, h2) -> start(c2, h2, next));
    boolean mustWait =
        token != null
            && access.enabled()
            && access.tokens().knownFrom(token) > applied.getAsLong()
            && !call.getMethodDescriptor().getFullMethodName().equals(LOG_IN);
    if (!mustWait) {
      return inside.startCall(call, headers);
    }
    DelayedCall<Q, R> delayed = new DelayedCall<>(call, headers, inside);
    BooleanSupplier caughtUp = caughtUp();
    delayed.startWhen(() -> applied.getAsLong() >= access.tokens().knownFrom(token) || caughtUp.getAsBoolean(), timer, waitMillis);
    return delayed;
  }

  /** True once this member has applied every login that was acknowledged before. A token that is still unknown then is another cluster's, such as a standby's source. */
  private BooleanSupplier caughtUp() {
    AtomicBoolean done = new AtomicBoolean();
    reads.await(
        Completion.of(
            _ -> done.set(true),
            _ -> {
              // The call waits for the token's index instead.
            }));
    return done::get;
  }

  private <Q, R> ServerCall.Listener<Q> start(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    boolean adminStream = !method.getType().serverSendsOneMessage() && !ELSEWHERE.contains(method.getServiceName());
    ServerCall<Q, R> checked = adminStream ? whileAdmin(call, access.principal()) : call;
    EtcdError refusal = access.enabled() ? refusal(method.getServiceName(), method.getFullMethodName()) : null;
    if (refusal != null) {
      call.close(refusal.status(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return next.startCall(checked, headers);
  }

  /** Fails the sender of a snapshot or backup once its caller has lost the root role. The sender then releases its files and ends the call. */
  private static <Q, R> ServerCall<Q, R> whileAdmin(ServerCall<Q, R> call, Principal principal) {
    return new SimpleForwardingServerCall<>(call) {
      @Override
      public void sendMessage(R message) {
        Status status = principal.admin();
        if (!status.isOk()) {
          throw status.asRuntimeException();
        }
        super.sendMessage(message);
      }
    };
  }

  private EtcdError refusal(String service, String method) {
    if (ELSEWHERE.contains(service) && !method.equals(COMPACT)) {
      return null;
    }
    Caller caller = access.caller();
    return LegacyAccess.waive(caller, FOR_USERS.contains(method) ? access.user(caller) : access.admin(caller));
  }

  /** The user that a call's credentials stand for at present; empty if there is none. It needs no context, so interceptors before this one can ask. */
  public String user(ServerCall<?, ?> call, Metadata headers) {
    if (!access.enabled()) {
      return "";
    }
    String token = token(headers);
    return access.caller(new Access.Credentials(token, token == null && certificates ? name(call, headers) : null)).name();
  }

  /** The token that a call brings; null without one. */
  public static String token(Metadata headers) {
    String token = headers.get(Headers.TOKEN);
    if (token == null) {
      token = headers.get(AUTHORIZATION);
    }
    return token != null && token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
  }

  /** The certificate name that a call is made under; null without one. */
  public static String name(ServerCall<?, ?> call, Metadata headers) {
    if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InProcessSocketAddress) {
      byte[] name = headers.get(CALLER_NAME);
      return name == null ? null : new String(name, StandardCharsets.UTF_8);
    }
    // What etcd's own gateway puts on the calls that it forwards under the server's certificate.
    return headers.containsKey(FORWARDED) ? null : commonName(call);
  }

  /** Null without a verified client certificate, or when it carries no name. */
  static String commonName(ServerCall<?, ?> call) {
    String name = call.getAttributes().get(CallOrigin.COMMON_NAME);
    return name == null || name.isEmpty() ? null : name;
  }

  /** Null when the subject has none. */
  public static String commonName(String subject) {
    String name = SubjectNames.commonName(subject);
    return name.isEmpty() ? null : name;
  }
}
