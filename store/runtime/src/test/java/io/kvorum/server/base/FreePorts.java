package io.kvorum.server.base;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Ports for members that must know each other's ports before they start, and that restart on the
 * same ones.
 *
 * <p>The ports lie above those of the e2e suites (15000 to 19999) and below the ephemeral range, so
 * nothing else takes one while its member is down. Each test JVM claims a block of its own by
 * listening on the block's first port until it exits.
 */
public final class FreePorts {
  private static final int FIRST = 30_000;
  private static final int BLOCKS = 10;
  private static final int BLOCK_SIZE = 276;

  private static final ServerSocket CLAIM = claimBlock();
  private static final AtomicInteger NEXT = new AtomicInteger();

  private FreePorts() {}

  /** Returns an unused loopback port. A port is reused only after all others of the block. */
  public static int one() {
    for (int attempt = 0; attempt < BLOCK_SIZE; attempt++) {
      int port = CLAIM.getLocalPort() + 1 + NEXT.getAndIncrement() % (BLOCK_SIZE - 1);
      if (isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "all ports of the block at "
            + CLAIM.getLocalPort()
            + " are in use; do tests leak servers?");
  }

  public static List<Integer> some(int count) {
    return Stream.generate(FreePorts::one).limit(count).toList();
  }

  private static ServerSocket claimBlock() {
    IOException taken = null;
    for (int block = 0; block < BLOCKS; block++) {
      try {
        return listen(FIRST + block * BLOCK_SIZE);
      } catch (IOException e) {
        taken = e;
      }
    }
    throw new IllegalStateException(
        "other test JVMs hold all " + BLOCKS + " port blocks; run fewer builds at a time", taken);
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = listen(port)) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
