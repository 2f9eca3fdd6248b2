package io.kvorum.server.peer;

import io.grpc.ManagedChannel;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.front.ExtensionFrames;
import java.util.function.Consumer;

/** Opens connections to peer URLs. */
@FunctionalInterface
public interface PeerChannels {
  /**
   * A channel that connects when it is used, over TLS when the scheme says so.
   *
   * @param failed hears, on the connection's event loop, why a connection did not come about
   * @param patienceMillis for each step of the first handshake
   * @param offered hears, on that event loop, that the other side takes Raft messages as {@link ExtensionFrames}
   * @throws IllegalArgumentException if the scheme is not supported
   */
  ManagedChannel open(PeerUrls.Endpoint endpoint, Consumer<String> failed, long patienceMillis, Consumer<ExtensionFrames> offered);

  /** For a single call, which learns of a failure itself. It has no second connection, so it waits for a slow proxy. */
  default ManagedChannel open(PeerUrls.Endpoint endpoint) {
    return open(endpoint, why -> {}, HandshakeTimeouts.SINGLE_CALL_MILLIS, frames -> {});
  }
}
