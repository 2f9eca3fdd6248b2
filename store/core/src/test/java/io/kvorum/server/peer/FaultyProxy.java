package io.kvorum.server.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP proxy on loopback that slows down or silently drops single connections. */
public final class FaultyProxy implements AutoCloseable {
  /** In the order of their arrival. */
  final List<Connection> connections = new CopyOnWriteArrayList<>();

  /** The pause before each 16 KiB or less on the way to the target. */
  volatile long pauseMillis;

  /** Later connections are accepted, but stay silent. */
  volatile int connectionsMax = Integer.MAX_VALUE;

  private final ServerSocket front = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();

  static final class Connection {
    final AtomicLong requestBytes = new AtomicLong();
    volatile boolean dropsRequests;
    volatile boolean dropsResponses;
    volatile boolean ended;

    void drop() {
      dropsRequests = true;
      dropsResponses = true;
    }
  }

  public FaultyProxy(int target) throws IOException {
    Thread.ofVirtual().start(() -> accept(target));
  }

  public int port() {
    return front.getLocalPort();
  }

  private void accept(int target) {
    try {
      while (true) {
        Socket caller = front.accept();
        Socket callee = new Socket(InetAddress.getLoopbackAddress(), target);
        sockets.addAll(List.of(caller, callee));
        Connection connection = new Connection();
        if (connections.size() >= connectionsMax) {
          connection.drop();
        }
        connections.add(connection);
        Thread.ofVirtual().start(() -> copy(connection, caller, callee, true));
        Thread.ofVirtual().start(() -> copy(connection, callee, caller, false));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private void copy(Connection connection, Socket from, Socket to, boolean requests) {
    byte[] buffer = new byte[16 << 10];
    try (from;
        to) {
      for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
        if (requests) {
          connection.requestBytes.addAndGet(length);
          Thread.sleep(pauseMillis);
        }
        if (!(requests ? connection.dropsRequests : connection.dropsResponses)) {
          to.getOutputStream().write(buffer, 0, length);
        }
      }
    } catch (IOException | InterruptedException closed) {
      // When one side closes, both are closed.
    }
    connection.ended = true;
  }

  @Override
  public void close() throws IOException {
    front.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
