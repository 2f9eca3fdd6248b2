package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class ContentsTest {
  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void textIsTextAndAllElseIsNot() {
    assertThat(Contents.bytes(utf8("größe\t<b>\n\uD83D\uDE00")).text())
        .isEqualTo("größe\t<b>\n\uD83D\uDE00");
    assertThat(Contents.bytes(ByteString.EMPTY).text()).isEmpty();
    for (ByteString other :
        new ByteString[] {
          utf8("a\u0000"),
          utf8("a\u001B[31m"),
          utf8("a\u202Eb"),
          ByteString.copyFrom(new byte[] {-1})
        }) {
      assertThat(Contents.bytes(other).text()).isNull();
      assertThat(Contents.bytes(other).base64()).isNotEmpty();
    }
  }

  @Test
  void aCutLeavesNoHalfCharacter() {
    ByteString text = utf8("aaa\uD83D\uDE00b");
    for (int limit = 4; limit < 7; limit++) {
      assertThat(Contents.cut(text, limit).toStringUtf8()).isEqualTo("aaa");
    }
    assertThat(Contents.cut(text, 7).toStringUtf8()).isEqualTo("aaa\uD83D\uDE00");
    assertThat(Contents.cut(text, 8)).isEqualTo(text);
  }

  @Test
  void aRangeEndsBehindItsPrefix() {
    assertThat(Contents.behind(utf8("a/"))).isEqualTo(utf8("a0"));
    assertThat(Contents.behind(ByteString.copyFrom(new byte[] {1, -1})))
        .isEqualTo(ByteString.copyFrom(new byte[] {2}));
    assertThat(Contents.behind(ByteString.copyFrom(new byte[] {-1}))).isEqualTo(Contents.ALL);
    assertThat(Contents.behind(ByteString.EMPTY)).isEqualTo(Contents.ALL);
  }
}
