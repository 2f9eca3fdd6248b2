package io.kvorum.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.cli.EndpointAgreement.View;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EndpointAgreementTest {
  private static final View FIRST = new View("one", "h", 2, "a", "a, b");

  @ParameterizedTest
  @CsvSource({
    "x, a, 'a, b', the history id",
    "h, b, 'a, b', the leader of term 2",
    "h, a, a, the members"
  })
  void aLastingDifferenceIsReported(String history, String leader, String members, String what)
      throws Exception {
    assertThat(
            EndpointAgreement.problems(
                () -> List.of(FIRST, new View("two", history, 2, leader, members))))
        .singleElement()
        .asString()
        .contains(what, "one has", "two has");
  }

  @Test
  void anElectionIsNoDisagreement() throws Exception {
    List<View> views =
        List.of(FIRST, new View("two", "h", 3, "b", "a, b"), new View("three", "", 3, "", ""));
    assertThat(EndpointAgreement.problems(() -> views)).isEmpty();
  }

  @Test
  void membersThatChangeInEveryRoundAreNoDisagreement() throws Exception {
    AtomicInteger added = new AtomicInteger();
    assertThat(
            EndpointAgreement.problems(() ->
                List.of(FIRST, new View("two", "h", 2, "a", "a, b, " + added.incrementAndGet()))))
        .isEmpty();
  }
}
