package io.kvorum.operator.shared.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccountTest {
  @ParameterizedTest
  @CsvSource({"a/,a/b/", "a/b/,a/"})
  void keysThatStayReadableAreReadableAfterEachChange(String old, String added) {
    Account account = new Account("web", "role");
    Permission write = Permission.prefix(old, Permission.Access.WRITE);
    Permission read = Permission.prefix(added, Permission.Access.READ);
    Users store =
        new Users(
            1,
            1,
            true,
            Map.of("web", Set.of("role")),
            Map.of("role", Set.of(Permission.prefix(old, Permission.Access.READWRITE))));
    assertThat(account.converge(Set.of(write, read), Account.Login.CERTIFICATE, store))
        .containsExactly(new AuthChange.Grant(account, read), new AuthChange.Grant(account, write));
  }
}
