package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.BackupLogEntry;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.base.SmallHeap;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogChunksTest {
  private static BackupLogEntry entry(long index, int bytes) {
    return BackupLogEntry.newBuilder()
        .setIndex(index)
        .setTerm(3)
        .setType(EntryType.NORMAL.ordinal())
        .setTimeMillis(index * 10)
        .setData(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  private static byte[] chunk(int entries, int bytes) throws IOException {
    LogChunks.Filling filling = new LogChunks.Filling();
    for (int i = 1; i <= entries; i++) {
      filling.add(entry(i, bytes), i * 10);
    }
    return filling.content();
  }

  private static List<Entry> read(byte[] chunk, int most) throws IOException {
    List<Entry> entries = new ArrayList<>();
    boolean whole =
        LogChunks.read(
            new ByteArrayInputStream(chunk),
            entry -> {
              entries.add(entry);
              return entries.size() < most;
            });
    assertThat(whole).isEqualTo(entries.size() < most);
    return entries;
  }

  @Test
  @SmallHeap
  void any_chunk_is_read_or_refused() throws Exception {
    Fuzz fuzz = Fuzz.of(3_000, List.of(chunk(5, 20))).refusedWith(IOException.class);
    assertThat(fuzz.run(input -> read(input, Integer.MAX_VALUE))).isPositive();
    byte[] emptyEntries = Arrays.copyOf(chunk(0, 0), LogChunks.BYTES);
    assertThatThrownBy(() -> read(emptyEntries, Integer.MAX_VALUE)).hasMessageContaining("limit of 65536 entries");
  }

  @Test
  void a_chunk_has_at_most_65536_entries() throws IOException {
    byte[] empty = chunk(0, 0);
    for (int entries = 65_535; entries <= 65_536; entries++) {
      assertThat(read(Arrays.copyOf(empty, empty.length + entries), Integer.MAX_VALUE)).hasSize(entries);
    }
    assertThatThrownBy(() -> read(Arrays.copyOf(empty, empty.length + 65_537), Integer.MAX_VALUE)).hasMessageContaining("limit of 65536 entries");
  }

  @Test
  void entries_come_back_as_they_were() throws IOException {
    byte[] chunk = chunk(20, 100);
    List<Entry> entries = read(chunk, 1_000);
    assertThat(entries).hasSize(20);
    assertThat(entries.get(4).index()).isEqualTo(5);
    assertThat(entries.get(4).timeMillis()).isEqualTo(50);
    assertThat(entries.get(4).data()).hasSize(100);
    assertThat(read(chunk, 7)).hasSize(7);
    assertThat(chunk(20, 100)).as("the same entries, the same bytes").isEqualTo(chunk);
  }

  @Test
  void it_is_full_at_a_bound_of_bytes() throws IOException {
    LogChunks.Filling filling = new LogChunks.Filling();
    for (int i = 1; i <= 8; i++) {
      assertThat(filling.full()).isFalse();
      filling.add(entry(i, 1 << 20), 0);
    }
    assertThat(filling.full()).isTrue();
  }

  @Test
  void what_is_no_chunk_is_refused() throws IOException {
    byte[] chunk = chunk(3, 10);
    assertThatThrownBy(() -> read(Arrays.copyOf(chunk, chunk.length - 4), 9)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> read(Arrays.copyOf(chunk, 6), 9)).hasMessageContaining("is truncated");
    chunk[7] = 2;
    assertThatThrownBy(() -> read(chunk, 9)).hasMessageContaining("format 2");
    chunk[0] = 0;
    assertThatThrownBy(() -> read(chunk, 9)).hasMessage("the file is not a log chunk of a backup");
  }

  @Test
  void an_entry_of_an_unknown_type_is_refused() throws IOException {
    for (int type : new int[] {EntryType.values().length, Integer.MIN_VALUE, -1}) {
      LogChunks.Filling filling = new LogChunks.Filling();
      filling.add(entry(1, 10).toBuilder().setType(type).build(), 10);
      assertThatThrownBy(() -> read(filling.content(), 9)).isInstanceOf(IOException.class).hasMessageContaining("type " + type);
    }
  }
}
