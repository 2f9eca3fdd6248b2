package io.kvorum.server.agent.dns;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SharedTextsTest {
  private final SharedTexts texts = new SharedTexts();

  @Test
  void equalLabelsAreOneString() {
    assertThat(texts.lowerCase("Zone-A")).isEqualTo("zone-a").isSameAs(texts.lowerCase("ZONE-A"));
  }

  @Test
  void aLongTextIsNotKept() {
    String zone = "Z".repeat(64);

    assertThat(texts.lowerCase(zone)).isEqualTo("z".repeat(64)).isNotSameAs(texts.lowerCase(zone));
  }

  @Test
  void laterTextsDisplaceAnEarlierOne() {
    String first = texts.lowerCase("Zone-A");
    for (int i = 0; i < 100_000; i++) {
      assertThat(texts.lowerCase("V" + i)).isEqualTo("v" + i);
    }

    assertThat(texts.lowerCase("Zone-A")).isEqualTo(first).isNotSameAs(first);
  }
}
