package io.kvorum.server.watch;

import io.grpc.Status;
import io.kvorum.server.share.Account;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One client stream: its watchers, and the responses that its client was too slow to take. Belongs to the watch thread.
 *
 * <p>Bounds: events are refused once the bounds' responses or bytes wait (one response of any size is taken if {@link WatchMemory} has room); the
 * watcher concerned then goes on from history. Answers to the client's own requests are never refused, instead no more requests are let in while the
 * backlog is full, so that at most {@value #REQUEST_WINDOW} and one cancellation per watcher come on top.
 */
final class WatchStream {
  static final int REQUEST_WINDOW = 16;

  final WatchClient client;
  final Account account;

  private final WatchSink sink;
  private final WatchBounds bounds;
  private final WatchMemory memory;
  private final Map<Long, Watcher> watchers = new LinkedHashMap<>();
  private final ResponseBacklog backlog;
  private int requestsOwed;
  private long nextId;
  private boolean closed;
  private boolean awaitsBuffers;

  /** The watcher whose fragments are being sent one by one, or null. Clients join fragments per stream, so nothing else may come between them. */
  private Watcher fragmenting;

  /** Bytes of the backlog that {@link #memory} knows of. */
  private long countedBytes;

  /** Run whenever the transport wants more and nothing waits. */
  Runnable whenDrained = () -> {};

  /** When the next round of progress notifications is due; meaningful while it is in the timer. */
  long progressDue;

  boolean progressTimed;

  WatchStream(WatchSink sink, WatchBounds bounds, WatchMemory memory) {
    this(sink, bounds, memory, WatchClient.UNKNOWN);
  }

  WatchStream(WatchSink sink, WatchBounds bounds, WatchMemory memory, WatchClient client) {
    this.client = client;
    this.account = memory.ledger().account(client.identity());
    this.memory = memory;
    this.sink = sink;
    this.bounds = bounds;
    this.backlog = new ResponseBacklog(bounds.unmergedResponses());
  }

  Collection<Watcher> watchers() {
    return watchers.values();
  }

  Watcher watcher(long id) {
    return watchers.get(id);
  }

  void add(Watcher watcher) {
    watchers.put(watcher.id, watcher);
    memory.added(watcher);
  }

  void remove(Watcher watcher) {
    if (watchers.remove(watcher.id) != null) {
      memory.removed(watcher);
    }
  }

  Status roomForWatcher(long keyBytes) {
    return memory.roomForWatcher(account, keyBytes);
  }

  /** The smallest id not in use from a counter that only rises. */
  long autoId() {
    while (watchers.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  /** Takes back the id that was given out last. */
  void returnId(long id) {
    nextId = nextId == id + 1 ? id : nextId;
  }

  boolean closed() {
    return closed;
  }

  boolean isInProcess() {
    return sink.isInProcess();
  }

  /** Everything so far is with the transport, which wants more. */
  boolean keepsUp() {
    return fragmenting == null && backlog.isEmpty() && writable();
  }

  /** Whether the next response of this watcher could go out now. */
  boolean readyFor(Watcher watcher) {
    return fragmenting == watcher ? writable() : keepsUp();
  }

  private boolean writable() {
    return !closed && !awaitsBuffers && sink.isReady();
  }

  /** Whether a response of this size can ever be sent. */
  boolean canSend(long bytes, long events) {
    return sink.canSend(bytes, events);
  }

  /** Reserves buffers for the next response of a writable stream. Without them the stream waits for {@link #retry}. */
  boolean reserve(long bytes) {
    if (sink.reserve(bytes)) {
      return true;
    }
    awaitsBuffers = true;
    memory.awaitBuffers(this);
    return false;
  }

  /** Buffers may have become free. */
  void retry() {
    awaitsBuffers = false;
    drain();
  }

  /**
   * Sends a response for which {@link #readyFor} and {@link #reserve} said yes.
   *
   * @param more whether further fragments follow
   */
  void sendReserved(Watcher watcher, WatchMessage message, boolean more) {
    sink.send(message);
    fragmenting = more ? watcher : null;
    if (!more) {
      drain();
    }
  }

  /** Takes the response that cancels a watcher. It overtakes the backlog when it breaks off fragments, because it makes the client drop those. */
  void cancelled(Watcher watcher, WatchMessage message) {
    if (fragmenting == watcher && !closed) {
      sendReserved(watcher, message, false);
    } else {
      force(message);
    }
  }

  private boolean sendsAtOnce(WatchMessage message) {
    if (keepsUp() && reserve(message.length())) {
      sink.send(message);
      return true;
    }
    return false;
  }

  private void countBacklog() {
    memory.backlogChanged(account, backlog.bytes() - countedBytes);
    countedBytes = backlog.bytes();
  }

  /** Takes all of these responses, or none when the backlog is full. */
  boolean offer(List<WatchMessage> messages) {
    if (closed) {
      return false;
    }
    long bytes = 0;
    for (WatchMessage message : messages) {
      bytes += message.length();
    }
    if (messages.size() == 1 && sendsAtOnce(messages.getFirst())) {
      return true;
    }
    if (!hasRoom(messages.size(), bytes)) {
      return false;
    }
    messages.forEach(this::force);
    return true;
  }

  private boolean hasRoom(int responses, long bytes) {
    if (fragmenting != null || !memory.hasRoomForBacklog(account, bytes)) {
      return false;
    }
    return backlog.isEmpty() || (backlog.size() + responses <= bounds.streamResponses() && backlog.bytes() + bytes <= bounds.streamBytes());
  }

  /** Takes whole revisions of one watcher, which the {@link ResponseBacklog} may merge with its earlier ones; see {@link #offer(List)}. */
  boolean offerEvents(Watcher watcher, WatchMessage message) {
    if (sendsAtOnce(message)) {
      return true;
    }
    if (closed || !hasRoom(1, message.length())) {
      return false;
    }
    backlog.addEvents(watcher, message);
    countBacklog();
    return true;
  }

  /** Takes one response; see {@link #offer(List)}. */
  boolean offer(WatchMessage message) {
    return offer(List.of(message));
  }

  /** Takes a response whatever the backlog. */
  void force(WatchMessage message) {
    if (!closed && !sendsAtOnce(message)) {
      backlog.add(message);
      countBacklog();
    }
  }

  /** The transport may want more: hands over what waited. */
  void drain() {
    if (!closed && sink.isReady()) {
      sink.release();
    }
    while (fragmenting == null && !backlog.isEmpty() && writable() && reserve(backlog.oldestLength())) {
      sink.send(backlog.remove());
    }
    countBacklog();
    if (requestsOwed > 0 && !closed && backlog.size() < bounds.streamResponses() / 2) {
      sink.request(requestsOwed);
      requestsOwed = 0;
    }
    if (keepsUp()) {
      whenDrained.run();
    }
  }

  /** One request of the client was dealt with. */
  void requestDone() {
    if (backlog.size() < bounds.streamResponses() / 2) {
      sink.request(1);
    } else {
      requestsOwed++;
    }
  }

  int backlogResponses() {
    return backlog.size();
  }

  long backlogBytes() {
    return backlog.bytes();
  }

  /** The call is over, or is ended now with this status. */
  void close(Status status) {
    if (closed) {
      return;
    }
    closed = true;
    backlog.clear();
    countBacklog();
    watchers.values().forEach(memory::removed);
    watchers.clear();
    sink.release();
    if (status != null) {
      sink.close(status);
    }
  }
}
