package io.kvorum.server.share;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/** A queue for each owner. The owners take turns. The caller bounds it. Not thread-safe. */
public final class RoundRobin<K, V> {
  private final SequencedMap<K, Deque<V>> queues = new LinkedHashMap<>();

  public void add(K owner, V item) {
    queues.computeIfAbsent(owner, _ -> new ArrayDeque<>()).add(item);
  }

  /** Removes the oldest item of the owner whose turn it is. The queue must not be empty. */
  public V remove() {
    Map.Entry<K, Deque<V>> next = queues.pollFirstEntry();
    V item = next.getValue().remove();
    if (!next.getValue().isEmpty()) {
      queues.put(next.getKey(), next.getValue());
    }
    return item;
  }

  /** Takes back the item that was added last for an owner. */
  public void removeNewest(K owner) {
    Deque<V> queue = queues.get(owner);
    queue.removeLast();
    if (queue.isEmpty()) {
      queues.remove(owner);
    }
  }

  public boolean isEmpty() {
    return queues.isEmpty();
  }

  public void clear() {
    queues.clear();
  }
}
