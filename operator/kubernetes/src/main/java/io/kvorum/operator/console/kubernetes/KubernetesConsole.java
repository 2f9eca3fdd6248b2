package io.kvorum.operator.console.kubernetes;

import io.kvorum.operator.console.ConsoleServer;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * The console of an operator that runs in a pod. Without a TLS certificate it listens only on
 * loopback, for {@code kubectl port-forward}, so tokens never cross the network in plain text.
 */
public final class KubernetesConsole implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(KubernetesConsole.class.getName());
  private static final long RENEWAL_MILLIS = 60_000;

  private final Vertx vertx;
  private final ConsoleServer server;
  private long renewals = -1;

  /**
   * The console's configuration.
   *
   * @param certificate the directory with tls.crt and tls.key, or empty
   */
  public record Settings(int port, boolean actions, String certificate) {
    /**
     * Reads KVORUM_CONSOLE_PORT, KVORUM_CONSOLE_ACTIONS and KVORUM_CONSOLE_CERTIFICATE. Returns
     * empty if no port is set.
     */
    public static Optional<Settings> of(Map<String, String> environment) {
      return Optional.ofNullable(environment.get("KVORUM_CONSOLE_PORT"))
          .map(port ->
              new Settings(
                  Integer.parseInt(port),
                  Boolean.parseBoolean(environment.get("KVORUM_CONSOLE_ACTIONS")),
                  environment.getOrDefault("KVORUM_CONSOLE_CERTIFICATE", "")));
    }

    private HttpServerOptions listen() {
      HttpServerOptions options = new HttpServerOptions().setPort(port);
      return certificate.isEmpty()
          ? options.setHost("127.0.0.1")
          : options.setHost("0.0.0.0").setSsl(true).setKeyCertOptions(files());
    }

    private PemKeyCertOptions files() {
      return new PemKeyCertOptions()
          .setCertPath(certificate + "/tls.crt")
          .setKeyPath(certificate + "/tls.key");
    }
  }

  private KubernetesConsole(Vertx vertx, ConsoleServer server) {
    this.vertx = vertx;
    this.server = server;
  }

  /**
   * Starts the console. A failure is logged, and the operator continues without a console.
   *
   * @param version the operator's version
   */
  public static Optional<KubernetesConsole> open(
      Vertx vertx, Settings settings, String version, Installation installation) {
    ConsoleServer server =
        new ConsoleServer(
            vertx,
            new ConsoleServer.Options("kubernetes", version, settings.actions(), false),
            new KubernetesAuthorizer(installation.client()),
            new KubernetesClusterSource(installation),
            installation.clock());
    KubernetesConsole console = new KubernetesConsole(vertx, server);
    try {
      server.listen(settings.listen());
    } catch (IllegalStateException e) {
      LOG.log(
          Level.SEVERE,
          "there is no console, because it cannot listen at port {0}: {1}",
          new Object[] {Integer.toString(settings.port()), e.getMessage()});
      console.close();
      return Optional.empty();
    }
    if (!settings.certificate().isEmpty()) {
      console.renewals = vertx.setPeriodic(RENEWAL_MILLIS, again -> server.renew(settings.files()));
    }
    return Optional.of(console);
  }

  @Override
  public void close() {
    vertx.cancelTimer(renewals);
    server.close();
  }
}
