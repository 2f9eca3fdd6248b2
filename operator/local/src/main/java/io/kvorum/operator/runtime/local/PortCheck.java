package io.kvorum.operator.runtime.local;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds out before any member starts whether its ports can be used. */
final class PortCheck {
  private static final int SUGGESTION_STEP = 10;
  private static final int SUGGESTIONS_MAX = 9;

  private PortCheck() {}

  /**
   * Returns why the members of these slots could not listen, and what to do about it.
   *
   * @param movable whether the cluster has no members yet, so that other ports would do
   */
  static Optional<String> problem(Places places, Collection<Integer> slots, boolean movable) {
    return unusable(places, slots)
        .map(reason ->
            reason
                + (movable
                    ? ". Stop the program that uses it, such as etcd or another kvorum up, or"
                        + " choose other ports with --base-port "
                        + freeBasePort(places, slots)
                    : ". The members in "
                        + places.root()
                        + " need their ports: stop the program that uses it, or start a new"
                        + " cluster with other --data and --base-port"));
  }

  private static String freeBasePort(Places places, Collection<Integer> slots) {
    return IntStream.rangeClosed(1, SUGGESTIONS_MAX)
        .map(step -> places.basePort() + step * SUGGESTION_STEP)
        .filter(base -> base <= Places.MAX_BASE_PORT)
        .filter(base -> unusable(new Places(places.root(), base, places.tls()), slots).isEmpty())
        .mapToObj(Integer::toString)
        .findFirst()
        .orElse("PORT");
  }

  private static Optional<String> unusable(Places places, Collection<Integer> slots) {
    return slots.stream()
        .flatMap(
            slot -> Stream.of(places.clientUrl(slot), places.peerUrl(slot), places.healthUrl(slot)))
        .map(URI::create)
        .flatMap(url -> bind(url.getHost(), url.getPort()).stream())
        .findFirst();
  }

  private static Optional<String> bind(String host, int port) {
    try (ServerSocket socket = new ServerSocket()) {
      // As a member does, so that the connections of an earlier run do not count.
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
      return Optional.empty();
    } catch (IOException failed) {
      return Optional.of("cannot listen on " + host + ":" + port + ": " + failed.getMessage());
    }
  }
}
