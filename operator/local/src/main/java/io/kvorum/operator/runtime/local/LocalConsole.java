package io.kvorum.operator.runtime.local;

import io.kvorum.operator.console.Authorizer;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.ClusterSource;
import io.kvorum.operator.console.ConsolePermission;
import io.kvorum.operator.console.ConsoleServer;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The console of {@code kvorum up} and {@code kvorum console}. It serves URLs of the loopback
 * interface, and admits those who have the token of this run.
 */
final class LocalConsole implements AutoCloseable {
  static final String LOOPBACK = "127.0.0.1";
  private static final int TOKEN_BYTES = 24;

  private final Vertx vertx;
  private final ConsoleServer server;

  /** Accepts only the token that was generated for this run. */
  private static final class TokenAuthorizer implements Authorizer {
    private static final Caller CALLER =
        new Caller(System.getProperty("user.name", "you"), "", List.of(), Map.of());

    private final byte[] token;
    private final boolean actions;
    private final boolean managed;

    TokenAuthorizer(String token, boolean actions, boolean managed) {
      this.token = token.getBytes(StandardCharsets.UTF_8);
      this.actions = actions;
      this.managed = managed;
    }

    @Override
    public Optional<Caller> authenticate(String presented) {
      // The comparison takes constant time.
      return MessageDigest.isEqual(token, presented.getBytes(StandardCharsets.UTF_8))
          ? Optional.of(CALLER)
          : Optional.empty();
    }

    @Override
    public boolean may(Caller caller, ConsolePermission permission, ClusterRef cluster) {
      return switch (permission) {
        case VIEW, EVENTS, KEYS, LOG_IN -> true;
        case EDIT, DISARM -> actions;
        case OPERATE -> actions && managed;
        // A local cluster has no backups.
        case BACKUPS, SCHEDULES, BACK_UP -> false;
      };
    }
  }

  private LocalConsole(Vertx vertx, ConsoleServer server) {
    this.vertx = vertx;
    this.server = server;
  }

  /**
   * Starts the console and prints its URL. A failure is printed, and the cluster runs without a
   * console.
   *
   * @param mode selects the pages: "local" with an operator, and "endpoints" without
   */
  static Optional<LocalConsole> open(
      UpOptions.Console wanted,
      String address,
      String mode,
      String version,
      ClusterSource source,
      Clock clock,
      PrintStream out) {
    if (!wanted.on()) {
      return Optional.empty();
    }
    byte[] random = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(random);
    String token = Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    Vertx vertx = Vertx.vertx();
    ConsoleServer server =
        new ConsoleServer(
            vertx,
            new ConsoleServer.Options(mode, version, wanted.actions(), true),
            new TokenAuthorizer(token, wanted.actions(), mode.equals("local")),
            source,
            clock);
    LocalConsole console = new LocalConsole(vertx, server);
    try {
      int port = listen(server, address, wanted.port());
      out.println("Console: http://" + LOOPBACK + ":" + port + "/console/#token=" + token);
      return Optional.of(console);
    } catch (IllegalStateException e) {
      out.println("There is no console: " + e.getMessage());
      console.close();
      return Optional.empty();
    }
  }

  /** Listens on this port, or on any free one if it is taken. */
  private static int listen(ConsoleServer server, String address, int port) {
    try {
      return server.listen(new HttpServerOptions().setHost(address).setPort(port));
    } catch (IllegalStateException inUse) {
      return server.listen(new HttpServerOptions().setHost(address).setPort(0));
    }
  }

  @Override
  public void close() {
    server.close();
    vertx.close();
  }
}
