package io.kvorum.server.agent.dns;

import io.kvorum.server.base.FreePorts;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** An upstream resolver on the loopback address, over UDP and TCP. */
final class FakeResolver implements AutoCloseable {
  /** Returns the messages that the resolver sends for a query. It may block. */
  interface Behaviour {
    List<byte[]> respond(byte[] query, boolean tcp) throws Exception;
  }

  final InetSocketAddress address =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.one());
  final List<byte[]> queries = new CopyOnWriteArrayList<>();
  volatile Behaviour behaviour;

  private final DatagramSocket udp = new DatagramSocket(address);
  private final ServerSocket tcp = new ServerSocket(address.getPort(), 100, address.getAddress());
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  FakeResolver(Behaviour behaviour) throws IOException {
    this.behaviour = behaviour;
    threads.submit(this::receive);
    threads.submit(this::accept);
  }

  /** Answers a query without EDNS with this code, and with the addresses 10.7.0.1 and up. */
  static byte[] response(byte[] query, int code, int addresses) {
    ByteBuffer out = ByteBuffer.allocate(query.length + 16 * addresses).put(query);
    out.putShort(2, (short) (0x8180 | code)).putShort(6, (short) addresses);
    for (int i = 1; i <= addresses; i++) {
      out.putShort((short) 0xc00c).putInt(0x10001).putInt(30).putShort((short) 4);
      out.putInt(0x0a070000 + i);
    }
    return out.array();
  }

  private Void receive() throws IOException {
    while (true) {
      DatagramPacket packet = new DatagramPacket(new byte[4_096], 4_096);
      udp.receive(packet);
      byte[] query = Arrays.copyOf(packet.getData(), packet.getLength());
      queries.add(query);
      Callable<Void> answer =
          () -> {
            for (byte[] response : behaviour.respond(query, false)) {
              udp.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
            }
            return null;
          };
      threads.submit(answer);
    }
  }

  private Void accept() throws IOException {
    while (true) {
      Socket socket = tcp.accept();
      threads.submit(() -> serve(socket));
    }
  }

  private Void serve(Socket socket) throws Exception {
    try (socket) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      while (true) {
        byte[] query = in.readNBytes(in.readUnsignedShort());
        queries.add(query);
        for (byte[] response : behaviour.respond(query, true)) {
          DnsMessage.send(socket, response);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    udp.close();
    tcp.close();
    threads.shutdownNow();
  }
}
