package io.kvorum.operator.shared.grpc;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.client.Login;
import io.kvorum.client.x509.HostNames;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.status.Text;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Says why a call to a member failed, as the rest of a sentence that begins with the member's name.
 * gRPC's own descriptions contain timings, which would change the status in every pass.
 */
final class CallFailure {
  /** The description of a call that failed because the member could not check the password. */
  static final String NO_LOGIN =
      "cannot log the operator in yet, because it has no leader or is too busy; check that a"
          + " majority of the members runs if this lasts";

  private static final int CAUSES_MAX = 16;
  private static final int DETAIL_BYTES = 300;
  private static final String CHECK_NETWORK =
      "; check that no NetworkPolicy or firewall blocks the operator";

  private CallFailure() {}

  static String describe(Endpoint member, StatusRuntimeException failure) {
    Status status = failure.getStatus();
    if (NO_LOGIN.equals(status.getDescription())) {
      return NO_LOGIN;
    }
    if (Login.wantsToken(status) || status.getCode() == Status.Code.PERMISSION_DENIED) {
      return "refuses the operator's credentials ("
          + detail(status.getDescription())
          + "); check the Secret with root's password";
    }
    String authority = Address.parse(member.clientUrl(), false).authority();
    String port = authority.substring(authority.lastIndexOf(':') + 1);
    return "does not respond to the operator at port "
        + port
        + ": "
        + cause(status, HostNames.withoutPort(authority));
  }

  /** Describes a failed action with the member's own error, if it has sent one. */
  static String ofAction(Endpoint member, StatusRuntimeException failure) {
    Status status = failure.getStatus();
    boolean local = status.getCause() != null || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
    return member.member()
        + (local ? " " + describe(member, failure) : ": " + status.getDescription());
  }

  private static String cause(Status status, String host) {
    List<Throwable> causes =
        Stream.iterate(status.getCause(), Objects::nonNull, Throwable::getCause)
            .limit(CAUSES_MAX)
            .toList();
    if (has(causes, UnknownHostException.class)) {
      return "DNS does not resolve " + host;
    }
    if (has(causes, SSLException.class)) {
      return "the TLS handshake failed (" + detail(causes.getLast().getMessage()) + ")";
    }
    if (has(causes, NoRouteToHostException.class)) {
      return "no route to host" + CHECK_NETWORK;
    }
    String root = causes.isEmpty() ? "" : detail(causes.getLast().getMessage());
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED
        || root.toLowerCase(Locale.ROOT).contains("timed out")) {
      return "timeout" + CHECK_NETWORK;
    }
    if (has(causes, ConnectException.class)) {
      return "connection refused";
    }
    return root.isEmpty() ? "the call failed (" + detail(status.getDescription()) + ")" : root;
  }

  private static boolean has(List<Throwable> causes, Class<?> type) {
    return causes.stream().anyMatch(type::isInstance);
  }

  private static String detail(String text) {
    String line = text == null ? "" : text.lines().findFirst().orElse("");
    return Text.bytes(Text.shown(line), DETAIL_BYTES);
  }
}
