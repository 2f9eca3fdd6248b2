package io.kvorum.operator.users.plan;

import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * The credentials of a KvorumUser. Its Secret is their only durable record.
 *
 * @param request the last value of the rotate annotation that was acted on
 * @param previous logins that were replaced and still work, oldest first
 */
record Credentials(Login current, Instant issuedAt, String request, List<Previous> previous) {
  Credentials {
    previous = List.copyOf(previous);
  }

  /** A user in the store. The password is empty if it authenticates by certificate. */
  record Login(String username, String password) {
    @Override
    public String toString() {
      return username;
    }
  }

  /** A login that a rotation replaced. */
  record Previous(Login login, Instant replacedAt) {}

  /** Every login that must work. */
  List<Login> logins() {
    return Stream.concat(previous.stream().map(Previous::login), Stream.of(current)).toList();
  }

  Credentials withPrevious(List<Previous> kept) {
    return new Credentials(current, issuedAt, request, kept);
  }

  /** These credentials after a rotation. A login with the same username cannot be kept. */
  Credentials rotatedTo(Login next, Instant now, String answered) {
    Stream<Previous> replaced =
        next.username().equals(current.username())
            ? Stream.empty()
            : Stream.of(new Previous(current, now));
    return new Credentials(
        next, now, answered, Stream.concat(previous.stream(), replaced).toList());
  }
}
