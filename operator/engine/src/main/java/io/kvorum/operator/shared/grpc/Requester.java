package io.kvorum.operator.shared.grpc;

import io.grpc.Channel;
import io.kvorum.client.Headers;

/** The person for whom the current thread calls a store. The store's audit log records the name. */
public final class Requester {
  private static final ScopedValue<String> NAME = ScopedValue.newInstance();

  private Requester() {}

  /** Calls to a store. */
  public interface StoreCalls<X extends Exception> {
    void run() throws X;
  }

  /** Makes calls on behalf of a person, or of nobody if the name is empty. */
  public static <T, X extends Exception> T call(String name, ScopedValue.CallableOp<T, X> calls)
      throws X {
    return ScopedValue.where(NAME, name).call(calls);
  }

  /** Is the same as {@link #call}, for calls without a result. */
  public static <X extends Exception> void run(String name, StoreCalls<X> calls) throws X {
    call(
        name,
        () -> {
          calls.run();
          return null;
        });
  }

  /** Returns the person of the current call, or an empty name. */
  public static String name() {
    return NAME.orElse("");
  }

  static Channel addTo(Channel channel) {
    return Headers.onBehalfOf(channel, name());
  }
}
