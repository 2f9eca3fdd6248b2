package io.kvorum.server.load;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * A bounded set of rows that loses detail, but never a count. When it is full, a new row loses its
 * prefix. When a quarter more rows of that kind exist, it also loses its client. Not thread-safe.
 */
final class Rows {
  private final Map<RowKey, Counts> rows = new HashMap<>();
  private final int capacity;
  private int detailed;

  Rows(int capacity) {
    this.capacity = capacity;
  }

  /**
   * Returns the counts to add to.
   *
   * @param heavy whether the request may use the last quarter of the capacity, so that many small
   *     requests cannot hide a few large ones
   */
  Counts at(RowKey key, boolean heavy) {
    Counts counts = rows.get(key);
    if (counts != null) {
      return counts;
    }
    if (!key.other() && detailed < (heavy ? capacity : capacity - capacity / 4)) {
      detailed++;
      return rows.computeIfAbsent(key, _ -> new Counts());
    }
    RowKey coarse = key.withoutPrefix();
    boolean fits = rows.size() - detailed < capacity / 4 || rows.containsKey(coarse);
    return rows.computeIfAbsent(fits ? coarse : key.withoutClient(), _ -> new Counts());
  }

  /** Adds the rows of one user, or all rows if the user is empty. */
  void addAll(Rows more, String user) {
    more.rows.forEach((key, counts) -> {
      if (user.isEmpty() || key.client().user().equals(user)) {
        at(key, true).add(counts);
      }
    });
  }

  /** Returns a smaller set, in which the heaviest rows keep their detail. */
  Rows heaviest(int smaller) {
    Rows kept = new Rows(smaller);
    rows.entrySet().stream()
        .sorted(Comparator.comparingLong(row -> -row.getValue().weight()))
        .forEachOrdered(row -> kept.at(row.getKey(), true).add(row.getValue()));
    return kept;
  }

  Map<RowKey, Counts> all() {
    return rows;
  }
}
