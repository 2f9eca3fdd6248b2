package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class FuzzTest {
  private final Fuzz fuzz = Fuzz.of(6, List.of(new byte[8])).refusedWith(IOException.class);

  @Test
  void inputsAreDrawnUntilOneIsRefused() throws InterruptedException {
    AtomicInteger inputs = new AtomicInteger();
    Fuzz.Parser lenient =
        _ -> {
          if (inputs.incrementAndGet() == 50) {
            throw new IOException("malformed");
          }
        };
    assertThat(fuzz.run(lenient)).isOne();
  }

  @Test
  void aParserThatRefusesNothingIsStillNoticed() throws InterruptedException {
    assertThat(fuzz.run(_ -> {})).isZero();
  }

  @Test
  void aLargeAllocationIsAFailure() {
    assertThatThrownBy(() -> fuzz.run(_ -> ByteBuffer.allocate(32 << 20)))
        .hasMessageContaining("allocated");
  }
}
