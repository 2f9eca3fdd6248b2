package io.kvorum.kubernetes;

import io.kvorum.kubernetes.DeletionLog.Mark;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Follows a running {@code helm uninstall} for the {@link DeletionLog}. Its hooks can take minutes,
 * and may change the objects of the release, for example by scaling them to zero.
 */
final class HelmUninstall {
  /** By default, Helm waits so long for a hook. */
  private static final long HOOK_MILLIS = 300_000;

  private final Map<String, ObjectVersion> beforeHooks = new HashMap<>();
  private long endMillis = Long.MIN_VALUE;

  /** The last update of a release's record, if that is encrypted. */
  private Optional<Mark> encrypted = Optional.empty();

  boolean isRunning(long millis) {
    return millis < endMillis;
  }

  /** Takes a change of a release's record, which may be known to be marked already. */
  void recordChanged(Mark update, StoredObject now, boolean marked) {
    encrypted = now.encryption().map(_ -> update);
    boolean running =
        encrypted.isPresent() ? marked : now.text("metadata.labels.status").equals("uninstalling");
    endMillis = update.millis() + (running ? HOOK_MILLIS : 0);
  }

  /** Helm marks the record just before it creates this hook, which reveals an encrypted mark. */
  Optional<Mark> markRevealedBy(ObjectVersion created, long millis) {
    boolean hook = created.text("metadata.annotations.helm.sh/hook").contains("pre-delete");
    return encrypted.filter(update -> hook && millis - update.millis() <= DeletionLog.GAP_MILLIS);
  }

  /** Takes any change, and returns whether it has kept the earlier version. */
  boolean keeps(Mark update) {
    ObjectVersion it = update.before();
    if (!isRunning(update.millis())) {
      beforeHooks.clear();
      return false;
    }
    return !it.text("metadata.annotations.meta.helm.sh/release-name").isEmpty()
        && beforeHooks.putIfAbsent(it.object().uid(), it) == null;
  }

  ObjectVersion beforeHooks(ObjectVersion it) {
    return beforeHooks.getOrDefault(it.object().uid(), it);
  }
}
