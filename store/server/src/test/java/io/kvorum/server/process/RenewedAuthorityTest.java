package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.Server;
import io.grpc.TlsServerCredentials;
import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.BackupCommand;
import io.kvorum.server.mirror.MirrorCommand;
import io.kvorum.server.tls.Authority;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * A renewed CA has the same subject as the previous one, and both are trusted until all
 * certificates are replaced. The fake members implement no method, so a call that reaches them
 * fails with UNIMPLEMENTED.
 */
@Timeout(60)
class RenewedAuthorityTest {
  private final List<Authority> authorities =
      List.of(new Authority("kvorum"), new Authority("kvorum"));

  @TempDir Path temp;

  private static InputStream stream(Object content) {
    return new ByteArrayInputStream(Authority.pem(content).getBytes(UTF_8));
  }

  /** Checks a command's output against one member for each CA. */
  private void assertArrives(String words, Command command) throws Exception {
    String former = Authority.pem(authorities.get(0).certificate);
    String renewed = Authority.pem(authorities.get(1).certificate);
    Path trusted = Files.writeString(temp.resolve("ca.pem"), former + renewed);
    for (Authority authority : authorities) {
      Authority.Issued own = authority.issue("m0", "127.0.0.1");
      Server member =
          Grpc.newServerBuilderForPort(
                  0, TlsServerCredentials.create(stream(own.certificate()), stream(own.key())))
              .build()
              .start();
      ByteArrayOutputStream said = new ByteArrayOutputStream();
      try {
        command.run(
            "https://127.0.0.1:" + member.getPort(),
            trusted.toString(),
            new PrintStream(said, true, UTF_8));
      } finally {
        member.shutdownNow();
      }
      assertThat(said.toString(UTF_8)).contains(words);
    }
  }

  private interface Command {
    void run(String url, String trusted, PrintStream err);
  }

  private static void execute(Callable<Integer> command, PrintStream err, String... arguments) {
    CommandLine line = new CommandLine(command);
    line.setExecutionExceptionHandler((failure, ignored, parsed) -> {
      err.println(failure.getMessage());
      return 1;
    });
    line.execute(arguments);
  }

  @Test
  void a_backup_trusts_both() throws Exception {
    assertArrives(
        "this server does not support backups",
        (url, trusted, err) ->
            execute(
                new BackupCommand(err, err, Map.of(), FailPoint.NONE),
                err,
                "--endpoints=" + url,
                "--cacert=" + trusted,
                "--destination=" + temp.resolve("repository")));
  }

  @Test
  void a_mirror_trusts_both() throws Exception {
    assertArrives(
        "Method not found",
        (url, trusted, err) ->
            execute(
                new MirrorCommand(err, err, Map.of()),
                err,
                "--source=" + url,
                "--source-cacert=" + trusted,
                "--destination=" + url,
                "--destination-cacert=" + trusted));
  }
}
