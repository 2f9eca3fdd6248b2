package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class KeyValuesTest {
  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void textIsTextAndAllElseIsNot() {
    assertThat(KeyValues.bytes(utf8("größe\t<b>\n\uD83D\uDE00")).text())
        .isEqualTo("größe\t<b>\n\uD83D\uDE00");
    assertThat(KeyValues.bytes(ByteString.EMPTY).text()).isEmpty();
    for (ByteString other :
        new ByteString[] {
          utf8("a\u0000"),
          utf8("a\u001B[31m"),
          utf8("a\u202Eb"),
          ByteString.copyFrom(new byte[] {-1})
        }) {
      assertThat(KeyValues.bytes(other).text()).isNull();
      assertThat(KeyValues.bytes(other).base64()).isNotEmpty();
    }
  }

  @Test
  void aCutLeavesNoHalfCharacter() {
    ByteString text = utf8("aaa\uD83D\uDE00b");
    for (int limit = 4; limit < 7; limit++) {
      assertThat(KeyValues.truncate(text, limit).toStringUtf8()).isEqualTo("aaa");
    }
    assertThat(KeyValues.truncate(text, 7).toStringUtf8()).isEqualTo("aaa\uD83D\uDE00");
    assertThat(KeyValues.truncate(text, 8)).isEqualTo(text);
  }

  @Test
  void aRangeEndsBehindItsPrefix() {
    assertThat(KeyValues.prefixEnd(utf8("a/"))).isEqualTo(utf8("a0"));
    assertThat(KeyValues.prefixEnd(ByteString.copyFrom(new byte[] {1, -1})))
        .isEqualTo(ByteString.copyFrom(new byte[] {2}));
    assertThat(KeyValues.prefixEnd(ByteString.copyFrom(new byte[] {-1}))).isEqualTo(KeyValues.ALL);
    assertThat(KeyValues.prefixEnd(ByteString.EMPTY)).isEqualTo(KeyValues.ALL);
  }
}
