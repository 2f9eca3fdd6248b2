package io.kvorum.discovery;

import com.google.protobuf.ByteString;
import io.kvorum.client.Route;
import io.kvorum.client.registration.InstanceAdmin;
import io.kvorum.client.registration.InstanceState;
import java.security.SecureRandom;

/**
 * Drains, restores and reweights any instance by its key, as {@code kvorum services} does. An
 * application can use it for the entry that its agent keeps.
 *
 * <p>The methods block, and are thread-safe. They throw {@link io.grpc.StatusRuntimeException} if a
 * call fails, after which the change may still have taken effect. They throw {@link
 * IllegalStateException} with the reason if the instance cannot be changed.
 */
public final class InstanceControl implements AutoCloseable {
  private final Route store;
  private final InstanceAdmin admin;

  InstanceControl(Route store) {
    this.store = store;
    this.admin =
        new InstanceAdmin(new RouteCalls(store), InstanceAdmin.RETENTION, new SecureRandom());
  }

  /** Returns a control that connects at its first call. */
  public static InstanceControl open(StoreOptions options) {
    return new InstanceControl(new EndpointStore(options));
  }

  /** Whether consumers find the instance. */
  public boolean isServing(String key) {
    return admin.read(ByteString.copyFromUtf8(key)).status() == InstanceState.Status.SERVING;
  }

  /**
   * Hides an instance from all consumers until it is restored.
   *
   * @param reason a note for administrators, of up to 256 characters
   * @param force also drains an instance that is not registered now, or whose registrant does not
   *     know of drains and may undo it
   */
  public void drain(String key, String reason, boolean force) {
    drainRevision(key, reason, force);
  }

  long drainRevision(String key, String reason, boolean force) {
    return revision("drain", admin.drain(ByteString.copyFromUtf8(key), reason, force));
  }

  /** Ends the drain of an instance, if there is one. */
  public void restore(String key) {
    restoreRevision(key);
  }

  long restoreRevision(String key) {
    InstanceAdmin.Result result = admin.restore(ByteString.copyFromUtf8(key));
    return result.state().status() == InstanceState.Status.ABSENT
        ? result.state().revision()
        : revision("restore", result);
  }

  /** Replaces the weight that an instance has registered with one from 1 to 65535. */
  public void setWeight(String key, int weight) {
    revision("set the weight of", admin.setWeight(ByteString.copyFromUtf8(key), weight));
  }

  /** Returns an instance to the weight that it has registered. */
  public void resetWeight(String key) {
    revision("reset the weight of", admin.resetWeight(ByteString.copyFromUtf8(key)));
  }

  private static long revision(String verb, InstanceAdmin.Result result) {
    if (result.refusal().isPresent()) {
      throw new IllegalStateException(
          "cannot "
              + verb
              + " "
              + result.state().key().toStringUtf8()
              + ": "
              + result.refusal().get().text());
    }
    return result.state().revision();
  }

  /** Closes the connection. */
  @Override
  public void close() {
    store.close();
  }
}
