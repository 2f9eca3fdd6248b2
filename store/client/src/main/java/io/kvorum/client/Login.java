package io.kvorum.client;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateResponse;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Obtains and caches a user's auth token. Thread-safe.
 *
 * <ol>
 *   <li>The first call logs in, and concurrent calls share that login. The token is used until a
 *       member rejects it.
 *   <li>The password is read for each login, so a changed password takes effect.
 *   <li>No token is needed while authentication is disabled. Once it is enabled, the first rejected
 *       call causes a login.
 *   <li>After a rejected login, all calls fail with the same error for one second, then two, and so
 *       on up to ten, because each login costs a member a bcrypt hash. A changed password is tried
 *       at once.
 * </ol>
 */
public final class Login {
  /** The token of a client that needs none. */
  public static final String NONE = "";

  private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
  private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  /** The errors with which a member asks for a new token. */
  private static final Set<String> REFUSALS =
      Set.of(
          EtcdError.INVALID_AUTH_TOKEN.text(),
          EtcdError.REVISION_OF_AUTH_STORE_IS_OLD.text(),
          EtcdError.USER_NAME_IS_EMPTY.text());

  private final Credentials credentials;
  private final long timeoutNanos;
  private final LongSupplier nanoTime;
  private final Listener listener;
  private CompletableFuture<String> token;
  private long pauseNanos = PAUSE_NANOS_MIN;
  private long refusedUntil;
  private String refusedPassword = "";
  private volatile boolean accepted;

  /** Receives the outcome of logins, on any thread. */
  public interface Listener {
    /** A listener that does nothing. */
    Listener NONE = new Listener() {};

    /** A login request is being sent. */
    default void begun() {}

    /** A login succeeded, or authentication is disabled. */
    default void loggedIn() {}

    /** A login failed. {@code UNAVAILABLE} means that the member failed, not the credentials. */
    default void failed(Status reason) {}
  }

  /** Creates the login for these credentials. Each login times out after {@code timeoutNanos}. */
  public Login(
      Credentials credentials, long timeoutNanos, LongSupplier nanoTime, Listener listener) {
    this.credentials = credentials;
    this.timeoutNanos = timeoutNanos;
    this.nanoTime = nanoTime;
    this.listener = listener;
    if (!(credentials instanceof Credentials.User)) {
      String given = credentials instanceof Credentials.Bearer bearer ? bearer.token() : NONE;
      token = CompletableFuture.completedFuture(given);
    }
  }

  /** Whether a call that failed with this status may succeed after a new login. */
  public boolean concerns(Status status) {
    return credentials instanceof Credentials.User && wantsToken(status);
  }

  /** Whether a member refused a call because it had no token, or one that is no longer valid. */
  public static boolean wantsToken(Status status) {
    return status.getDescription() != null && REFUSALS.contains(status.getDescription());
  }

  /**
   * Logs in once without caching, for callers that choose the member and the password themselves.
   *
   * @return the token, or {@link #NONE} while authentication is disabled; fails with the call's
   *     status
   */
  public static CompletableFuture<String> once(
      Channel member, String name, String password, long timeoutNanos) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
    return Calls.unary(member, AuthGrpc.getAuthenticateMethod(), request, timeoutNanos)
        .thenApply(AuthenticateResponse::getToken)
        .exceptionallyCompose(failure ->
            EtcdError.AUTHENTICATION_IS_NOT_ENABLED.is(Status.fromThrowable(failure))
                ? CompletableFuture.completedFuture(NONE)
                : CompletableFuture.failedFuture(failure));
  }

  /**
   * Returns the token, and logs in at this member if necessary. The future fails with the status to
   * report to the caller.
   */
  public CompletableFuture<String> token(Channel member) {
    CompletableFuture<String> running;
    synchronized (this) {
      if (token != null && !(token.isCompletedExceptionally() && mayTryAgain())) {
        return token;
      }
      running = new CompletableFuture<>();
      token = running;
    }
    Credentials.User user = (Credentials.User) credentials;
    try {
      String password = user.password().read();
      login(member, user.name(), password, user.password().alternatives(), running);
    } catch (IOException unreadable) {
      failed(running, "", Status.UNAUTHENTICATED.withDescription(unreadable.getMessage()));
    }
    return running;
  }

  /** A login is retried after the backoff, or at once if the password has changed. */
  private boolean mayTryAgain() {
    return nanoTime.getAsLong() - refusedUntil >= 0 || changed();
  }

  private boolean changed() {
    try {
      return credentials instanceof Credentials.User user
          && !refusedPassword.isEmpty()
          && !user.password().read().equals(refusedPassword);
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** Whether a member has ever accepted the password. */
  public boolean accepted() {
    return accepted;
  }

  /** Reports that a member rejected this token, so that the next call gets a new one. */
  public synchronized void refused(String former) {
    if (credentials instanceof Credentials.User
        && token != null
        && token.isDone()
        && !token.isCompletedExceptionally()
        && token.join().equals(former)) {
      token = null;
    }
  }

  private void login(
      Channel member,
      String name,
      String password,
      List<String> alternatives,
      CompletableFuture<String> running) {
    listener.begun();
    CompletableFuture<String> attempt = once(member, name, password, timeoutNanos);
    for (String alternative : alternatives) {
      attempt =
          attempt.exceptionallyCompose(failure ->
              EtcdError.AUTHENTICATION_FAILED.is(Status.fromThrowable(failure))
                  ? once(member, name, alternative, timeoutNanos)
                  : CompletableFuture.failedFuture(failure));
    }
    attempt.whenComplete((granted, failure) -> ended(running, password, granted, failure));
  }

  private void ended(
      CompletableFuture<String> running, String password, String granted, Throwable failure) {
    if (failure != null) {
      failed(running, password, Status.fromThrowable(failure));
      return;
    }
    synchronized (this) {
      pauseNanos = PAUSE_NANOS_MIN;
      accepted = accepted || !granted.equals(NONE);
    }
    listener.loggedIn();
    running.complete(granted);
  }

  private void failed(CompletableFuture<String> running, String password, Status reason) {
    boolean late = reason.getCode() == Status.Code.DEADLINE_EXCEEDED;
    Status shown = late ? EtcdError.TIMED_OUT.status() : reason;
    synchronized (this) {
      if (shown.getCode() == Status.Code.UNAVAILABLE) {
        // The member failed, not the credentials, so the next call tries again.
        token = null;
      } else {
        refusedPassword = password;
        refusedUntil = nanoTime.getAsLong() + pauseNanos;
        pauseNanos = Math.min(2 * pauseNanos, PAUSE_NANOS_MAX);
      }
    }
    listener.failed(shown);
    running.completeExceptionally(new StatusRuntimeException(shown));
  }
}
