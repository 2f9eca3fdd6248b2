package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Refusal;
import io.kvorum.operator.shared.status.Text;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Tracks one cluster's writes that the API server rejects: by validation, a quota, Pod Security, a
 * LimitRange, an admission webhook or a name conflict. An entry is kept until the write succeeds,
 * may no longer be wanted, or has not been attempted for a while. Not thread-safe.
 */
public final class RefusalTracker {
  private static final int UNPROCESSABLE = 422;

  /** Retrying does not help with these status codes until a user changes something. */
  private static final Set<Integer> REFUSED =
      Set.of(
          HttpURLConnection.HTTP_BAD_REQUEST,
          HttpURLConnection.HTTP_FORBIDDEN,
          HttpURLConnection.HTTP_ENTITY_TOO_LARGE,
          UNPROCESSABLE);

  /** A write that is still needed is retried in each reconcile, which runs more often than this. */
  private static final Duration RETENTION = Duration.ofMinutes(2);

  private static final int MESSAGE_BYTES = 1000;

  private final Clock clock;
  private final Map<String, Entry> byObject = new TreeMap<>();

  private long generation;
  private String busyMember = "";

  private record Entry(Refusal refusal, Instant at) {}

  public RefusalTracker(Clock clock) {
    this.clock = clock;
  }

  /**
   * Runs a write, and clears the object's refusal if it succeeds.
   *
   * @param missing whether the object does not exist yet
   * @throws RefusedException if the write is rejected, after recording that
   */
  <T> T writing(HasMetadata object, boolean missing, Supplier<T> write) {
    T written = asking(object, missing, write);
    byObject.remove(name(object));
    return written;
  }

  /** Like {@link #writing}, but success does not clear an earlier refusal. */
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

  /** Records that the name is taken, by another owner or by a leftover of a deleted cluster. */
  RefusedException taken(HasMetadata wanted, HasMetadata found) {
    boolean former = Ownership.of(found, wanted) == Ownership.Owner.FORMER;
    String why =
        former
            ? "the one of a former cluster with this name is still being deleted"
            : Ownership.describeOwner(found);
    return note(new Refusal(name(wanted), true, EventReason.NAME_TAKEN, why, former));
  }

  /** Records a refusal for the status. */
  public RefusedException note(Refusal refusal) {
    byObject.put(refusal.object(), new Entry(refusal, clock.instant()));
    return new RefusedException(refusal);
  }

  /**
   * Forgets all refusals when the spec has changed, or when the procedure has left its member. The
   * refused write may not be wanted any more, and one that is wanted is soon refused again.
   */
  public void observe(KvorumCluster cluster) {
    long seen = Objects.requireNonNullElse(cluster.getMetadata().getGeneration(), 0L);
    CurrentAction action = cluster.known().currentAction();
    String member = action == null ? "" : action.member();
    if (seen != generation || (!busyMember.isEmpty() && !busyMember.equals(member))) {
      byObject.clear();
    }
    generation = seen;
    busyMember = member;
  }

  /** Returns the current refusals, sorted by object. */
  public List<Refusal> present() {
    byObject.values().removeIf(entry -> entry.at().plus(RETENTION).isBefore(clock.instant()));
    return byObject.values().stream().map(Entry::refusal).toList();
  }

  public static String name(HasMetadata object) {
    return object.getKind() + " " + object.getMetadata().getName();
  }

  /** The API server reports an unreachable webhook as 500, and an unknown kind as 404. */
  private static boolean refused(KubernetesClientException e) {
    return REFUSED.contains(e.getCode())
        || e.getCode() == HttpURLConnection.HTTP_INTERNAL_ERROR && message(e).contains("webhook")
        || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND
            && (e.getStatus() == null
                || e.getStatus().getDetails() == null
                || e.getStatus().getDetails().getName() == null);
  }

  /** Replaces the numbers in a message, such as quota usage, so that repeats compare as equal. */
  public static String pattern(String message) {
    return message.replaceAll("[0-9]+", "0");
  }

  /** Returns the API server's message, sanitized and truncated. */
  public static String message(KubernetesClientException e) {
    String text =
        e.getStatus() == null || e.getStatus().getMessage() == null
            ? String.valueOf(e.getMessage())
            : e.getStatus().getMessage();
    return Text.bytes(Text.shown(text), MESSAGE_BYTES);
  }
}
