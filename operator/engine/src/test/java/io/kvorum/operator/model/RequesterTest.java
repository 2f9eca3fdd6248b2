package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.cluster.engine.ClusterRuntime;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.shared.grpc.Requester;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whom the engine names to the store's audit log. */
class RequesterTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "alice"})
  void theStoreHearsOnlyTheNameThatTheRuntimeVouchesFor(String vouched) {
    History history = new History(1, 3);
    assertThat(history.settle(500)).isTrue();
    history
        .operation(Map.of("clusterRef", "c", "compact", Map.of("revision", 1)))
        .getMetadata()
        .setAnnotations(Map.of(ClusterKeys.REQUESTED_BY.name(), "somebody-else"));
    List<String> heard = new ArrayList<>();
    ClusterEngine engine =
        new ClusterEngine(
            replacing(ClusterRuntime.class, history.world, "requester", () -> vouched),
            replacing(
                StoreAdmin.class,
                history.world.store,
                "compact",
                () -> heard.add(Requester.name())),
            new Planner()::plan,
            StatusWriter::status,
            ClusterEngine.Progress.NONE);

    for (int pass = 0; pass < 5; pass++) {
      engine.pass();
    }

    assertThat(heard).containsExactly(vouched);
  }

  private static <T> T replacing(Class<T> type, T target, String name, Supplier<Object> answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              try {
                return method.getName().equals(name)
                    ? answer.get()
                    : method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }
}
