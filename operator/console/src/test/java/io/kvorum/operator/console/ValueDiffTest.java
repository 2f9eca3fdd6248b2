package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

class ValueDiffTest {
  private static ValueDiff diff(String before, String after) {
    return ValueDiff.of(ByteString.copyFromUtf8(before), ByteString.copyFromUtf8(after));
  }

  @Test
  void jsonIsComparedFieldByFieldWithItsNumbersUnchanged() {
    assertThat(diff("{\"a\":1.50,\"b\":12345678901234567890}", "{\"a\":1.50,\"b\":1e3}").lines())
        .containsExactly(
            "@@ -1,4 +1,4 @@",
            " {",
            "   \"a\": 1.50,",
            "-  \"b\": 12345678901234567890",
            "+  \"b\": 1e3",
            " }");
  }

  @Test
  void valuesThatOnlyLookAlikeAreNotCalledEqual() {
    assertThat(diff("{\"a\":1}", "{ \"a\": 1 }")).isEqualTo(new ValueDiff(false, List.of()));
    assertThat(diff("a", "a")).isEqualTo(new ValueDiff(true, List.of()));
    assertThat(diff("a", "a\n").lines()).contains("+");
  }

  @Test
  void binaryValuesAreComparedInHexadecimal() {
    assertThat(diff("\0a", "\0b").lines()).containsSubsequence("-00 61", "+00 62");
  }

  @Test
  void valuesWithTooManyLinesAreRefused() {
    assertThatThrownBy(() -> diff("a\n".repeat(5_000), "b"))
        .isInstanceOf(ConsoleException.class)
        .hasMessageContaining("5,000 lines");
  }
}
