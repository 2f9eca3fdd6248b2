package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.cli.CommandContext;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** One command of the program, run on a thread of this process. Each char of output is a byte. */
final class CommandRun implements AutoCloseable {
  private static final long SECONDS = 60;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final FutureTask<Integer> task;

  /** The variable SRV stands for the name server: "NAME HOST:PORT". */
  CommandRun(Map<String, String> environment, byte[] input, String... arguments) {
    CommandContext.SrvLookup srv =
        name -> {
          String[] entry = environment.getOrDefault("SRV", "").split(" ");
          if (!entry[0].equals(name)) {
            throw new IOException("lookup " + name + ": no SRV records");
          }
          return List.of(entry[1]);
        };
    CommandDispatcher verbs =
        new CommandDispatcher(
            "kvorum",
            new CommandContext(
                new ByteArrayInputStream(input),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8),
                environment,
                srv));
    task = new FutureTask<>(() -> verbs.run(verbs.withCommandFirst(List.of(arguments))));
    Thread.ofPlatform().daemon().start(task);
  }

  static CommandRun of(Map<String, String> environment, String... arguments) {
    return new CommandRun(environment, new byte[0], arguments);
  }

  /** Returns the standard output of a command that must succeed. */
  String output() throws Exception {
    assertThat(task.get(SECONDS, TimeUnit.SECONDS)).as(this::err).isZero();
    return out();
  }

  /** Returns the standard error of a command that must end with this code. */
  String error(int exitCode) throws Exception {
    assertThat(task.get(SECONDS, TimeUnit.SECONDS)).as(this::err).isEqualTo(exitCode);
    return err();
  }

  int exitCode() throws Exception {
    return task.get(SECONDS, TimeUnit.SECONDS);
  }

  String out() {
    return out.toString(ISO_8859_1);
  }

  String err() {
    return err.toString(UTF_8);
  }

  void await(Supplier<String> stream, String text) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    while (!stream.get().contains(text) && !task.isDone() && System.nanoTime() - deadline < 0) {
      Thread.sleep(10);
    }
    assertThat(stream.get()).as(this::err).contains(text);
  }

  @Override
  public void close() {
    task.cancel(true);
  }
}
