package io.kvorum.server.gateway;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.base.MemoryShares;
import org.junit.jupiter.api.Test;

class JsonBudgetTest {
  private static final int CHARS_MAX = 100_000;
  private static final String LARGEST = "a".repeat(CHARS_MAX);

  private final JsonBudget budget = new JsonBudget(() -> MemoryShares.JSON_COPIES * CHARS_MAX);

  private void assertRefused(String json, String text) {
    assertThatThrownBy(() -> budget.reserve(json)).hasMessageContaining(text);
  }

  @Test
  void aRequestMayTakeTheWholeLimit() {
    budget.reserve(LARGEST.substring(1)).close();
    budget.reserve(LARGEST).close();
    assertRefused(LARGEST + "a", "request is too large");
  }

  @Test
  void valuesAndWideCharactersCostMore() {
    for (char costly : "{[,:\u20ac".toCharArray()) {
      assertRefused(costly + LARGEST.substring(1), "request is too large");
    }
  }

  @Test
  void aTransferredReservationHoldsOffLargeRequestsUntilItIsClosed() {
    JsonBudget.Reservation kept;
    try (JsonBudget.Reservation parsing = budget.reserve(LARGEST)) {
      kept = parsing.transfer();
    }
    assertRefused(LARGEST.substring(CHARS_MAX / 2), "too many requests");
    budget.reserve("{\"key\":\"YQ==\"}").close();
    kept.close();
    budget.reserve(LARGEST).close();
  }
}
