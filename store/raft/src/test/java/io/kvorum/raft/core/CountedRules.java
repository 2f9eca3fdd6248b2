package io.kvorum.raft.core;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;

/** Counts how often each rule has changed a decision, and leaves out some. */
final class CountedRules extends Rules {
  final Map<Rule, Long> counts = new EnumMap<>(Rule.class);
  private final Set<Rule> removed;

  private CountedRules(Set<Rule> removed) {
    this.removed = removed;
  }

  static CountedRules without(Rule... removed) {
    return new CountedRules(Set.of(removed));
  }

  @Override
  boolean applies(Rule rule) {
    counts.merge(rule, 1L, Long::sum);
    return !removed.contains(rule);
  }
}
