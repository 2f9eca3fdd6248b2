package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAccess.Login;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real store takes a new password for root as long as one credential of the operator is still
 * good.
 */
class RootPasswordIT {
  @TempDir Path folder;

  private static StoreAccess access(String password, String former) {
    return new StoreAccess(
        Optional.empty(),
        Optional.of(new Login("root", password)),
        former.isEmpty() ? Optional.empty() : Optional.of(new Login("root", former)));
  }

  @Test
  void thePasswordFollowsTheSecretByTheFormerOneOrByAToken() throws Exception {
    try (LocalLab lab = new LocalLab(folder)) {
      lab.want(1, List.of());
      lab.until(
          "a cluster",
          status ->
              status
                  .condition("Ready")
                  .filter(ready -> ready.reason().equals("AllHealthy"))
                  .isPresent());
      List<Endpoint> member = lab.endpoints();
      AtomicReference<StoreAccess> access = new AtomicReference<>(access("one", ""));
      try (GrpcStoreAdmin operator = new GrpcStoreAdmin(access::get, Clock.systemUTC())) {
        assertThatThrownBy(() -> operator.enableAuth(member, ""))
            .as("nobody could log in")
            .isInstanceOf(StoreException.class);
        operator.enableAuth(member, "one");
      }

      // The operator has restarted after the Secret changed, so it has no token.
      access.set(access("two", "one"));
      try (GrpcStoreAdmin operator = new GrpcStoreAdmin(access::get, Clock.systemUTC())) {
        assertThat(operator.observe(member).answers())
            .as("it sees the cluster meanwhile")
            .hasSize(1);
        assertThat(operator.setRootPassword(member, "two")).isTrue();
        assertThat(operator.setRootPassword(member, "two")).as("done already").isFalse();

        assertThat(operator.observe(member).answers()).hasSize(1);
        access.set(access("three", ""));
        assertThat(operator.setRootPassword(member, "three")).as("by its token").isTrue();
      }

      access.set(access("four", "two"));
      try (GrpcStoreAdmin operator = new GrpcStoreAdmin(access::get, Clock.systemUTC())) {
        assertThatThrownBy(() -> operator.setRootPassword(member, "four"))
            .isInstanceOfSatisfying(
                StoreException.class,
                e -> assertThat(e.reason()).isEqualTo(StoreException.Reason.REFUSED));
      }
    }
  }
}
