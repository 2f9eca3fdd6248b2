package io.kvorum.operator.shared.kubernetes;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Forwards connections from a loopback port to a server. Once stopped, it keeps them open and
 * forwards nothing, like a network partition.
 */
public final class TcpProxy implements AutoCloseable {
  private final ServerSocket port;
  private final InetSocketAddress server;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private volatile boolean cut;

  public TcpProxy(InetSocketAddress server) throws IOException {
    this.server = server;
    this.port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::accept);
  }

  public int port() {
    return port.getLocalPort();
  }

  public void cut() {
    cut = true;
  }

  private void accept() {
    try {
      while (true) {
        Socket client = port.accept();
        sockets.add(client);
        if (!cut) {
          Socket onward = new Socket(server.getAddress(), server.getPort());
          sockets.add(onward);
          Thread.ofVirtual().start(() -> copy(client, onward));
          Thread.ofVirtual().start(() -> copy(onward, client));
        }
      }
    } catch (IOException e) { // The listener was closed.
      close();
    }
  }

  private void copy(Socket from, Socket to) {
    byte[] buffer = new byte[16_384];
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        if (!cut) {
          out.write(buffer, 0, read);
        }
      }
      to.close();
    } catch (IOException e) { // One side has closed its connection.
      return;
    }
  }

  @Override
  public void close() {
    try {
      port.close();
      for (Socket socket : sockets) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
