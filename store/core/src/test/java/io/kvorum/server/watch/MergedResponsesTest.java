package io.kvorum.server.watch;

import static io.kvorum.server.watch.CoreRig.on;
import static io.kvorum.server.watch.CoreRig.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the responses for a client that has two watchers and stopped reading for a while. */
class MergedResponsesTest extends OneStream {
  @BeforeEach
  void stall() {
    rig.create(stream, on("a"));
    rig.create(stream, on("a"));
    sink.take();
    sink.credit = 0;
  }

  private void write(int times, String value) {
    for (int i = 0; i < times; i++) {
      rig.write(put("a", value));
    }
  }

  /** Resumes reading, and asserts that each watcher gets each revision once and in order. */
  private List<WatchResponse> read() {
    sink.credit = Long.MAX_VALUE;
    stream.drain();
    assertThat(stream.backlogBytes()).isZero();
    List<WatchResponse> all = sink.take();
    for (long id : List.of(0L, 1L)) {
      assertThat(
              all.stream()
                  .filter(response -> response.getWatchId() == id)
                  .flatMap(response -> response.getEventsList().stream())
                  .map(event -> event.getKv().getModRevision()))
          .containsExactlyElementsOf(
              LongStream.rangeClosed(2, rig.store.revision()).boxed().toList());
    }
    return all;
  }

  @Test
  void a_short_backlog_has_one_response_for_each_revision() {
    write(64, "v");
    assertThat(read()).hasSize(128).allMatch(response -> response.getEventsCount() == 1);
  }

  @Test
  void a_long_one_merges_and_the_header_has_the_newest_revision() {
    write(200, "v");
    List<WatchResponse> all = read();
    assertThat(all).hasSize(128);
    assertThat(all.getLast().getEventsCount()).isEqualTo(137);
    assertThat(all.getLast().getHeader().getRevision()).isEqualTo(201);
  }

  @Test
  void no_event_passes_a_progress_notification() {
    write(100, "v");
    rig.core.progress(stream);
    write(100, "v");
    List<WatchResponse> all = read();
    assertThat(all).hasSize(131);
    assertThat(all.get(128).getWatchId()).isEqualTo(-1);
    assertThat(all.get(128).getHeader().getRevision()).isEqualTo(101);
    assertThat(all.subList(0, 128)).allMatch(before -> before.getHeader().getRevision() <= 101);
  }

  @Test
  void nothing_is_merged_into_what_was_sent() {
    rig.create(stream, on("b"));
    rig.write(put("a", "v"), put("b", "v"));
    write(100, "v");
    sink.credit = 4;
    stream.drain();
    write(100, "v");
    rig.write(put("a", "v"), put("b", "v"));
    assertThat(read().stream().filter(response -> response.getWatchId() == 2))
        .flatMap(OneStream::events)
        .containsExactly("+b@2", "+b@203");
  }

  @Test
  void a_merged_response_is_bounded_in_events_and_in_bytes() {
    write(1_200, "v");
    write(100, "v".repeat(1_000));
    List<WatchResponse> all = read();
    assertThat(all.stream().mapToInt(WatchResponse::getEventsCount).max()).hasValue(1_000);
    assertThat(all).allMatch(response -> response.getSerializedSize() <= 64 << 10);
  }
}
