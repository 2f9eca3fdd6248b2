package io.kvorum.server.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.server.share.Client;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RowKeyCacheTest {
  @Test
  void collisionsNeverGiveARequestAnotherRow() {
    long seed = Long.getLong("kvorum.seed", 1);
    Random random = new Random(seed);
    RowKeyCache cache = new RowKeyCache();
    for (int i = 0; i < 20_000; i++) {
      Client client = Client.ofUser("user" + random.nextInt(20));
      String method = "method" + random.nextInt(3);
      ByteString key =
          ByteString.copyFromUtf8(
              random
                  .ints(random.nextInt(9), 0, 4)
                  .mapToObj(n -> "a*./".substring(n, n + 1))
                  .collect(Collectors.joining()));
      assertThat(cache.of(client, method, key))
          .as("seed %d", seed)
          .isEqualTo(new RowKey(client, method, KeyPrefix.of(key)))
          .isSameAs(cache.of(client, method, key));
    }
  }
}
