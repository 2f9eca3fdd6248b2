package io.kvorum.operator.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class MemberLogsTest {
  private static final String AT = "2026-03-01T12:00:0";

  private final FakeApi api = new FakeApi();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  /** Called with the output after each line; true closes it, as {@code head} does. */
  private Predicate<String> enough = _ -> false;

  @BeforeEach
  void twoMembers() {
    api.items("/pods\\?", member("kv-1", "b", true), member("kv-0", "a", false));
    api.text("kv-0/log", AT + "1.5Z one\n" + AT + "3Z three\n");
    api.text("kv-1/log", AT + "2Z two \u001b[2J\n");
  }

  private static String member(String name, String containerId, boolean restarted) {
    return FakeApi.pod("db", name, "kvorum", containerId, restarted);
  }

  private int logs(List<String> members, String... options) throws InterruptedException {
    PrintWriter pipe =
        new PrintWriter(out) {
          @Override
          public boolean checkError() {
            return enough.test(MemberLogsTest.this.out.toString());
          }
        };
    LogOptions parsed = CommandLine.populateCommand(new LogOptions(), options);
    return new MemberLogs(api, "kv", members, parsed, pipe, new PrintWriter(err))
        .run(Duration.ofMillis(5));
  }

  @Test
  void theLinesOfAllMembersAreMergedByTimeAndCannotControlTheTerminal() throws Exception {
    assertThat(logs(List.of())).isZero();

    assertThat(out.toString().lines())
        .containsExactly("[kv-0] one", "[kv-1] two ?[2J", "[kv-0] three");
  }

  @Test
  void oneMemberIsAskedForTheSelectedLines() throws Exception {
    logs(List.of("kv-0"), "--tail", "7", "--since", "1h30m", "--timestamps");

    assertThat(api.requests.getLast()).endsWith("container=kvorum&sinceSeconds=5400&tailLines=7");
    assertThat(out.toString().lines())
        .containsExactly("[kv-0] " + AT + "1.500Z one", "[kv-0] " + AT + "3Z three");
  }

  @Test
  void previousLogsComeFromTheMembersThatHaveRestarted() throws Exception {
    assertThat(logs(List.of(), "-p")).isZero();

    assertThat(api.requests)
        .filteredOn(path -> path.contains("/log"))
        .singleElement()
        .asString()
        .contains("kv-1", "previous=true");
    assertThatThrownBy(() -> logs(List.of("kv-0"), "-p")).hasMessageContaining("no previous log");
  }

  @Test
  void aLogThatCannotBeReadIsAnErrorAfterTheOthers() throws Exception {
    api.forbid("kv-1/log");

    assertThat(logs(List.of())).isOne();
    assertThat(out.toString().lines()).hasSize(2);
    assertThat(err.toString()).contains("cannot read the log of kv-1: it is forbidden");
    assertThat(logs(List.of(), "-f")).as("waiting would not help").isOne();
  }

  @Test
  void wrongNamesAreRefused() {
    assertThatThrownBy(() -> logs(List.of("kv-7")))
        .hasMessage("kv has no pod kv-7; its pods are kv-0, kv-1");
    assertThatThrownBy(() -> logs(List.of(), "-f", "-c", "mesh"))
        .hasMessageEndingWith("has no container mesh");
    assertThatThrownBy(() -> logs(List.of(), "--since", "1w"))
        .hasMessageContaining("must be an age such as 20m or 2d");
  }

  @Test
  void followingResumesWithoutRepeatsAndFindsNewMembers() throws Exception {
    api.items("/pods\\?", member("kv-0", "a", false));
    api.text("kv-0/log.*sinceTime=" + AT + "3Z", AT + "3Z three\n" + AT + "4Z four\n");
    api.text("kv-0/log.*sinceTime=" + AT + "4Z", AT + "4Z four\n");
    api.text("kv-2/log", AT + "5Z joined\n");
    enough =
        printed -> {
          if (printed.contains("four")) {
            api.items("/pods\\?", member("kv-0", "a", false), member("kv-2", "c", false));
          }
          return printed.contains("joined");
        };

    assertThat(logs(List.of(), "-f", "--tail", "2")).isZero();
    assertThat(out.toString().lines())
        .containsExactly("[kv-0] one", "[kv-0] three", "[kv-0] four", "[kv-2] joined");
    assertThat(api.requests)
        .filteredOn(path -> path.contains("kv-2/log"))
        .isNotEmpty()
        .noneMatch(path -> path.contains("tailLines"));
  }
}
