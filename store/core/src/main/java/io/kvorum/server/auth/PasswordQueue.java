package io.kvorum.server.auth;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import io.kvorum.server.share.RoundRobin;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Shares the threads that check passwords. Users take turns, and so do the addresses that claim to
 * be one user. A wrong password in a loop therefore locks out neither other users nor that user's
 * other instances. Thread-safe.
 */
public final class PasswordQueue {
  private static final int WAITING_MAX = 1_024;

  /** With shares, the rest of the threads' queue is for administrators. */
  private static final int SHARED_MAX = 960;

  private final Ledger ledger;
  private final Pool pool;
  private final Executor threads;
  private final SequencedMap<String, RoundRobin<Account, Check>> byUser = new LinkedHashMap<>();

  private record Check(Account account, Runnable work) {}

  /** The threads' own queue must take {@value #WAITING_MAX} tasks. */
  public PasswordQueue(Ledger ledger, Executor threads) {
    this.ledger = ledger;
    this.pool =
        ledger.pool(Resource.PASSWORD_CHECKS, () -> ledger.isEnforced() ? SHARED_MAX : WAITING_MAX);
    this.threads = threads;
  }

  /**
   * Returns the account for the current call, which claims to be of a user or, if empty, of none.
   */
  Account accountFor(String user) {
    return ledger.account(new Client(user, ledger.current().client().address()));
  }

  /** Queues work, and returns why it will not run, or OK. */
  synchronized Status submit(Account account, Runnable work) {
    if (!pool.tryTake(account, 1)) {
      return pool.refusal(account, EtcdError.TOO_MANY_REQUESTS.status());
    }
    RoundRobin<Account, Check> addresses =
        byUser.computeIfAbsent(account.client().user(), _ -> new RoundRobin<>());
    addresses.add(account, new Check(account, work));
    try {
      threads.execute(() -> next().run());
      return Status.OK;
    } catch (RejectedExecutionException full) {
      addresses.removeNewest(account);
      byUser.values().removeIf(RoundRobin::isEmpty);
      pool.release(account, 1);
      return EtcdError.TOO_MANY_REQUESTS.status();
    }
  }

  private synchronized Runnable next() {
    Map.Entry<String, RoundRobin<Account, Check>> user = byUser.pollFirstEntry();
    Check check = user.getValue().remove();
    if (!user.getValue().isEmpty()) {
      byUser.put(user.getKey(), user.getValue());
    }
    pool.release(check.account, 1);
    return check.work;
  }
}
