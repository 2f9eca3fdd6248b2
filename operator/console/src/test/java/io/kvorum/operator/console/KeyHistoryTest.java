package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class KeyHistoryTest {
  private static final long NEWEST = 100;

  /** A key's pairs by revision; an empty value is a deletion. */
  private static final class Key implements KeyHistory.Reads {
    private final NavigableMap<Long, String> written = new TreeMap<>();
    private long compacted;

    Key at(long revision, String value) {
      written.put(revision, value);
      return this;
    }

    Key compactedAt(long revision) {
      compacted = revision;
      return this;
    }

    @Override
    public RangeResponse at(long wanted) {
      long revision = wanted == 0 ? NEWEST : wanted;
      if (revision < compacted) {
        throw EtcdError.COMPACTED.status().asRuntimeException();
      }
      RangeResponse.Builder found = RangeResponse.newBuilder();
      found.getHeaderBuilder().setRevision(NEWEST);
      Long last = written.floorKey(revision);
      if (last != null && !written.get(last).isEmpty()) {
        long version = 1;
        for (Long before = written.lowerKey(last);
            before != null && !written.get(before).isEmpty();
            before = written.lowerKey(before)) {
          version++;
        }
        found.addKvs(
            KeyValue.newBuilder()
                .setModRevision(last)
                .setVersion(version)
                .setValue(ByteString.copyFromUtf8(written.get(last))));
      }
      return found.build();
    }

    @Override
    public KeyDeletions deletions(long until) {
      TreeSet<Long> found = new TreeSet<>();
      written
          .headMap(until, true)
          .forEach((revision, value) -> {
            if (value.isEmpty() && revision >= compacted) {
              found.add(revision);
            }
          });
      return new KeyDeletions(
          found.stream().map(at -> KeyValue.newBuilder().setModRevision(at).build()).toList(),
          compacted > 0,
          false);
    }
  }

  private static List<String> told(Responses.History history) {
    return history.items().stream()
        .map(item ->
            item.revision() + (item.value() == null ? " deleted" : " " + item.value().text()))
        .toList();
  }

  @Test
  void writesAndDeletionsComeNewestFirst() {
    Key key = new Key().at(5, "a").at(7, "b").at(9, "").at(20, "c").at(30, "");

    Responses.History history = KeyHistory.of(key, 50);

    assertThat(told(history)).containsExactly("30 deleted", "20 c", "9 deleted", "7 b", "5 a");
    assertThat(history.more()).isFalse();
    assertThat(history.compacted()).isFalse();
  }

  @Test
  void noMoreIsReadThanWasAskedFor() {
    Key key = new Key().at(5, "a").at(7, "b").at(9, "").at(20, "c");

    assertThat(told(KeyHistory.of(key, 2))).containsExactly("20 c", "9 deleted");
    assertThat(KeyHistory.of(key, 2).more()).isTrue();
    assertThat(told(KeyHistory.of(key, 3))).containsExactly("20 c", "9 deleted", "7 b");
  }

  @Test
  void itEndsWhereRevisionsWereCompacted() {
    Key key = new Key().at(5, "a").at(7, "b").at(9, "c").compactedAt(8);

    Responses.History history = KeyHistory.of(key, 50);

    assertThat(told(history)).as("at the compacted revision it is still there").contains("9 c");
    assertThat(history.compacted()).isTrue();
  }

  @Test
  void aKeyThatNeverWasHasNone() {
    assertThat(KeyHistory.of(new Key(), 50))
        .isEqualTo(new Responses.History(List.of(), false, false));
  }
}
