package io.kvorum.server.quota;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.Quota;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The quotas of a cluster, in the order of their prefixes. Immutable. */
public final class QuotaTable {
  /** Applying the log depends on this number, so changing it needs a feature level. */
  public static final int QUOTAS_MAX = 1_000;

  private static final int NONE = -1;
  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  public static final QuotaTable EMPTY = new QuotaTable(List.of());

  private final List<Quota> quotas;
  private final ByteString[] prefixes;

  /** For each quota, the innermost other one that covers it. */
  private final int[] parents;

  /** Creates a table of quotas that all have different prefixes. */
  public QuotaTable(List<Quota> unsorted) {
    quotas = unsorted.stream().sorted(Comparator.comparing(Quota::getPrefix, KEY_ORDER)).toList();
    prefixes = quotas.stream().map(Quota::getPrefix).toArray(ByteString[]::new);
    parents = new int[prefixes.length];
    for (int i = 0; i < parents.length; i++) {
      parents[i] = innermost(prefixes[i], i - 1);
    }
  }

  public List<Quota> all() {
    return quotas;
  }

  public boolean isEmpty() {
    return prefixes.length == 0;
  }

  /** Whether exactly this prefix has a quota. */
  public boolean has(ByteString prefix) {
    return Arrays.binarySearch(prefixes, prefix, KEY_ORDER) >= 0;
  }

  public QuotaTable with(Quota quota) {
    return new QuotaTable(Stream.concat(others(quota.getPrefix()), Stream.of(quota)).toList());
  }

  public QuotaTable without(ByteString prefix) {
    return new QuotaTable(others(prefix).toList());
  }

  private Stream<Quota> others(ByteString prefix) {
    return quotas.stream().filter(quota -> !quota.getPrefix().equals(prefix));
  }

  /** Returns the quotas whose prefix a key begins with, the innermost first. */
  public List<Quota> covering(ByteString key) {
    int found = Arrays.binarySearch(prefixes, key, KEY_ORDER);
    List<Quota> covering = new ArrayList<>();
    for (int i = innermost(key, found >= 0 ? found : -found - 2); i != NONE; i = parents[i]) {
      covering.add(quotas.get(i));
    }
    return covering;
  }

  /** Whether a quota of this table is inside another one, or contains one. */
  public boolean isNested(ByteString prefix) {
    int i = Arrays.binarySearch(prefixes, prefix, KEY_ORDER);
    return parents[i] != NONE || (i + 1 < parents.length && parents[i + 1] == i);
  }

  /** Returns the prefixes of the quotas that are directly inside a quota of this table. */
  public List<ByteString> children(ByteString prefix) {
    int parent = Arrays.binarySearch(prefixes, prefix, KEY_ORDER);
    List<ByteString> children = new ArrayList<>();
    for (int i = parent + 1; i < prefixes.length && prefixes[i].startsWith(prefix); i++) {
      if (parents[i] == parent) {
        children.add(prefixes[i]);
      }
    }
    return children;
  }

  /** Every prefix of a key is also a prefix of the last entry that sorts at or before the key. */
  private int innermost(ByteString key, int floor) {
    int i = floor;
    while (i != NONE && !key.startsWith(prefixes[i])) {
      i = parents[i];
    }
    return i;
  }
}
