package io.kvorum.server.share;

import com.google.common.collect.MapMaker;
import io.grpc.ServerCall;
import io.kvorum.protocol.v1.Holding;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The accounts of a member's clients, and the pools that they take from. It is not replicated: a
 * member consults it before it serves or proposes a request, and never when it applies one. The
 * number of accounts is bounded by the resources that they hold. Thread-safe.
 */
public final class Ledger {
  private final Map<Client, Account> accounts = new MapMaker().weakValues().makeMap();
  private final Account nobody = account(Client.NOBODY);
  private final Map<Resource, Supplier<Stream<Holding>>> reports = new ConcurrentHashMap<>();
  private volatile BooleanSupplier enforced = () -> false;
  private volatile Predicate<String> administrators = _ -> false;
  private final HeapBudget heap;

  /** Creates a ledger whose pools have only their own limits. */
  public Ledger() {
    this(new HeapBudget(Long.MAX_VALUE));
  }

  public Ledger(HeapBudget heap) {
    this.heap = heap;
  }

  public HeapBudget heap() {
    return heap;
  }

  /** Sets when clients are held to their shares. Otherwise, only the capacities limit them. */
  public void enforceWhen(BooleanSupplier condition, Predicate<String> isAdministrator) {
    administrators = isAdministrator;
    enforced = condition;
  }

  public boolean isEnforced() {
    return enforced.getAsBoolean();
  }

  public boolean isAdministrator(Account account) {
    return administrators.test(account.client().user());
  }

  public Account account(Client client) {
    return accounts.computeIfAbsent(client, Account::new);
  }

  /** Returns the account of a call's client, which only a member's client ports know. */
  public Account accountOf(ServerCall<?, ?> call) {
    return Objects.requireNonNullElse(call.getAttributes().get(Account.KEY), nobody);
  }

  /** Returns the account in {@link Account#CURRENT}. */
  public Account current() {
    Supplier<Account> caller = Account.CURRENT.get();
    return caller == null ? nobody : caller.get();
  }

  public Account nobody() {
    return nobody;
  }

  public Pool pool(Resource resource, long capacity) {
    return pool(resource, () -> capacity);
  }

  /** Creates the only pool of a resource. */
  public Pool pool(Resource resource, LongSupplier capacity) {
    Pool pool = new Pool(this, resource, capacity);
    report(
        resource,
        () ->
            accounts.values().stream()
                .filter(account -> account.held(resource) + account.refused(resource) > 0)
                .map(pool::holding));
    return pool;
  }

  /** Adds a resource whose use is measured elsewhere, as the key index measures history. */
  public void report(Resource resource, Supplier<Stream<Holding>> holdings) {
    if (reports.putIfAbsent(resource, holdings) != null) {
      throw new IllegalStateException(resource + " is already in the ledger");
    }
  }

  /** Adds such a resource that has one limit for all clients, and refuses none. */
  public void report(Resource resource, long limit, Supplier<Map<Client, Long>> use) {
    report(
        resource,
        () ->
            use.get().entrySet().stream()
                .filter(held -> held.getValue() > 0)
                .map(held ->
                    resource
                        .holding(held.getValue(), limit, 0)
                        .setClient(held.getKey().toProto())
                        .build()));
  }

  /** Returns who holds what, in no order. */
  public Stream<Holding> holdings() {
    return reports.values().stream().flatMap(Supplier::get);
  }
}
