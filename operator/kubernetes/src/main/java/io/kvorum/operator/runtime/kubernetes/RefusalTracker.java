package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.event.EventReason;
import io.kvorum.operator.event.Text;
import io.kvorum.operator.runtime.RefusedException;
import io.kvorum.operator.status.Refusal;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * What the API server does not take of one cluster: by its own rules, a quota, Pod Security, a
 * LimitRange, an admission webhook, or because the name is taken. Each is kept until the object was
 * written, or nobody has tried to for a while. Not safe for several threads.
 */
final class RefusalTracker {
  private static final int UNPROCESSABLE = 422;

  /** Answers that come again however often one asks, until somebody changes something. */
  private static final Set<Integer> REFUSED =
      Set.of(
          HttpURLConnection.HTTP_BAD_REQUEST,
          HttpURLConnection.HTTP_FORBIDDEN,
          HttpURLConnection.HTTP_ENTITY_TOO_LARGE,
          UNPROCESSABLE);

  /** What is still wanted is tried again in each pass, and passes come more often than this. */
  private static final Duration RETENTION = Duration.ofMinutes(2);

  private static final int MESSAGE_BYTES = 1000;

  private final Clock clock;
  private final Map<String, Entry> byObject = new TreeMap<>();

  private record Entry(Refusal refusal, Instant at) {}

  RefusalTracker(Clock clock) {
    this.clock = clock;
  }

  /**
   * Writes an object.
   *
   * @param missing it is not there yet
   * @throws RefusedException when it is refused, after it was noted
   */
  <T> T writing(HasMetadata object, boolean missing, Supplier<T> write) {
    T written = asking(object, missing, write);
    byObject.remove(name(object));
    return written;
  }

  /** As {@link #writing}, for a call that settles nothing. */
  <T> T asking(HasMetadata object, boolean missing, Supplier<T> call) {
    try {
      return call.get();
    } catch (KubernetesClientException e) {
      if (!refused(e)) {
        throw e;
      }
      throw note(new Refusal(name(object), missing, EventReason.OBJECT_REFUSED, message(e)));
    }
  }

  /**
   * The name is taken: by somebody else, or for a moment still by what a former cluster of this
   * name has left.
   */
  RefusedException taken(HasMetadata wanted, HasMetadata found) {
    boolean former = Ownership.of(found, wanted) == Ownership.Owner.FORMER;
    String why =
        former
            ? "the one of a former cluster with this name is still being deleted"
            : Ownership.describeOwner(found);
    return note(new Refusal(name(wanted), true, EventReason.NAME_TAKEN, why, former));
  }

  /** Keeps it for the status. */
  RefusedException note(Refusal refusal) {
    byObject.put(refusal.object(), new Entry(refusal, clock.instant()));
    return new RefusedException(refusal);
  }

  /** Those that count now, by object. */
  List<Refusal> present() {
    byObject.values().removeIf(entry -> entry.at().plus(RETENTION).isBefore(clock.instant()));
    return byObject.values().stream().map(Entry::refusal).toList();
  }

  static String name(HasMetadata object) {
    return object.getKind() + " " + object.getMetadata().getName();
  }

  /**
   * An admission webhook that cannot be reached is an internal error to the API server, and a kind
   * that it does not have is not found.
   */
  private static boolean refused(KubernetesClientException e) {
    return REFUSED.contains(e.getCode())
        || e.getCode() == HttpURLConnection.HTTP_INTERNAL_ERROR && message(e).contains("webhook")
        || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND
            && (e.getStatus() == null
                || e.getStatus().getDetails() == null
                || e.getStatus().getDetails().getName() == null);
  }

  /**
   * A message without the numbers in it, which change while it stays the same: how much of a quota
   * is used, say.
   */
  static String pattern(String message) {
    return message.replaceAll("[0-9]+", "0");
  }

  /** The server's own words. */
  static String message(KubernetesClientException e) {
    String text =
        e.getStatus() == null || e.getStatus().getMessage() == null
            ? String.valueOf(e.getMessage())
            : e.getStatus().getMessage();
    return Text.bytes(Text.shown(text), MESSAGE_BYTES);
  }
}
