package io.kvorum.server.watch;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * The responses of one stream that wait for its client, in order.
 *
 * <p>When many wait, events are merged into their watcher's newest response: a client's work goes
 * mostly by responses, so that it catches up. They only ever pass events of other watchers. Had
 * they passed a progress notification, its revision would go back.
 */
final class ResponseBacklog {
  /** Of a merged response. Etcd's hold at most as many revisions. */
  static final int MERGED_EVENTS = 1_000;

  static final int MERGED_BYTES = 64 << 10;

  private final Deque<Waiting> responses = new ArrayDeque<>();
  private final Map<Watcher, Waiting> newest = new HashMap<>();
  private final int unmerged;
  private int size;
  private long bytes;

  private static final class Waiting {
    /** Null for a response that takes no more events. */
    private final Watcher watcher;

    private WatchMessage message;
    private int parts = 1;

    Waiting(Watcher watcher, WatchMessage message) {
      this.watcher = watcher;
      this.message = message;
    }
  }

  /** Merges nothing while fewer responses than these wait. */
  ResponseBacklog(int unmerged) {
    this.unmerged = unmerged;
  }

  /** Adds a response that nothing later may pass. */
  void add(WatchMessage message) {
    size++;
    newest.clear();
    responses.add(new Waiting(null, message));
    bytes += message.length();
  }

  /** Adds whole revisions of one watcher. */
  void addEvents(Watcher watcher, WatchMessage message) {
    size++;
    Waiting earlier = responses.size() < unmerged ? null : newest.get(watcher);
    if (earlier != null && fit(earlier.message, message)) {
      earlier.parts++;
      bytes -= earlier.message.length();
      earlier.message = message.after(earlier.message);
      bytes += earlier.message.length();
      return;
    }
    Waiting own = new Waiting(watcher, message);
    newest.put(watcher, own);
    responses.add(own);
    bytes += message.length();
  }

  private static boolean fit(WatchMessage earlier, WatchMessage later) {
    return earlier.eventCount() + later.eventCount() <= MERGED_EVENTS
        && (long) earlier.length() + later.length() <= MERGED_BYTES;
  }

  /** Bytes of the oldest response. */
  int oldestLength() {
    return responses.element().message.length();
  }

  /** Takes out the oldest response. */
  WatchMessage remove() {
    Waiting oldest = responses.remove();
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

  /** Responses as they were added: merged ones count each. */
  int size() {
    return size;
  }

  long bytes() {
    return bytes;
  }
}
