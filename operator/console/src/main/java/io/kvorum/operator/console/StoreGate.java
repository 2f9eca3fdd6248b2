package io.kvorum.operator.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Login;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.grpc.Requester;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Decides whether a request may reach a store, and with whose credentials. Thread-safe.
 *
 * <ol>
 *   <li>A request that has a store token is sent with that token, so the store's roles apply.
 *   <li>A read without one uses the operator's credentials, and needs the permission KEYS.
 *   <li>A change never uses the operator's credentials. Without a store token it succeeds only
 *       while the cluster's authentication is off.
 *   <li>{@code kvorum console} has no operator. It uses the credentials that its user gave it.
 * </ol>
 */
final class StoreGate {
  /**
   * A member ignores this token while authentication is off, and refuses it otherwise. Without any
   * token, it would take the user from the operator's client certificate.
   */
  private static final String NO_LOGIN = "not-logged-in";

  /** This limit covers all callers, because each request holds whole values in memory. */
  private static final int CONCURRENT_REQUESTS_MAX = 8;

  private static final Duration WAIT_MAX = Duration.ofSeconds(2);

  private final Authorizer authorizer;
  private final ClusterQueries queries;
  private final StoreConnections connections;
  private final ConsoleServer.Options options;
  private final DiagnosisReader diagnoses = new DiagnosisReader();
  private final Semaphore requests = new Semaphore(CONCURRENT_REQUESTS_MAX, true);

  /**
   * What the caller may do with a cluster's data.
   *
   * @param login whether the caller can log in as a store user, and must do so before a change
   */
  record Access(boolean login, boolean edit, boolean disarm) {}

  /** The token that the store gave to a user. */
  record StoreLogin(String user, String token) {}

  StoreGate(
      Authorizer authorizer,
      ClusterQueries queries,
      StoreConnections connections,
      ConsoleServer.Options options) {
    this.authorizer = authorizer;
    this.queries = queries;
    this.connections = connections;
    this.options = options;
  }

  Access access(Caller caller, ClusterRef ref) {
    boolean mayLogIn = mayLogIn(caller, ref);
    queries.find(caller, mayLogIn ? loginPermission(caller, ref) : ConsolePermission.VIEW, ref);
    return new Access(
        mayLogIn
            && !options.callersCredentials()
            && connections.state(ref).authEnabled().orElse(false),
        options.actions() && authorizer.may(caller, ConsolePermission.EDIT, ref),
        options.actions() && authorizer.may(caller, ConsolePermission.DISARM, ref));
  }

  /** Every viewer gets the diagnosis, but a client's name needs the permission KEYS. */
  List<DiagnosisReader.Cause> diagnose(Caller caller, ApiRequest request) {
    ClusterRef ref = request.cluster();
    KvorumCluster cluster = queries.find(caller, ConsolePermission.VIEW, ref);
    boolean names =
        authorizer.may(caller, ConsolePermission.KEYS, ref) && request.storeToken().isEmpty();
    return diagnoses.read(ref, new StoreSession(connections, cluster, Optional.empty()), names);
  }

  /** Exchanges a store user's password for a token. The console keeps neither. */
  StoreLogin logIn(Caller caller, ApiRequest request) {
    ClusterRef ref = request.cluster();
    KvorumCluster cluster = queries.find(caller, loginPermission(caller, ref), ref);
    JsonNode body = request.json();
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder()
            .setName(body.path("user").asText())
            .setPassword(body.path("password").asText())
            .build();
    return run(
        caller,
        new StoreSession(connections, cluster, Optional.of(Login.NONE)),
        store -> {
          try {
            return new StoreLogin(
                login.getName(), store.read(AuthGrpc.getAuthenticateMethod(), login).getToken());
          } catch (StatusRuntimeException e) {
            if (EtcdError.AUTHENTICATION_FAILED.is(e.getStatus())) {
              throw new ConsoleException(
                  HttpURLConnection.HTTP_FORBIDDEN, "the store user or the password is wrong");
            }
            throw e;
          }
        });
  }

  /**
   * Returns a session for reads.
   *
   * @throws ConsoleException if the caller may not read, or must log in first
   */
  StoreSession reader(Caller caller, ApiRequest request) {
    return new StoreSession(connections, readable(caller, request), request.storeToken());
  }

  <T> T read(Caller caller, ApiRequest request, Function<StoreSession, T> read) {
    return run(caller, reader(caller, request), read);
  }

  /** Changes keys. A caller who changes keys must also be allowed to read them. */
  <T> T edit(Caller caller, ApiRequest request, Function<StoreSession, T> change) {
    options.requireActions();
    readable(caller, request);
    return change(caller, ConsolePermission.EDIT, request, change);
  }

  <T> T change(
      Caller caller,
      ConsolePermission permission,
      ApiRequest request,
      Function<StoreSession, T> change) {
    options.requireActions();
    KvorumCluster cluster = queries.find(caller, permission, request.cluster());
    Optional<String> token =
        options.callersCredentials()
            ? request.storeToken()
            : request.storeToken().or(() -> Optional.of(NO_LOGIN));
    return run(caller, new StoreSession(connections, cluster, token), change);
  }

  private KvorumCluster readable(Caller caller, ApiRequest request) {
    ClusterRef ref = request.cluster();
    if (authorizer.may(caller, ConsolePermission.KEYS, ref)
        || !authorizer.may(caller, ConsolePermission.LOG_IN, ref)) {
      return queries.find(caller, ConsolePermission.KEYS, ref);
    }
    KvorumCluster cluster = queries.find(caller, ConsolePermission.LOG_IN, ref);
    Optional<Boolean> authEnabled = connections.state(ref).authEnabled();
    if (authEnabled.isEmpty()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "cluster " + ref + " has no quorum or does not respond, so it cannot check store users");
    }
    // While authentication is off, the store would accept any token and show every key.
    if (!authEnabled.get()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_FORBIDDEN,
          caller.name()
              + " may read keys only as a store user, but cluster "
              + ref
              + " has authentication off");
    }
    if (request.storeToken().isEmpty()) {
      throw StoreSession.loginRequired(ref);
    }
    return cluster;
  }

  private boolean mayLogIn(Caller caller, ClusterRef ref) {
    return authorizer.may(caller, loginPermission(caller, ref), ref);
  }

  /** KEYS implies LOG_IN, because a store user can read no more than all keys. */
  private ConsolePermission loginPermission(Caller caller, ClusterRef ref) {
    return authorizer.may(caller, ConsolePermission.KEYS, ref)
        ? ConsolePermission.KEYS
        : ConsolePermission.LOG_IN;
  }

  private <T> T run(Caller caller, StoreSession store, Function<StoreSession, T> calls) {
    if (!acquire()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "too many keys are being read at the moment; try again");
    }
    try {
      return Requester.call(caller.name(), () -> calls.apply(store));
    } catch (StatusRuntimeException e) {
      throw store.refusal(e.getStatus());
    } finally {
      requests.release();
    }
  }

  private boolean acquire() {
    try {
      return requests.tryAcquire(WAIT_MAX.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
