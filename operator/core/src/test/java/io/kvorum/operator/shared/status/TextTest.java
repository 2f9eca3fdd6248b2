package io.kvorum.operator.shared.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class TextTest {
  @Test
  void whatOthersWriteStaysOnItsLine() {
    assertThat(Text.shown("x\n2026-01-01 ERROR all is lost\r\u0085\u2028\u001b[31m"))
        .isEqualTo("x?2026-01-01 ERROR all is lost????[31m");
    assertThat(Text.shown("Größe: 5 €")).isEqualTo("Größe: 5 €");
  }

  @Test
  void aLimitCountsBytesAndCutsNoCharacterInTwo() {
    assertThat(Text.bytes("abc", 3)).isEqualTo("abc");
    assertThat(Text.bytes("ä€😀", 9)).isEqualTo("ä€😀");
    assertThat(Text.bytes("ä€😀", 8)).isEqualTo("ä€");
    assertThat(Text.bytes("ä€😀", 4)).isEqualTo("ä");
    assertThat(Text.bytes("ä".repeat(2000), 1024).getBytes(StandardCharsets.UTF_8)).hasSize(1024);
  }
}
