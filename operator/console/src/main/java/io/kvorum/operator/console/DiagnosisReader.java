package io.kvorum.operator.console;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.grpc.StatusRuntimeException;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.SlowCause;
import io.kvorum.protocol.v1.TopRequest;
import java.time.Duration;
import java.util.List;

/** Reads why a cluster is slow. All its viewers share one request in two seconds. Thread-safe. */
final class DiagnosisReader {
  private final Cache<ClusterRef, List<SlowCause>> recent =
      Caffeine.newBuilder().expireAfterWrite(Duration.ofSeconds(2)).maximumSize(256).build();

  record Cause(String finding, String advice) {}

  List<Cause> read(ClusterRef cluster, StoreSession store, boolean namesClients) {
    var causes = recent.get(cluster, _ -> ask(store));
    return causes.stream().map(c -> new Cause(finding(c, namesClients), c.getAdvice())).toList();
  }

  private static List<SlowCause> ask(StoreSession store) {
    TopRequest request = TopRequest.newBuilder().setDiagnose(true).setLocal(true).build();
    try {
      return store.read(LoadGrpc.getTopMethod(), request).getDiagnosis().getCausesList();
    } catch (StatusRuntimeException oldOrUnavailable) {
      return List.of();
    }
  }

  private static String finding(SlowCause cause, boolean namesClients) {
    return cause.getKind().equals("client") && !namesClients
        ? "One client causes " + Math.round(100 * cause.getValue()) + "% of the load."
        : cause.getFinding();
  }
}
