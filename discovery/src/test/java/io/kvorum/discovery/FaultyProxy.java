package io.kvorum.discovery;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** A TCP proxy on loopback whose path to a member can be cut or frozen. */
final class FaultyProxy implements AutoCloseable {
  private final ServerSocket front = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final int target;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private volatile CountDownLatch thawed = new CountDownLatch(0);
  private volatile boolean cut;

  FaultyProxy(String targetUrl) throws IOException {
    target = URI.create(targetUrl).getPort();
    DaemonThreads.create("proxy", this::accept).start();
  }

  String url() {
    return "http://127.0.0.1:" + front.getLocalPort();
  }

  /** Closes all connections, and each new one. */
  synchronized void cut() throws IOException {
    cut = true;
    for (Socket socket : open) {
      socket.close();
    }
  }

  /** Keeps the connections open, but forwards nothing. */
  void freeze() {
    thawed = new CountDownLatch(1);
  }

  void heal() {
    cut = false;
    thawed.countDown();
  }

  private void accept() {
    while (!front.isClosed()) {
      try {
        connect(front.accept());
      } catch (IOException closed) {
        // Either the proxy or the member has stopped.
      }
    }
  }

  private synchronized void connect(Socket client) throws IOException {
    try {
      if (cut) {
        throw new IOException("the path is cut");
      }
      Socket member = new Socket(InetAddress.getLoopbackAddress(), target);
      open.addAll(Set.of(client, member));
      DaemonThreads.create("proxy-up", () -> copy(client, member)).start();
      DaemonThreads.create("proxy-down", () -> copy(member, client)).start();
    } catch (IOException refused) {
      client.close();
    }
  }

  private void copy(Socket from, Socket to) {
    try (from;
        to) {
      byte[] buffer = new byte[8192];
      for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
        thawed.await();
        to.getOutputStream().write(buffer, 0, length);
      }
    } catch (IOException | InterruptedException ended) {
      // When one side closes, both are closed.
    } finally {
      open.remove(from);
    }
  }

  @Override
  public void close() throws IOException {
    front.close();
    cut();
    thawed.countDown();
  }
}
