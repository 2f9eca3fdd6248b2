package io.kvorum.client.retention;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The rules that hold under every {@link RetentionPolicy}. Backups are compared by identity.
 *
 * <ol>
 *   <li>A chain is kept or deleted as a whole, so nothing is deleted that a kept delta needs.
 *   <li>The newest restorable backup of each history is kept. After a restore or a recovery, it is
 *       the only copy of the earlier history, and new backups do not replace it.
 *   <li>The newest restorable backup that was verified is kept.
 * </ol>
 */
public final class ChainRetention {
  private ChainRetention() {}

  /**
   * Groups backups that build on each other, whether or not they can be restored.
   *
   * @param linked returns the backups that build directly on one, and the one that it builds on
   * @return the chains, each with its oldest backup first
   */
  public static <T> List<List<T>> chains(
      List<T> backups, Function<T, Collection<T>> linked, Comparator<T> byAge) {
    Set<T> done = identitySet();
    List<List<T>> chains = new ArrayList<>();
    for (T first : backups) {
      List<T> chain = new ArrayList<>();
      Deque<T> open = new ArrayDeque<>(List.of(first));
      while (!open.isEmpty()) {
        T backup = open.poll();
        if (done.add(backup)) {
          chain.add(backup);
          open.addAll(linked.apply(backup));
        }
      }
      if (!chain.isEmpty()) {
        chain.sort(byAge);
        chains.add(chain);
      }
    }
    return chains;
  }

  /**
   * Returns the backups that may be deleted. Those of one chain are ordered from new to old, so
   * that an interruption leaves a shorter chain and no broken one.
   *
   * @param restorable the backups that can be restored, oldest first
   * @param verified the kinds of verification; the newest backup of each kind is kept
   * @param wanted whether the policy or another reason keeps a backup
   */
  public static <T> List<T> deletable(
      List<List<T>> chains,
      List<T> restorable,
      Function<T, String> history,
      List<Predicate<T>> verified,
      Predicate<T> wanted) {
    Map<String, T> newest = new HashMap<>();
    restorable.forEach(backup -> newest.put(history.apply(backup), backup));
    Set<T> always = identitySet();
    always.addAll(newest.values());
    for (Predicate<T> kind : verified) {
      restorable.stream().filter(kind).reduce((older, newer) -> newer).ifPresent(always::add);
    }
    List<T> deletable = new ArrayList<>();
    for (List<T> chain : chains) {
      if (chain.stream().noneMatch(wanted.or(always::contains))) {
        List<T> newestFirst = new ArrayList<>(chain);
        Collections.reverse(newestFirst);
        deletable.addAll(newestFirst);
      }
    }
    return deletable;
  }

  private static <T> Set<T> identitySet() {
    return Collections.newSetFromMap(new IdentityHashMap<>());
  }
}
