package io.kvorum.operator.console;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class KeyValuesTest {
  @Test
  void textIsTextAndAllElseIsNot() {
    assertThat(KeyValues.bytes(copyFromUtf8("größe\t<b>\n\uD83D\uDE00")).text())
        .isEqualTo("größe\t<b>\n\uD83D\uDE00");
    assertThat(KeyValues.bytes(ByteString.EMPTY).text()).isEmpty();
    for (ByteString other :
        new ByteString[] {
          copyFromUtf8("a\u0000"),
          copyFromUtf8("a\u001B[31m"),
          copyFromUtf8("a\u202Eb"),
          ByteString.copyFrom(new byte[] {-1})
        }) {
      assertThat(KeyValues.bytes(other).text()).isNull();
      assertThat(KeyValues.bytes(other).base64()).isNotEmpty();
    }
  }

  @Test
  void aCutLeavesNoHalfCharacter() {
    ByteString text = copyFromUtf8("aaa\uD83D\uDE00b");
    for (int limit = 4; limit < 7; limit++) {
      assertThat(KeyValues.truncate(text, limit).toStringUtf8()).isEqualTo("aaa");
    }
    assertThat(KeyValues.truncate(text, 7).toStringUtf8()).isEqualTo("aaa\uD83D\uDE00");
    assertThat(KeyValues.truncate(text, 8)).isEqualTo(text);
  }

  @Test
  void aRangeEndsBehindItsPrefix() {
    assertThat(KeyValues.prefixEnd(copyFromUtf8("a/"))).isEqualTo(copyFromUtf8("a0"));
    assertThat(KeyValues.prefixEnd(ByteString.copyFrom(new byte[] {1, -1})))
        .isEqualTo(ByteString.copyFrom(new byte[] {2}));
    assertThat(KeyValues.prefixEnd(ByteString.copyFrom(new byte[] {-1}))).isEqualTo(KeyValues.ALL);
    assertThat(KeyValues.prefixEnd(ByteString.EMPTY)).isEqualTo(KeyValues.ALL);
  }
}
