package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeySetsTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 3, KeySets.ARRAY_KEYS_MAX + 1, 100})
  void behavesLikeASortedSetWhileItGrowsAndShrinks(int distinct) {
    Random random = new Random(distinct);
    TreeSet<byte[]> model = new TreeSet<>(Arrays::compareUnsigned);
    Object keys = null;
    for (int step = 0; step < 6_000; step++) {
      byte[] key = {(byte) (2 * random.nextInt(distinct))};
      int addPercent = step / 1_000 % 2 == 0 ? 95 : 3;
      if (random.nextInt(100) < addPercent) {
        model.add(key);
        keys = KeySets.with(keys, key);
      } else {
        model.remove(key);
        keys = KeySets.without(keys, key);
      }

      byte[] from = {(byte) random.nextInt(2 * distinct)};
      assertThat(KeySets.ceiling(keys, from)).isSameAs(model.ceiling(from));
      assertThat(KeySets.size(keys)).isEqualTo(model.size());
      assertThat(KeySets.toList(keys).equals(model.stream().toList())).isTrue();
      if (model.size() > 1 && model.size() <= KeySets.ARRAY_KEYS_MAX / 2) {
        assertThat(keys).isInstanceOf(byte[][].class);
      }
    }
  }
}
