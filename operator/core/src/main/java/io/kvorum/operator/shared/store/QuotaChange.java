package io.kvorum.operator.shared.store;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** One idempotent change of the store's quotas. */
public sealed interface QuotaChange {
  /** The most changes that one reconcile makes. */
  int BATCH_MAX = 16;

  /** The prefix whose quota is changed. */
  String prefix();

  /** Creates or replaces a quota. */
  record Put(Quota quota) implements QuotaChange {
    @Override
    public String prefix() {
      return quota.prefix();
    }
  }

  /** Removes a quota. */
  record Remove(String prefix) implements QuotaChange {}

  /**
   * Returns the changes after which the wanted quotas exist. Removals come first, because the store
   * limits the number of quotas.
   *
   * @param removable whether a quota is removed if its prefix is not wanted
   */
  static List<QuotaChange> between(
      List<Quota> present, List<Quota> wanted, Predicate<Quota> removable) {
    Stream<QuotaChange> removals =
        present.stream()
            .filter(removable)
            .filter(
                quota -> wanted.stream().noneMatch(other -> other.prefix().equals(quota.prefix())))
            .map(quota -> new Remove(quota.prefix()));
    return Stream.concat(
            removals, wanted.stream().filter(quota -> !present.contains(quota)).map(Put::new))
        .toList();
  }
}
