package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Changes that go into one transaction: no key twice, and within what a server takes by default. */
final class Batch {
  /** A server takes 128; one is the position's. */
  static final int OPS_MAX = 120;

  /** A server takes 1.5 MiB; a single larger pair goes alone, and is taken where the source's limit was raised too. */
  static final int BYTES_MAX = 1 << 20;

  private static final ByteString REGISTRY = ByteString.copyFromUtf8("/registry/");

  private final List<Change> ops = new ArrayList<>();
  private final Set<ByteString> keys = new HashSet<>();
  private long bytes;

  /** Whether an API server uses the range. It needs a revision for each event, but a deletion has no value that would show whose key it is. */
  boolean seenObjects;

  boolean isEmpty() {
    return ops.isEmpty();
  }

  List<Change> changes() {
    return ops;
  }

  /** Whether a change of a key can join. */
  boolean takes(KeyValue pair) {
    boolean object = pair.getVersion() == 0 ? seenObjects && pair.getKey().byteAt(0) == '/' : StoredObject.isObject(pair.getValue());
    return ops.isEmpty() || !object && ops.size() < OPS_MAX && bytes + size(pair) <= BYTES_MAX && !keys.contains(pair.getKey());
  }

  /** Whether all changes of one revision can join; no key comes twice in one. */
  boolean takesAll(List<Event> changes) {
    long more = 0;
    for (Event change : changes) {
      if (seenObjects || change.getKv().getKey().startsWith(REGISTRY) || keys.contains(change.getKv().getKey())) {
        return false;
      }
      more += size(change.getKv());
    }
    return ops.size() + changes.size() <= OPS_MAX && bytes + more <= BYTES_MAX;
  }

  /** The key is also in the guard. */
  private static long size(KeyValue pair) {
    return (long) pair.getSerializedSize() + pair.getKey().size();
  }

  void add(Change change) {
    KeyValue pair = change.event().getKv();
    ops.add(change);
    seenObjects |= StoredObject.isObject(pair.getValue());
    keys.add(pair.getKey());
    bytes += size(pair);
  }

  void clear() {
    ops.clear();
    keys.clear();
    bytes = 0;
  }
}
