package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.PointInTime;
import io.kvorum.server.cli.CommandContext;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class CommandListTest {
  private static CommandRun kvorum(String... arguments) {
    return CommandRun.of(Map.of(), arguments);
  }

  @Test
  void everyListedCommandHasItsOwnHelp() throws Exception {
    String help = kvorum("help").output();
    // The launcher runs the first two, and the agent would take over this process's signals.
    Set<String> elsewhere = Set.of("up", "console", "agent", "help", "version");
    for (CommandList.Entry entry : CommandList.all()) {
      assertThat(help).contains("\n  " + entry.name() + " ");
      if (!elsewhere.contains(entry.name())) {
        assertThat(kvorum("help", entry.name()).output()).contains("kvorum " + entry.name());
      }
    }
    assertThat(kvorum("help", "backup", "list").output()).contains("kvorum backup list");
    assertThat(kvorum("version").output()).contains("etcd Version");
  }

  static Stream<String> commands() {
    Stream<String> twoWords =
        CommandDispatcher.SUBCOMMANDS.entrySet().stream()
            .flatMap(first -> first.getValue().stream().map(word -> first.getKey() + " " + word));
    return Stream.concat(CommandList.all().stream().map(CommandList.Entry::name), twoWords)
        .filter(name -> !Set.of("up", "console", "help", "version", "completion").contains(name));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void theFirstScreenOfHelpHasAnExampleThatParsesWithJsonOutput(String command) {
    ByteArrayOutputStream help = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(help, true, StandardCharsets.UTF_8);
    var verbs = new CommandDispatcher("kvorum", new CommandContext(null, out, out, Map.of(), null));
    assertThat(verbs.execute(verbs.parser(command).get(), command, List.of("-h"))).isZero();
    String example = CommandList.example(command);
    assertThat(example).contains(" ");
    assertThat(help.toString(StandardCharsets.UTF_8).lines().limit(24))
        .containsSubsequence("Example:", "  kvorum " + example, "Flags:");

    String arguments = example.replaceFirst(command + "( list)?", "");
    // The agent has no result, and its log is always JSON.
    for (String json : command.equals("agent") ? List.of("") : List.of(" -w json", " --json")) {
      verbs.parser(command).get().parseArgs((arguments + json).strip().split(" "));
    }
    assertThat(verbs.parser(command).get().getCommandSpec().options())
        .filteredOn(option -> Set.of("--time", "--since", "--as-of").contains(option.longestName()))
        .allSatisfy(option -> assertThat(option.description()[0]).contains(PointInTime.FORMS));
  }

  @Test
  void aTypoGetsASuggestion() throws Exception {
    Map.of("bakup", "backup", "gte", "get", "Put", "put", "stat", "status", "delete", "del")
        .forEach((typed, meant) ->
            assertThat(CommandList.unknown("kvorum", typed))
                .endsWith("is not a command; did you mean \"kvorum " + meant + "\"?"));
    assertThat(kvorum("nonsense").error(1)).endsWith("see kvorum --help\n");
    assertThat(kvorum("member", "list").error(1)).contains("use \"etcdctl member\"");
    assertThat(kvorum("get", "a", "--prefx").error(2)).contains("--prefix").hasLineCount(2);
  }

  @Test
  void aMembersFlagsAreNeverTakenForACommand() {
    CommandDispatcher verbs =
        new CommandDispatcher("kvorum", new CommandContext(null, null, null, Map.of(), null));
    for (List<String> member :
        List.of(List.of("--name", "get"), List.of("--discovery-srv", "status", "--name=m"))) {
      assertThat(verbs.withCommandFirst(member)).isEqualTo(member);
    }
    assertThat(verbs.withCommandFirst(List.of("--user", "put", "--hex", "-w=json", "get", "k")))
        .containsExactly("get", "--user", "put", "--hex", "-w=json", "k");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void bashCompletesCommandsAndFlags(@TempDir Path temp) throws Exception {
    Path script = Files.writeString(temp.resolve("script"), kvorum("completion", "bash").output());
    assertThat(complete(script, "kvorum wa")).isEqualTo("watch");
    assertThat(complete(script, "kvorum get --keys")).isEqualTo("--keys-only");
    assertThat(complete(script, "kvorum backup li")).isEqualTo("list");
    assertThat(complete(script, "kvorum get -w j")).isEqualTo("json");
    assertThat(complete(script, "kvorum backup --type d")).isEqualTo("delta");
    assertThat(complete(script, "kvorum --data-d")).isEqualTo("--data-dir");
  }

  private static String complete(Path script, String line) throws Exception {
    String program =
        "source $0; COMP_LINE=$1; COMP_WORDS=($1); COMP_CWORD=$((${#COMP_WORDS[@]} - 1));"
            + " _complete_kvorum; echo ${COMPREPLY[@]}";
    Process bash = new ProcessBuilder("bash", "-c", program, script.toString(), line).start();
    return new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
  }
}
