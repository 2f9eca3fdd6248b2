package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.shared.grpc.GrpcUserAdmin;
import io.kvorum.operator.shared.store.Account;
import io.kvorum.operator.shared.store.StoreState;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The operator appends nothing to the Raft log of a real cluster at rest. */
class IdleRaftLogIT {
  private static final int PASSES = 10;

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource({"false, Optional", "true, Optional", "true, Required"})
  void passesAndReadsOfTheUsersLeaveTheRaftIndexAlone(boolean auth, String clientAuth)
      throws Exception {
    try (LocalLab lab = new LocalLab(folder)) {
      lab.security(
          "tls: {client: {mode: Managed, clientAuth: "
              + clientAuth
              + "}}\n  auth: {enabled: "
              + auth
              + "}");
      lab.want(1, List.of("bcrypt-cost", "4"));
      lab.until(
          "a cluster",
          status ->
              status.currentAction() == null
                  && status
                      .condition("Ready")
                      .filter(ready -> ready.reason().equals("AllHealthy"))
                      .isPresent());
      // This is the last entry that a new member appends by itself.
      lab.until(
          "a feature level",
          _ -> lab.observe().answers().stream().anyMatch(member -> member.featureLevel() > 0));
      GrpcUserAdmin users = lab.users();
      // The first passes log in, prove root's password and read the users.
      passes(lab, users, auth);
      long before = index(lab, auth);

      passes(lab, users, auth);

      assertThat(index(lab, auth)).isEqualTo(before);
      users.addRole(lab.endpoints(), Account.AGENT_PREFIX + "late");
      assertThat(users.read(lab.endpoints()).roles()).containsKey(Account.AGENT_PREFIX + "late");
      assertThat(index(lab, auth)).isGreaterThan(before);

      assertIdleObservationAgrees(lab);
      if (auth) {
        lab.admin().disableAuth(lab.endpoints());
        assertIdleObservationAgrees(lab);
      }
    }
  }

  private static void assertIdleObservationAgrees(LocalLab lab) {
    assertThat(lab.admin().observeIdle(lab.endpoints()))
        .usingRecursiveComparison()
        .ignoringFields("answers.at", "answers.clock", "answers.capacity", "comparison")
        .isEqualTo(lab.observe());
  }

  private static void passes(LocalLab lab, GrpcUserAdmin users, boolean auth) throws Exception {
    for (int i = 0; i < PASSES; i++) {
      lab.pass();
      assertThat(users.read(lab.endpoints()).enabled()).isEqualTo(auth);
    }
  }

  private static long index(LocalLab lab, boolean auth) {
    StoreState seen = lab.observe();
    assertThat(seen.authEnabled()).contains(auth);
    return seen.answers().getFirst().raftIndex();
  }
}
