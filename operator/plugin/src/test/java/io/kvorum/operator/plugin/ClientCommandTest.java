package io.kvorum.operator.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class ClientCommandTest {
  private final CommandLine line =
      Plugin.commandLine(
          new Plugin(() -> {
            throw new AssertionError("the command has connected");
          }));

  @ParameterizedTest
  @CsvSource({
    "get demo a --prefix -w json -n shop, get a --prefix -w json",
    "-n shop put demo a -- -n, put a -- -n",
    "put demo -- -a --member, put -- -a --member",
    "-n backup get demo a, get a",
    "put demo status get, put status get",
    "undo demo a -h, undo a -h",
    "client demo status --member demo-1, status",
    "etcdctl demo -- lock a -- sleep 1, lock a -- sleep 1",
    "etcdctl demo --user=a:b member list, --user=a:b member list",
  })
  void theProgramGetsAllButThePluginsOwnArguments(String typed, String passed) {
    ClientCommand parsed =
        line.parseArgs(typed.split(" ")).subcommand().commandSpec().commandLine().getCommand();
    List<String> command = parsed.command();

    assertThat(command.getFirst()).endsWith(typed.startsWith("etcdctl") ? "etcdctl" : "kvorum");
    assertThat(command.stream().skip(1)).containsExactly(passed.split(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "get demo a --endpoints=127.0.0.1:1, would get the credentials",
    "etcdctl demo -d kvorum.invalid get a, would get the credentials",
    "client demo, name a command",
    "client demo --data-dir a, name a command",
  })
  void aMistakeIsRefusedBeforeAnySecretIsRead(String typed, String reason) {
    StringWriter err = new StringWriter();

    assertThat(line.setErr(new PrintWriter(err)).execute(typed.split(" "))).isEqualTo(2);
    assertThat(err.toString()).contains(reason);
  }
}
