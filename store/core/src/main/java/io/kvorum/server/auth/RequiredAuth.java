package io.kvorum.server.auth;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.logging.Log;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Enables authentication and gives root a known password before a member accepts its first client.
 *
 * <p>Each step follows from the replicated state alone. Several members can therefore do this at
 * the same time, and the next start continues after a crash. A cluster that is already in the
 * required state gets no log entry.
 */
public final class RequiredAuth {
  private static final Log LOG = Log.of(RequiredAuth.class);
  private static final long RETRY_MILLIS = 200;
  private static final String ROOT = AuthView.ROOT;

  private final AuthState state;
  private final Proposals proposals;
  private final Passwords passwords;
  private final Executor workers;
  private final ScheduledExecutorService timer;

  /**
   * @param proposals the member's internal proposals, which bypass permission checks
   * @param workers the threads that run bcrypt
   */
  public RequiredAuth(
      AuthState state,
      OwnProposals proposals,
      int bcryptCost,
      Executor workers,
      ScheduledExecutorService timer) {
    this.state = state;
    this.proposals = proposals;
    this.passwords = new Passwords(bcryptCost);
    this.workers = workers;
    this.timer = timer;
  }

  /** Whether bcrypt can hash this password, and it is not empty. */
  public static boolean isUsable(String password) {
    return !password.isEmpty()
        && password.getBytes(StandardCharsets.UTF_8).length <= Passwords.BYTES_MAX;
  }

  /** Whether authentication is enabled in the state that this member has applied. */
  public boolean isEnabled() {
    return state.view().enabled();
  }

  /**
   * Proposes the missing steps. A failed step is retried every 200 ms until the member stops.
   *
   * @return completes when authentication is enabled and root has this password
   */
  public CompletableFuture<Void> establish(String password) {
    CompletableFuture<Void> established = new CompletableFuture<>();
    advance(password, established);
    return established;
  }

  private void advance(String password, CompletableFuture<Void> established) {
    try {
      workers.execute(() ->
          next(state.view(), password)
              .ifPresentOrElse(
                  step -> propose(step, password, established), () -> established.complete(null)));
    } catch (RejectedExecutionException busy) {
      retry(password, established);
    }
  }

  private Optional<LogRequest.Builder> next(AuthView view, String password) {
    LogRequest.Builder step = LogRequest.newBuilder();
    User root = view.findUser(ROOT);
    if (root == null) {
      return Optional.of(
          step.setAuthUserAdd(
              AuthUserAddRequest.newBuilder()
                  .setName(ROOT)
                  .setHashedPassword(passwords.hash(password))));
    }
    if (root.getOptions().getNoPassword()) {
      // Such a user cannot get a password, and root cannot be deleted while authentication is on.
      return view.enabled()
          ? Optional.empty()
          : Optional.of(step.setAuthUserDelete(AuthUserDeleteRequest.newBuilder().setName(ROOT)));
    }
    if (!view.enabled() && !view.roles().containsKey(ROOT)) {
      return Optional.of(step.setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT)));
    }
    if (!view.hasRole(ROOT, ROOT)) {
      return Optional.of(
          step.setAuthUserGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT)));
    }
    if (!view.enabled()) {
      LOG.info("enabling authentication before the first client is accepted");
      return Optional.of(step.setAuthEnable(AuthEnableRequest.getDefaultInstance()));
    }
    if (!passwords.matches(root.getPassword(), password)) {
      LOG.info("setting the password of root to the one in the password file");
      return Optional.of(
          step.setAuthUserChangePassword(
              AuthUserChangePasswordRequest.newBuilder()
                  .setName(ROOT)
                  .setHashedPassword(passwords.hash(password))));
    }
    return Optional.empty();
  }

  private void propose(
      LogRequest.Builder step, String password, CompletableFuture<Void> established) {
    proposals.propose(
        step,
        Completion.of(
            _ -> advance(password, established),
            reason -> {
              String error = reason.getStatus().getDescription();
              if (!EtcdError.SERVER_STOPPED.text().equals(error)) {
                LOG.warn(
                    "a step of enabling authentication failed and will be retried", "error", error);
                retry(password, established);
              }
            }));
  }

  private void retry(String password, CompletableFuture<Void> established) {
    try {
      timer.schedule(() -> advance(password, established), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopping) {
      LOG.debug("the member stops before authentication was enabled");
    }
  }
}
