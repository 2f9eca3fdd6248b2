package io.kvorum.operator.runtime.local;

import io.kvorum.operator.crd.TlsSpec;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reserves the ports of a local cluster until it is closed.
 *
 * <p>{@link Places} spreads the members over the ephemeral range, where any outgoing connection
 * could take a port while its member is down. Linux gives out no port that a socket is bound to,
 * and lets a member listen on it as long as that socket has SO_REUSEADDR and does not listen.
 */
final class ReservedPorts implements AutoCloseable {
  /** From here no slot falls on the ports of the e2e suites or of FreePorts (15000 to 32767). */
  private static final int FIRST_BASE = 13_000;

  private static final int BASES = 60;
  private static final int STEP = 10;
  private static final int PORTS_PER_MEMBER = 3;

  private final List<Closeable> sockets = new ArrayList<>();
  private final int basePort;

  ReservedPorts() {
    basePort = reserveAny();
  }

  int basePort() {
    return basePort;
  }

  private int reserveAny() {
    IOException taken = null;
    for (int i = 0; i < BASES; i++) {
      // The second row of slots lies 100 ports above the first, so every other hundred is left out.
      int base = FIRST_BASE + i / 10 * 200 + i % 10 * STEP;
      try {
        reserve(base);
        return base;
      } catch (IOException e) {
        taken = e;
        close();
      }
    }
    throw new UncheckedIOException(
        "each of the " + BASES + " base ports has a port that is in use", taken);
  }

  private void reserve(int base) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    // This listener keeps other test JVMs away from the base.
    sockets.add(new ServerSocket(base + STEP - 1, 1, loopback));
    Places places = new Places(Path.of("."), base, TlsSpec.DEFAULTS);
    for (int slot = 0; slot < Places.SLOTS; slot++) {
      for (int offset = 0; offset < PORTS_PER_MEMBER; offset++) {
        Socket socket = new Socket();
        sockets.add(socket);
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(loopback, places.clientPort(slot) + offset));
      }
    }
  }

  @Override
  public void close() {
    try {
      for (Closeable socket : sockets) {
        socket.close();
      }
      sockets.clear();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
