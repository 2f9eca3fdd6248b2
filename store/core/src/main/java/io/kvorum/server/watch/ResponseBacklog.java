package io.kvorum.server.watch;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * The queue of responses that the client of one watch stream has not read yet.
 *
 * <p>When the queue is long, new events are merged into their watcher's newest response. A client's
 * cost is mostly per response, so merging lets it catch up. Merged events overtake only the events
 * of other watchers, never a progress notification, because the client would then see the revision
 * go backwards.
 */
final class ResponseBacklog {
  /** The maximum number of events in a merged response. etcd has the same limit for revisions. */
  static final int MERGED_EVENTS = 1_000;

  static final int MERGED_BYTES = 64 << 10;

  private final Deque<Queued> responses = new ArrayDeque<>();
  private final Map<Watcher, Queued> newest = new HashMap<>();
  private final int unmerged;
  private int size;
  private long bytes;

  private static final class Queued {
    /** Null if no more events may be merged into this response. */
    private final Watcher watcher;

    private WatchMessage message;
    private int parts = 1;

    Queued(Watcher watcher, WatchMessage message) {
      this.watcher = watcher;
      this.message = message;
    }
  }

  /**
   * @param unmerged the queue length below which nothing is merged
   */
  ResponseBacklog(int unmerged) {
    this.unmerged = unmerged;
  }

  /** Adds a response that later events must not overtake. */
  void add(WatchMessage message) {
    size++;
    newest.clear();
    responses.add(new Queued(null, message));
    bytes += message.length();
  }

  /** Adds a response with complete revisions for one watcher, and merges it if possible. */
  void addEvents(Watcher watcher, WatchMessage message) {
    size++;
    Queued earlier = responses.size() < unmerged ? null : newest.get(watcher);
    if (earlier != null && fit(earlier.message, message)) {
      earlier.parts++;
      bytes -= earlier.message.length();
      earlier.message = message.after(earlier.message);
      bytes += earlier.message.length();
      return;
    }
    Queued own = new Queued(watcher, message);
    newest.put(watcher, own);
    responses.add(own);
    bytes += message.length();
  }

  private static boolean fit(WatchMessage earlier, WatchMessage later) {
    return earlier.eventCount() + later.eventCount() <= MERGED_EVENTS
        && (long) earlier.length() + later.length() <= MERGED_BYTES;
  }

  /** Returns the size of the oldest response in bytes. */
  int oldestLength() {
    return responses.element().message.length();
  }

  /** Removes and returns the oldest response. */
  WatchMessage remove() {
    Queued oldest = responses.remove();
    newest.remove(oldest.watcher, oldest);
    size -= oldest.parts;
    bytes -= oldest.message.length();
    return oldest.message;
  }

  void clear() {
    responses.clear();
    newest.clear();
    size = 0;
    bytes = 0;
  }

  boolean isEmpty() {
    return responses.isEmpty();
  }

  /** Returns the number of queued responses, counted as they were before merging. */
  int size() {
    return size;
  }

  long bytes() {
    return bytes;
  }
}
