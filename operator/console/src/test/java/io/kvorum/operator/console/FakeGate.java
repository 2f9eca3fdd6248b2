package io.kvorum.operator.console;

import io.kvorum.operator.workload.Declaration.ClusterRef;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Knows callers by tokens that are their names with "-token", and the rights that a test gives. */
final class FakeGate implements Gate {
  private static final String TOKEN = "-token";

  private final Set<String> rights = ConcurrentHashMap.newKeySet();

  void give(String caller, ClusterRef cluster, Right... given) {
    for (Right right : given) {
      rights.add(caller + right + cluster);
    }
  }

  void take(String caller, ClusterRef cluster, Right right) {
    rights.remove(caller + right + cluster);
  }

  @Override
  public Optional<Caller> identify(String token) {
    return token.endsWith(TOKEN)
        ? Optional.of(new Caller(token.replace(TOKEN, ""), "", List.of(), Map.of()))
        : Optional.empty();
  }

  @Override
  public boolean may(Caller caller, Right right, ClusterRef cluster) {
    return rights.contains(caller.name() + right + cluster);
  }
}
