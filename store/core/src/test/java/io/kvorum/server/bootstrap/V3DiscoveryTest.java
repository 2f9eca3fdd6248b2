package io.kvorum.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.cluster.BootstrapException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs against a fake discovery store, in which one more member registers during each wait. */
class V3DiscoveryTest {
  private static final String CLUSTER = "/_etcd/registry/t";
  private static final String SIZE = CLUSTER + "/_config/size";

  private final Map<String, String> keys = new LinkedHashMap<>();
  private final Deque<Map.Entry<String, String>> coming = new ArrayDeque<>();
  private final List<Long> pauses = new ArrayList<>();
  private int silent;

  private final DiscoveryStore registry =
      new DiscoveryStore() {
        private void answer() throws IOException {
          if (silent > 0) {
            silent--;
            throw new IOException("no answer");
          }
        }

        @Override
        public List<String> read(String key) throws IOException {
          answer();
          return keys.containsKey(key) ? List.of(keys.get(key)) : List.of();
        }

        @Override
        public Listing list(String prefix) throws IOException {
          answer();
          List<Entry> found = new ArrayList<>();
          long created = 1;
          for (Map.Entry<String, String> pair : keys.entrySet()) {
            created++;
            if (pair.getKey().startsWith(prefix)) {
              // A real listing is sorted by key, not by create revision.
              found.addFirst(new Entry(pair.getKey(), pair.getValue(), created));
            }
          }
          return new Listing(found, created);
        }

        @Override
        public void put(String key, String value) throws IOException {
          answer();
          keys.put(key, value);
        }

        @Override
        public void awaitChange(String prefix, long revision) throws IOException {
          assertThat(revision).isEqualTo(keys.size() + 2L);
          answer();
          Map.Entry<String, String> next = coming.removeFirst();
          keys.put(next.getKey(), next.getValue());
        }

        @Override
        public void close() {}
      };

  private String join(String token) throws Exception {
    return new V3Discovery(registry, pauses::add, token, 0xabc).join("a=http://a:1");
  }

  private static String member(String id) {
    return CLUSTER + "/members/" + id;
  }

  @Test
  void waits_for_as_many_as_the_size_says_and_takes_them_in_the_order_they_came() throws Exception {
    keys.put(SIZE, "3");
    keys.put(member("zz"), "b=http://b:1,b=http://b:2");
    coming.add(Map.entry(member("11"), "not a member"));
    coming.add(Map.entry(member("22"), " c=http://c:1 "));
    assertThat(join("t")).isEqualTo("b=http://b:1,b=http://b:2,a=http://a:1,c=http://c:1");
    assertThat(keys).containsEntry(member("abc"), "a=http://a:1");
    assertThat(pauses).isEmpty();
  }

  @Test
  void a_member_that_is_started_again_finds_its_place() throws Exception {
    keys.put(SIZE, "2");
    keys.put(member("abc"), "a=http://a:1");
    keys.put(member("1"), "b=http://b:1");
    keys.put(member("2"), "late=http://late:1");
    assertThat(join("./x/..//t/")).isEqualTo("a=http://a:1,b=http://b:1");
  }

  @Test
  void a_silent_registry_is_asked_again_after_growing_pauses() throws Exception {
    keys.put(SIZE, "1");
    silent = 10;
    assertThat(join("t")).isEqualTo("a=http://a:1");
    assertThat(pauses).containsExactly(2L, 4L, 8L, 16L, 32L, 64L, 128L, 256L, 256L, 256L);
  }

  @Test
  void a_full_cluster_takes_nobody() {
    keys.put(SIZE, "1");
    keys.put(member("1"), "b=http://b:1");
    assertThatThrownBy(() -> join("t"))
        .isInstanceOf(BootstrapException.class)
        .hasMessageStartingWith("failed to join discovery cluster (discovery: cluster is full); ");
    assertThat(keys).doesNotContainKey(member("abc"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "-1", "three", ""})
  void a_size_must_be_a_number_of_members(String size) {
    keys.put(SIZE, size);
    assertThatThrownBy(() -> join("t")).hasMessageContaining("(discovery: size key is bad)");
    keys.clear();
    assertThatThrownBy(() -> join("t"))
        .hasMessageContaining("(discovery: size key not found)")
        .hasMessageContaining(SIZE);
  }
}
