package io.kvorum.server.share;

import io.grpc.Attributes;
import io.grpc.Context;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Supplier;

/**
 * What one client holds of each resource. The {@link Ledger} forgets an account that nothing refers
 * to, so whatever takes from a {@link Pool} must keep the account until it releases. Thread-safe.
 */
@SuppressWarnings("EnumOrdinal") // The ordinals only index arrays in memory.
public final class Account {
  /** Holds the caller's account in the attributes of a call on a member's client ports. */
  public static final Attributes.Key<Account> KEY = Attributes.Key.create("kvorum-account");

  /** Supplies the caller's account in the context of logins and lease grants. */
  public static final Context.Key<Supplier<Account>> CURRENT = Context.key("account");

  private static final int RESOURCES = Resource.values().length;

  private final Client client;
  private final AtomicLongArray held = new AtomicLongArray(RESOURCES);
  private final AtomicLongArray refused = new AtomicLongArray(RESOURCES);

  Account(Client client) {
    this.client = client;
  }

  public Client client() {
    return client;
  }

  public long held(Resource resource) {
    return held.get(resource.ordinal());
  }

  long add(Resource resource, long amount) {
    return held.addAndGet(resource.ordinal(), amount);
  }

  public long refused(Resource resource) {
    return refused.get(resource.ordinal());
  }

  public void countRefusal(Resource resource) {
    refused.incrementAndGet(resource.ordinal());
  }
}
