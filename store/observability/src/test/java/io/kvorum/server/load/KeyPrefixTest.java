package io.kvorum.server.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyPrefixTest {
  private static String prefix(String key) {
    return KeyPrefix.of(ByteString.copyFromUtf8(key)).toStringUtf8();
  }

  @ParameterizedTest
  @CsvSource({
    "/registry/pods/default/web.1, /registry/pods/",
    "/registry/pods/, /registry/pods/",
    "/registry/minions/node.example.com, /registry/minions/",
    "/registry/example.com/widgets/default/a, /registry/example.com/widgets/",
    "/registry/services/endpoints/default/web, /registry/services/endpoints/",
    "/registry/health, /registry/",
    "/shop/services/cart/1, /shop/services/",
    "shop/carts/7/items, shop/carts/",
    "lock/694d, lock/",
    "/flat, *",
    "compact_rev_key, *",
    "'', ''"
  })
  void aKeyCountsForItsResourceType(String key, String expected) {
    assertThat(prefix(key)).isEqualTo(expected);
  }

  @Test
  void aDirectoryThatIsTooLongIsLeftOut() {
    assertThat(prefix("/a/" + "b".repeat(KeyPrefix.BYTES_MAX) + "/c")).isEqualTo("/a/");
  }
}
