package io.kvorum.operator.console;

import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Accepts tokens of the form NAME-token, with the permissions that a test grants. */
final class FakeAuthorizer implements Authorizer {
  private static final String TOKEN = "-token";

  private final Set<String> rights = ConcurrentHashMap.newKeySet();

  void give(String caller, ClusterRef cluster, ConsolePermission... given) {
    for (ConsolePermission permission : given) {
      rights.add(caller + permission + cluster);
    }
  }

  void take(String caller, ClusterRef cluster, ConsolePermission permission) {
    rights.remove(caller + permission + cluster);
  }

  @Override
  public Optional<Caller> authenticate(String token) {
    return token.endsWith(TOKEN)
        ? Optional.of(new Caller(token.replace(TOKEN, ""), "", List.of(), Map.of()))
        : Optional.empty();
  }

  @Override
  public boolean may(Caller caller, ConsolePermission permission, ClusterRef cluster) {
    return rights.contains(caller.name() + permission + cluster);
  }
}
