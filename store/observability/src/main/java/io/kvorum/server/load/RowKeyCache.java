package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.server.share.Client;

/**
 * Reuses recent row keys. Allocating, hashing and comparing a new key for each call would be most
 * of the cost of counting it. Threads share the slots without a lock, because keys are immutable.
 */
final class RowKeyCache {
  private static final int SLOTS = 256;

  @SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
  private record Entry(byte[] prefix, RowKey row) {}

  private final Entry[] entries = new Entry[SLOTS];

  /** Returns the row of a request's key. It does not keep the request's memory alive. */
  RowKey of(Client client, String method, ByteString key) {
    int length = KeyPrefix.length(key);
    ByteString source = length > 0 ? key : KeyPrefix.of(key);
    length = length > 0 ? length : source.size();
    // The last byte is nearly always a slash.
    int hash =
        client.hashCode()
            + method.hashCode()
            + 31 * length
            + (length > 2 ? source.byteAt(length - 3) + 7 * source.byteAt(length - 2) : 0);
    int slot = hash & (SLOTS - 1);
    Entry entry = entries[slot];
    if (entry == null
        || entry.prefix.length != length
        || !entry.row.method().equals(method)
        || !entry.row.client().equals(client)
        || !startsWith(source, entry.prefix)) {
      byte[] prefix = source.substring(0, length).toByteArray();
      entry =
          new Entry(prefix, new RowKey(client, method, UnsafeByteOperations.unsafeWrap(prefix)));
      entries[slot] = entry;
    }
    return entry.row;
  }

  private static boolean startsWith(ByteString key, byte[] prefix) {
    for (int i = 0; i < prefix.length; i++) {
      if (key.byteAt(i) != prefix[i]) {
        return false;
      }
    }
    return true;
  }
}
