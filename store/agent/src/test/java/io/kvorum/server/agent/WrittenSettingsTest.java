package io.kvorum.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.server.logging.LogCapture;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Settings are read as people write them. */
class WrittenSettingsTest {
  private static AgentSettings settings(Map<String, String> environment, String... flags)
      throws IOException {
    CommandLine line = AgentCommand.line(environment, new CompletableFuture<>());
    line.parseArgs(flags);
    return line.<AgentCommand>getCommand().settings();
  }

  @Test
  void aCommentInAnotherEncodingKeepsNoRemovedTokenValid(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("tokens"), "old");
    LocalTokens tokens = new LocalTokens(file);
    Files.writeString(file, "# für alle\nnew\nü\n", StandardCharsets.ISO_8859_1);
    lookTwice(tokens);
    assertThat(Stream.of("old", "new", "\uFFFD").filter(tokens::isValid)).containsExactly("new");
  }

  @Test
  void aHalfWrittenTokenFileChangesNothing(@TempDir Path temp) throws IOException {
    Path file = Files.writeString(temp.resolve("tokens"), "first\nsecond\n");
    LocalTokens tokens = new LocalTokens(file);
    for (String cut : List.of("", "f", "first\ns")) {
      Files.writeString(file, cut);
      lookTwice(tokens);
      assertThat(Stream.of("f", "first", "s", "second").filter(tokens::isValid))
          .containsExactly("first", "second");
    }
    Files.writeString(file, "first\n");
    tokens.look();
    assertThat(tokens.isValid("second")).isTrue();
    tokens.look();
    assertThat(tokens.isValid("second")).isFalse();
  }

  @Test
  void aCommentOrAnEmptyReplacementRemovesAllTokens(@TempDir Path temp) throws IOException {
    Path file = Files.writeString(temp.resolve("tokens"), "first\n");
    LocalTokens commented = new LocalTokens(file);
    LocalTokens replaced = new LocalTokens(file);
    Files.writeString(file, "# none\n");
    lookTwice(commented);
    assertThat(commented.isValid("first")).isFalse();
    Files.move(Files.createFile(temp.resolve("next")), file, StandardCopyOption.ATOMIC_MOVE);
    lookTwice(replaced);
    assertThat(replaced.isValid("first")).isFalse();
  }

  @Test
  void aFileThatStaysEmptyRevokesItsTokens(@TempDir Path temp) throws IOException {
    Path file = Files.writeString(temp.resolve("tokens"), "first\n");
    LocalTokens tokens = new LocalTokens(file);
    Files.writeString(file, "");
    for (int look = 0; look <= LocalTokens.REVOKING_LOOKS; look++) {
      assertThat(tokens.isValid("first")).isTrue();
      tokens.look();
    }
    assertThat(tokens.isValid("first")).isFalse();
  }

  private static void lookTwice(LocalTokens tokens) {
    tokens.look();
    tokens.look();
  }

  @Test
  void commentsAreNeverTokens(@TempDir Path temp) throws IOException {
    String text = "#\n  # old\r\nfirst # of the shop\nse#cond\n";
    LocalTokens tokens = new LocalTokens(Files.writeString(temp.resolve("tokens"), text));
    assertThat(List.of("", "#", "# old", "old", "first", "of the shop", "se", "se#cond"))
        .filteredOn(tokens::isValid)
        .containsExactly("first", "se#cond");
  }

  @Test
  void everyListMayHaveSpaces() throws IOException {
    AgentSettings settings =
        settings(
            Map.of("KVORUM_AGENT_MIRROR", "config/ , , my features/, "),
            "--endpoints=a:1, b:2",
            "--allowed-uids=1, 2, ",
            "--listen-client-urls=http://127.0.0.1:1, http://127.0.0.1:2",
            "--dns-listen=127.0.0.1:53, 127.0.0.2:53",
            "--dns-forward=127.0.0.3, 127.0.0.4",
            "--register=web",
            "--register-name=a",
            "--register-address=a:1",
            "--register-metadata=zone = a, version=2, rack= ",
            "--register-named-port=a=1, b = 2");
    assertThat(settings.mirror().prefixes())
        .map(ByteString::toStringUtf8)
        .containsExactly("config/", "my features/");
    assertThat(settings.upstream().members()).map(Object::toString).containsExactly("a:1", "b:2");
    assertThat(settings.local().allowedUids()).containsOnly(1, 2);
    assertThat(settings.local().clientUrls()).hasSize(2);
    assertThat(settings.discovery().dns().listen()).hasSize(2);
    assertThat(settings.discovery().dns().forward()).hasSize(2);
    assertThat(settings.discovery().registration().endpoint().metadata())
        .isEqualTo(Map.of("zone", "a", "version", "2", "port.a", "1", "port.b", "2"));
  }

  @Test
  void aPrefixWithoutACommaIsTakenLiterally() throws IOException {
    assertThat(
            settings(Map.of(), "--endpoints=a:1", "--mirror=", "--mirror= a").mirror().prefixes())
        .map(ByteString::toStringUtf8)
        .containsExactly("", " a");
  }

  @Test
  void onlyMistakenVariablesGetAWarning() throws Exception {
    Map<String, String> environment =
        Map.of(
            "KVORUM_AGENT_ALLOWED_UID",
            "secret",
            "KVORUM_AGENT_ENDPOINTS",
            "a:1",
            "KVORUM_AGENT_MIRROR",
            "a/\n",
            "KVORUM_AGENT_SERVICE_HOST",
            "127.0.0.1",
            "KVORUM_AGENT_SERVICE_PORT_HTTP",
            "80",
            "KVORUM_AGENT_PORT_80_TCP_PROTO",
            "tcp",
            "KVORUM_AGENT_REGISTER_SERVICE_HOST",
            "127.0.0.1",
            "KVORUM_AGENT_REGISTER_PORT",
            "tcp://127.0.0.1:80",
            "KVORUM_AGENT_WEB_PORT",
            "80");
    assertThat(settings(environment).discovery().registration()).isNull();
    CommandLine line = AgentCommand.line(environment, new CompletableFuture<>());
    try (LogCapture log = new LogCapture(EnvironmentDefaults.class)) {
      new EnvironmentDefaults(environment).warn(line.getCommandSpec().options());
      assertThat(log.await(0))
          .satisfiesExactly(
              typo ->
                  assertThat(typo)
                      .contains("mean KVORUM_AGENT_ALLOWED_UIDS?")
                      .doesNotContain("secret"),
              space -> assertThat(space).contains("white space", "KVORUM_AGENT_MIRROR"),
              unknown -> assertThat(unknown).contains("KVORUM_AGENT_WEB_PORT", "--help"));
    }
  }
}
