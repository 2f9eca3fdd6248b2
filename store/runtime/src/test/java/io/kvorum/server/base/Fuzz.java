package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

/**
 * Feeds a parser with mutated copies of valid input. For any input, the parser must return a value
 * or throw a documented exception. It must finish quickly, and must not allocate memory according
 * to an unchecked length in the input. With {@code -Dkvorum.jazzer=SECONDS}, the inputs come from
 * {@link JazzerRun} instead of a seed.
 */
public final class Fuzz {
  static final Duration END_MAX = Duration.ofMinutes(1);

  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final long ALLOCATED_BYTES_MAX = 24L << 20;
  private static final int EXTRA_TRIES_MAX = 100;
  private static final int SHOWN_BYTES_MAX = 2_000;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final int tries;
  private final List<byte[]> samples;
  private final List<Class<? extends Exception>> refusals;

  /** The parser under test. Its result is ignored. */
  @FunctionalInterface
  public interface Parser {
    void parse(byte[] input) throws Exception;
  }

  private Fuzz(int tries, List<byte[]> samples, List<Class<? extends Exception>> refusals) {
    this.tries = Integer.getInteger("kvorum.tries", tries);
    this.samples = List.copyOf(samples);
    this.refusals = List.copyOf(refusals);
  }

  /**
   * @param tries the number of inputs, unless {@code -Dkvorum.tries} overrides it
   * @param samples valid inputs to mutate
   */
  public static Fuzz of(int tries, List<byte[]> samples) {
    return new Fuzz(tries, samples, List.of());
  }

  /** Declares the exceptions that the parser may throw. */
  @SafeVarargs
  public final Fuzz refusedWith(Class<? extends Exception>... documented) {
    List<Class<? extends Exception>> all = new ArrayList<>();
    for (Class<? extends Exception> refusal : documented) {
      all.add(refusal);
    }
    return new Fuzz(tries, samples, all);
  }

  /**
   * Runs the parser on all inputs.
   *
   * @return how many inputs it rejected
   */
  public int run(Parser parser) throws InterruptedException {
    Run run = new Run(parser);
    if (JazzerRun.isRequested()) {
      return run.withJazzer();
    }
    Thread thread = Thread.ofPlatform().daemon().name("fuzz").start(run);
    // The time limit applies to each input. A changed seed shows progress.
    long seed;
    do {
      seed = run.seed;
      thread.join(END_MAX);
    } while (thread.isAlive() && run.seed != seed);
    if (thread.isAlive()) {
      AssertionError endless = new AssertionError("seed " + seed + " does not end");
      endless.setStackTrace(thread.getStackTrace());
      throw endless;
    }
    if (run.failure != null) {
      throw new AssertionError(run.failure.getMessage(), run.failure);
    }
    return run.refused;
  }

  private final class Run implements Runnable {
    private final Parser parser;
    private volatile long seed = SEED;
    private int refused;
    private AssertionError failure;

    Run(Parser parser) {
      this.parser = parser;
    }

    @Override
    public void run() {
      try {
        checkSamples();
        for (long next = SEED; next < SEED + tries + extraTries(); next++) {
          seed = next;
          Random random = new Random(next);
          byte[] sample = samples.get(random.nextInt(samples.size()));
          refused += isRefused(new Mutator(random).mutant(sample)) ? 1 : 0;
        }
      } catch (AssertionError e) {
        failure = e;
      }
    }

    int withJazzer() {
      checkSamples();
      try {
        JazzerRun.run(samples, input -> refused += isRefused(input) ? 1 : 0);
      } catch (IOException | ReflectiveOperationException e) {
        throw new IllegalStateException("cannot run Jazzer", e);
      }
      return refused;
    }

    private void checkSamples() {
      for (byte[] sample : samples) {
        assertThat(isRefused(sample)).as("a valid sample is refused").isFalse();
      }
    }

    /** Callers check that some input was refused, which a few tries can miss by chance. */
    private int extraTries() {
      return refused == 0 && !refusals.isEmpty() ? EXTRA_TRIES_MAX : 0;
    }

    private boolean isRefused(byte[] input) {
      // Loading and instrumenting classes also counts as allocation, but happens only once.
      return isRefused(input, true);
    }

    private boolean isRefused(byte[] input, boolean mayMeasureAgain) {
      byte[] kept = input.clone();
      long before = THREADS.getCurrentThreadAllocatedBytes();
      boolean refusal = false;
      try {
        parser.parse(input);
      } catch (Exception | Error e) {
        refusal = refusals.stream().anyMatch(documented -> documented.isInstance(e));
        if (!refusal) {
          throw new AssertionError("seed " + seed + ", " + shown(kept) + ": " + e, e);
        }
      }
      long allocated = THREADS.getCurrentThreadAllocatedBytes() - before;
      if (allocated >= ALLOCATED_BYTES_MAX) {
        if (mayMeasureAgain) {
          return isRefused(kept, false);
        }
        throw new AssertionError(
            "seed " + seed + ", " + shown(kept) + ": allocated " + allocated + " bytes");
      }
      return refusal;
    }
  }

  private static String shown(byte[] input) {
    return input.length > SHOWN_BYTES_MAX
        ? input.length + " bytes"
        : HexFormat.of().formatHex(input);
  }
}
