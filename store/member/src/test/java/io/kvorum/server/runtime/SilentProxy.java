package io.kvorum.server.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/**
 * A TCP proxy that behaves like load balancers, service meshes and port forwarders: it accepts
 * every connection, and keeps it open and silent if the target is not listening.
 */
public final class SilentProxy implements AutoCloseable {
  private final ServerSocket front;
  private final int target;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private volatile CountDownLatch gate = new CountDownLatch(0);
  private volatile Duration connectDelay = Duration.ZERO;

  public SilentProxy(int target) throws IOException {
    this.target = target;
    this.front = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::accept);
  }

  public int port() {
    return front.getLocalPort();
  }

  /** Stops forwarding data on all connections, which stay open. */
  public void hold() {
    gate = new CountDownLatch(1);
  }

  /** Keeps each new connection waiting for this long; those that exist are not affected. */
  public void delayConnections(Duration delay) {
    connectDelay = delay;
  }

  /** Forwards the data that was held back, and resumes forwarding. */
  public void release() {
    gate.countDown();
  }

  private void accept() {
    try {
      while (true) {
        Socket caller = front.accept();
        open.add(caller);
        Thread.ofVirtual().start(() -> serve(caller));
      }
    } catch (IOException closed) {
      // The proxy was closed.
    }
  }

  private void serve(Socket caller) {
    Socket behind = new Socket();
    try {
      Thread.sleep(connectDelay);
      behind.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target), 1_000);
    } catch (IOException | InterruptedException nobody) {
      return;
    }
    open.add(behind);
    Thread.ofVirtual().start(() -> copy(caller, behind));
    copy(behind, caller);
  }

  private void copy(Socket from, Socket to) {
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[64 << 10];
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        gate.await();
        out.write(buffer, 0, length);
      }
    } catch (IOException | InterruptedException ended) {
      // When one side closes, both are closed.
    } finally {
      open.remove(from);
      open.remove(to);
    }
  }

  @Override
  public void close() throws IOException {
    release();
    front.close();
    for (Socket socket : open) {
      socket.close();
    }
  }
}
