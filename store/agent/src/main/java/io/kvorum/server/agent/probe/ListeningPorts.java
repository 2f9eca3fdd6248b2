package io.kvorum.server.agent.probe;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Asks Linux which TCP ports of this network namespace are open, without connecting to them. */
final class ListeningPorts {
  private static final int LOCAL_ADDRESS = 1;
  private static final int STATE = 3;
  private static final String LISTENING = "0A";

  private ListeningPorts() {}

  /** Whether a socket listens on the port. It is always false on a system without these tables. */
  static boolean isOpen(int port) throws IOException {
    return isIn(Path.of("/proc/net/tcp"), port) || isIn(Path.of("/proc/net/tcp6"), port);
  }

  /** The listening sockets come first, so the cost does not grow with the connections. */
  private static boolean isIn(Path table, int port) throws IOException {
    String suffix = ":%04X".formatted(port);
    try (Stream<String> rows = Files.lines(table)) {
      return rows.skip(1)
          .map(row -> row.strip().split(" +", STATE + 2))
          .takeWhile(fields -> fields[STATE].equals(LISTENING))
          .anyMatch(fields -> fields[LOCAL_ADDRESS].endsWith(suffix));
    } catch (NoSuchFileException absent) {
      return false;
    } catch (UncheckedIOException failure) {
      throw failure.getCause();
    }
  }
}
