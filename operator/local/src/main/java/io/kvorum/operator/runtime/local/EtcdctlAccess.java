package io.kvorum.operator.runtime.local;

import io.kvorum.client.ShellWords;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.TlsSpec;
import java.nio.file.Path;

/**
 * The shell text that kvorum and etcdctl need in addition to the endpoints. The password is passed
 * in the environment, because {@code ps} shows arguments to every user.
 *
 * @param login a command to run first, or empty without authentication
 * @param flags the TLS flags, each with a leading space
 */
record EtcdctlAccess(String login, String flags) {
  static EtcdctlAccess of(Path data, KvorumClusterSpec spec) {
    StringBuilder flags = new StringBuilder();
    if (spec.tls().client().on()) {
      flags.append(" --cacert=").append(quoted(data.resolve("tls/ca.crt")));
    }
    if (spec.tls().client().on()
        && spec.tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED) {
      Path own = data.resolve("tls/operator");
      flags
          .append(" --cert=")
          .append(quoted(own.resolve("tls.crt")))
          .append(" --key=")
          .append(quoted(own.resolve("tls.key")));
    }
    String login =
        spec.wantsAuth()
            ? "export ETCDCTL_USER=\"root:$(cat " + quoted(data.resolve("root-password")) + ")\""
            : "";
    return new EtcdctlAccess(login, flags.toString());
  }

  static String quoted(Path path) {
    return ShellWords.quote(path);
  }
}
