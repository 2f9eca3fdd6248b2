package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.kubernetes.DeletionLog;
import io.kvorum.kubernetes.NamedSelection;
import io.kvorum.kubernetes.ObjectName;
import io.kvorum.kubernetes.ObjectSelection;
import io.kvorum.kubernetes.ObjectVersion;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import io.kvorum.server.quota.PrefixText;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Finds the Kubernetes objects that an undo is to bring back. */
final class ObjectSource {
  static final String GROUP = "deletions/";
  private static final int INCARNATIONS_MAX = 20;

  /** Each period is searched only if the shorter one has no deletion of the object. */
  private static final List<Duration> PERIODS =
      List.of(Duration.ofDays(1), Duration.ofDays(8), Duration.ofDays(100 * 365));

  private final Session session;
  private final KeyRange registry;
  private final SavedStore saved;
  private final Consumer<String> warn;

  /** The last deletions of the name. */
  private final Deque<Event> incarnations = new ArrayDeque<>();

  /** The first deletion of an object inside the last incarnation, and inside a later one. */
  private long firstInside = Long.MAX_VALUE;

  private long firstInsideNext = Long.MAX_VALUE;

  /**
   * The objects whose version is in doubt. The source has the later one, and this is a revision at
   * which it can be read.
   */
  final Map<ByteString, Long> doubts = new HashMap<>();

  ObjectSource(Session session, KeyRange registry, SavedStore saved, Consumer<String> warn) {
    this.session = session;
    this.registry = registry;
    this.saved = saved;
    this.warn = warn;
    saved.previous = true;
  }

  static KeyRange registry(String etcdPrefix) {
    return KeyRange.prefix(("/" + etcdPrefix + "/").replaceAll("/+", "/"));
  }

  static boolean isGroup(String name) {
    return name.matches(GROUP + "[1-9]\\d{0,17}-\\d{1,18}");
  }

  /** Returns the objects of a group that {@code kvorum deleted} has named. */
  Source group(String name) throws IOException, InterruptedException {
    String[] range = name.substring(GROUP.length()).split("-", -1);
    long first = Long.parseLong(range[0]);
    long last = Long.parseLong(range[1]);
    var log = new DeletionLog(registry.key(), root -> first <= root && root <= last);
    long gapEnd = history().read(Math.max(1, first - 1), log::add);
    if (gapEnd > 0) {
      throw new TooOldException(
          "the history before revision " + gapEnd + " is incomplete; use --from-backup");
    }
    for (ByteString key : log.survivors()) {
      warn.accept(
          PrefixText.of(key)
              + " has survived its owner, and does not get the reference back; add it with kubectl"
              + " if the owner's next deletion should take it along");
    }
    doubts.putAll(log.doubts());
    Deque<KeyValue> objects = new ArrayDeque<>(log.objects());
    long millis = saved.own ? Source.timeOf(session, first - 1) : 0;
    return new Source("the history", first - 1, millis, objects::poll);
  }

  private TimedHistory history() {
    // A server without times is no reason for a warning here.
    return new TimedHistory(session, registry, saved, _ -> {});
  }

  /** Returns the live object of a name. */
  Optional<ObjectVersion> live(ObjectName wanted) throws IOException, InterruptedException {
    KeyStream live = session.keys(registry, 0)::next;
    for (KeyValue pair; (pair = live.next()) != null; ) {
      if (wanted.means(ObjectName.of(registry.key(), pair))) {
        return Optional.of(ObjectVersion.of(registry.key(), pair));
      }
    }
    return Optional.empty();
  }

  /** Returns the revision of the last deletion of a name. */
  long lastDeletion(ObjectName wanted, Optional<ObjectVersion> live, Instant now)
      throws IOException, InterruptedException {
    long searched = Long.MAX_VALUE;
    for (Duration period : PERIODS) {
      long first = saved.startBefore(now.minus(period));
      if (incarnations.isEmpty() && first < searched) {
        searched = first;
        history().read(first, (event, _) -> note(wanted, event));
      }
    }
    if (incarnations.isEmpty() && live.isPresent() && live.get().object().isDeleting()) {
      throw new IOException(
          "it is still being deleted, and can come back only once it is gone; kubectl describe"
              + " shows the finalizers that it waits for; set its PVs to Retain before you remove"
              + " one");
    } else if (incarnations.isEmpty()) {
      throw new TooOldException(
          (live.isPresent() ? wanted.name() + " exists, and " : "")
              + "no finished deletion of that object was found; check its type, namespace and name,"
              + " or look further back with --from-backup, --time or --rev");
    }
    return incarnations.removeLast().getKv().getModRevision();
  }

  private void note(ObjectName wanted, Event event) {
    if (event.getType() == Event.EventType.DELETE) {
      ObjectName gone = ObjectName.of(registry.key(), event.getKv());
      if (wanted.means(gone)) {
        incarnations.add(event);
        firstInside = firstInsideNext;
        firstInsideNext = Long.MAX_VALUE;
      } else if (wanted.covers(gone)) {
        firstInsideNext = Math.min(firstInsideNext, event.getKv().getModRevision());
      }
      if (incarnations.size() > INCARNATIONS_MAX) {
        incarnations.removeFirst();
      }
    }
  }

  /**
   * Returns a named object of a state with its content, from before its deletion began.
   *
   * @param chosen whether the user has chosen the state
   */
  Source named(ObjectName wanted, Source state, boolean chosen, boolean apply)
      throws IOException, InterruptedException {
    var selection = ObjectSelection.find(registry.key(), wanted, state.keys(), state.revision());
    long at = state.revision();
    if (!chosen && !apply && selection.isEncryptedNamespace()) {
      at = beforeEncryptedDeletion(selection, at);
    } else {
      at = NamedSelection.beforeDeletion(selection, at, chosen, this::version);
      if (!chosen && ObjectVersion.of(registry.key(), selection.root()).mayBeMarked()) {
        doubts.put(selection.root().getKey(), at);
      }
    }
    if (firstInside <= at && doubts.isEmpty()) {
      warn.accept("objects inside it were deleted earlier, and are left out; see kvorum deleted");
    }
    for (Event earlier : incarnations) {
      describe(selection, earlier);
    }
    Source all = saved.at(registry, at);
    Instant time = Instant.ofEpochMilli(all.timeMillis());
    KeyStream keys = NamedSelection.of(selection, at, time, this::state, this::version);
    return new Source(all.name(), at, all.timeMillis(), keys);
  }

  /**
   * Nothing is created in a namespace that is being deleted, so its deletion began with a change
   * after the last creation. If there are several, the first one may have been an edit.
   */
  private long beforeEncryptedDeletion(ObjectSelection namespace, long last)
      throws IOException, InterruptedException {
    long beforeFirst = namespace.estimateBeforeDeletion(last, this::state);
    long beforeSecond = last;
    for (KeyValue it = namespace.root(); it.getModRevision() > beforeFirst + 1; ) {
      beforeSecond = it.getModRevision() - 1;
      it = version(it.getKey(), beforeSecond);
    }
    warn.accept(
        "the namespace is encrypted, so the start of its deletion is an estimate; if the"
            + " source's time is not just before it, give --time or --rev");
    if (beforeSecond == last) {
      return beforeFirst;
    }
    doubts.put(namespace.root().getKey(), beforeSecond);
    return beforeSecond;
  }

  /** A given --rev moves back to before a deletion only if the namespace can be read. */
  private void describe(ObjectSelection selection, Event deletion)
      throws IOException, InterruptedException {
    long last = deletion.getKv().getModRevision() - 1;
    try {
      if (selection.isEncryptedNamespace()) {
        last = selection.estimateBeforeDeletion(last, this::state);
      }
    } catch (TooOldException compacted) {
      warn.accept("the following revision may lie within a deletion, whose start is compacted");
    }
    ObjectVersion it = ObjectVersion.of(registry.key(), deletion.getPrevKv());
    String advice = "; preview with --rev=" + last;
    if (it.mayBeMarked() && !selection.isEncryptedNamespace()) {
      long earlier = it.pair().getModRevision() - 1;
      advice += ", or with --rev=" + earlier + " if its last update began its deletion";
    }
    warn.accept("an earlier object had this name" + it.incarnation() + advice);
  }

  private KeyStream state(long revision) throws IOException, InterruptedException {
    return saved.at(registry, revision).keys();
  }

  private KeyValue version(ByteString key, long revision) throws IOException, InterruptedException {
    return saved.at(new KeyRange(key, ByteString.EMPTY), revision).keys().next();
  }
}
