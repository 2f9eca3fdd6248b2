package io.kvorum.server.mirror;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MirrorPartsTest {
  @Test
  void a_position_keeps_its_history_in_the_format_of_older_releases() {
    Position older = Position.decode(ByteString.copyFromUtf8("1 ab following 7 3 ."));
    assertThat(older.mayBeOf("f123456789abcdee")).isTrue();

    ByteString written = older.of("f123456789abcdee").at(8).encode();
    assertThat(written.toStringUtf8()).matches("1 ab following 8 [0-9]+ \\.");
    assertThat(Position.decode(written).mayBeOf("f123456789abcdee")).isTrue();
    assertThat(Position.decode(written).mayBeOf("")).isTrue();
    assertThat(Position.decode(written).mayBeOf("0123000089abcdee")).isFalse();
  }

  private static KeyValue pair(String key, int bytes) {
    return KeyValue.newBuilder().setKey(copyFromUtf8(key)).setValue(ByteString.copyFrom(new byte[bytes])).build();
  }

  @Test
  void a_prefix_is_the_range_of_what_begins_so() {
    assertThat(KeyRange.prefix("a/")).isEqualTo(new KeyRange(copyFromUtf8("a/"), copyFromUtf8("a0")));
    assertThat(KeyRange.prefix("").contains(copyFromUtf8("anything"))).isTrue();
    assertThat(KeyRange.prefix("a/").contains(copyFromUtf8("a/"))).isTrue();
    assertThat(KeyRange.prefix("a/").contains(copyFromUtf8("a/zz"))).isTrue();
    assertThat(KeyRange.prefix("a/").contains(copyFromUtf8("a0"))).isFalse();
    assertThat(KeyRange.prefix("a/").contains(copyFromUtf8("a"))).isFalse();
    assertThat(KeyRange.after(copyFromUtf8("a")).toByteArray()).containsExactly('a', 0);
  }

  @Test
  void a_position_is_read_as_it_was_written() {
    Position copying = Position.copy(-5, 77, ByteString.copyFrom(new byte[] {0, (byte) 0xff})).copiedUpTo(copyFromUtf8("k k"));
    assertThat(Position.decode(copying.encode())).isEqualTo(copying);
    Position following = copying.at(99).at(100);
    assertThat(Position.decode(following.encode())).isEqualTo(following).isEqualTo(new Position(-5, false, 100, ByteString.EMPTY, 3));
    assertThat(Position.following(7, 3).encode()).as("each step differs").isNotEqualTo(Position.following(7, 3).at(3).encode());
    assertThatThrownBy(() -> Position.decode(copyFromUtf8("something else"))).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void a_copy_has_what_lies_before_its_next_key() {
    Position copying = Position.copy(1, 77, copyFromUtf8("a")).copiedUpTo(copyFromUtf8("m"));
    assertThat(copying.has(copyFromUtf8("b"))).isTrue();
    assertThat(copying.has(copyFromUtf8("m"))).isFalse();
    assertThat(copying.at(77).has(copyFromUtf8("z"))).isTrue();
  }

  @Test
  void a_batch_holds_each_key_once_and_what_a_server_takes() {
    Batch batch = new Batch();
    batch.add(Change.creation(pair("a", 10), 0));
    assertThat(batch.takes(pair("a", 10))).isFalse();
    assertThat(batch.takes(pair("b", 10))).isTrue();
    assertThat(batch.takes(pair("b", 2 << 20))).isFalse();
    assertThat(batch.takesAll(List.of(event("b"), event("a")))).isFalse();
    for (int i = 1; i < Batch.OPS_MAX; i++) {
      assertThat(batch.takes(pair("k" + i, 1))).isTrue();
      batch.add(Change.creation(pair("k" + i, 1), 0));
    }
    assertThat(batch.takes(pair("b", 1))).isFalse();
    batch.clear();
    assertThat(batch.isEmpty()).isTrue();
    assertThat(batch.takes(pair("a", 2 << 20))).as("a large one goes alone").isTrue();
    assertThat(batch.takesAll(IntStream.range(0, Batch.OPS_MAX).mapToObj(i -> event("k" + i)).toList())).isTrue();
    assertThat(batch.takesAll(IntStream.range(0, Batch.OPS_MAX + 1).mapToObj(i -> event("k" + i)).toList())).isFalse();
  }

  private static Event event(String key) {
    return Event.newBuilder().setKv(pair(key, 1)).build();
  }
}
