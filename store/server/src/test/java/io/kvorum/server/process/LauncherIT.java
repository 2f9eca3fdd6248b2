package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.server.base.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.assertj.core.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launchers and the exit codes, with the laid out distribution. */
class LauncherIT {
  private static final long DEADLINE_SECONDS = 60;

  @TempDir Path temp;

  private record Outcome(int exitCode, String output) {}

  private Outcome run(String... command) throws IOException, InterruptedException {
    Path output = temp.resolve("out.txt");
    Process process = Processes.command(output, command).start();
    assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    return new Outcome(process.exitValue(), Files.readString(output));
  }

  private static String program(String name) {
    return Processes.DIST.resolve("bin").resolve(name).toString();
  }

  @Test
  void both_names_tell_etcds_version_first() throws Exception {
    for (String name : new String[] {"kvorum", "etcd"}) {
      Outcome outcome = run(program(name), "--version");
      assertThat(outcome.exitCode).isZero();
      assertThat(outcome.output).startsWith("etcd Version: 3.7.4\nGit SHA: ").contains("\nKvorum Version: 0.");
    }
  }

  @Test
  void the_version_is_told_without_loading_a_server() throws Exception {
    Path output = temp.resolve("version.txt");
    Path classes = temp.resolve("classes.txt");
    ProcessBuilder version = Processes.command(output, program("kvorum"), "--version");
    version.environment().remove("KVORUM_JVM_OPTIONS");
    version.environment().put("JAVA_TOOL_OPTIONS", "-Xlog:class+load:file=" + classes);
    assertThat(version.start().waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(Files.readString(output)).endsWith(run(program("kvorum"), "--version=true").output);
    assertThat(Files.readString(classes)).contains("VersionText").doesNotContain("io.netty", "io.quarkus");
  }

  @Test
  void the_startup_cache_has_no_code_that_is_for_the_processor_that_made_it() throws Exception {
    Assumptions.assumeThat(Processes.DIST.resolve("lib/kvorum.aot")).as("a distribution with a start-up cache").exists();
    Path output = temp.resolve("out.txt");
    ProcessBuilder version = Processes.command(output, program("kvorum"), "--version");
    version.environment().put("KVORUM_JVM_OPTIONS", "-Xlog:aot+codecache+init=info:stdout");
    assertThat(version.start().waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(Files.readString(output)).contains("AOT Code Cache is empty", "Kvorum Version: ");
  }

  @Test
  void the_proxies_of_etcd_name_what_to_use_instead() throws Exception {
    Outcome proxy = run(program("etcd"), "grpc-proxy", "start");
    assertThat(proxy.exitCode).isEqualTo(1);
    assertThat(proxy.output).contains("see etcd agent --help");
  }

  @Test
  void a_unix_socket_without_the_native_library_names_the_directory_and_the_remedy() throws Exception {
    Path noDirectory = Files.createFile(temp.resolve("file"));
    try (Processes members = new Processes(temp, 1)) {
      Process member = members.start(Path.of(program("etcd")), "-Dio.netty.native.workdir=" + noDirectory, 0, "--listen-client-urls=unix://" + temp.resolve("s"));
      assertThat(member.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(Files.readString(members.log(0))).contains("It is unpacked into " + noDirectory, "mounted noexec");
    }
  }

  @Test
  void exit_codes_are_etcds() throws Exception {
    Outcome unknown = run(program("etcd"), "--no-such-flag");
    assertThat(unknown.exitCode).isEqualTo(2);
    assertThat(unknown.output).contains("flag provided but not defined: -no-such-flag", "Usage:");
    Outcome missing = run(program("etcd"), "--listen-client-urls=http://127.0.0.1:1");
    assertThat(missing.exitCode).isEqualTo(1);
    assertThat(missing.output).contains("--advertise-client-urls is required when --listen-client-urls is set explicitly");
    assertThat(run(program("etcd"), "-h").exitCode).isZero();
    Outcome verb = run(program("kvorum"), "nonsense");
    assertThat(verb.exitCode).isEqualTo(1);
    assertThat(verb.output).contains("\"nonsense\" is not a command");
  }

  @Test
  void help_lists_the_commands_first_on_standard_output_unless_the_name_is_etcd() throws Exception {
    Outcome help = run("sh", "-c", "\"$0\" --help 2>/dev/null", program("kvorum"));
    assertThat(help.exitCode).isZero();
    assertThat(help.output).containsSubsequence("kvorum COMMAND", "  up ", "  put ", "  agent ", "  backup ", "--data-dir").doesNotContain("etcd [flags]");
    assertThat(run(program("etcd"), "--help").output).startsWith("Usage:\n\n  etcd [flags]").doesNotContain("COMMAND");
  }

  @Test
  void the_process_is_the_server_and_bears_the_name_that_was_called() throws Exception {
    Path link = Files.createSymbolicLink(temp.resolve("etcd"), Path.of(program("etcd")));
    try (Processes processes = new Processes(temp, 1)) {
      Process process = processes.start(link, 0);
      processes.awaitReady(0);
      String[] words = Files.readString(Path.of("/proc/" + process.pid() + "/cmdline")).split("\0");
      assertThat(words[0]).isEqualTo(link.toString());
      assertThat(Files.readString(processes.log(0))).contains("\"pid\":" + process.pid());
    }
  }

  @Test
  void called_through_the_path_its_command_line_begins_with_the_bare_name() throws Exception {
    Path bin = Files.createDirectory(temp.resolve("bin"));
    Files.createSymbolicLink(bin.resolve("etcd"), Path.of(program("etcd")));
    try (Processes processes = new Processes(temp, 1)) {
      Path shell = temp.resolve("through-path");
      Files.writeString(shell, "#!/bin/sh\nPATH=" + bin + ":$PATH exec etcd \"$@\"\n");
      assertThat(shell.toFile().setExecutable(true)).isTrue();
      Process process = processes.start(shell, 0);
      processes.awaitReady(0);
      assertThat(Files.readString(Path.of("/proc/" + process.pid() + "/cmdline")).split("\0")[0]).isEqualTo("etcd");
    }
  }

  /** Bytes are written by the script, so that the locale of this test does not matter. */
  @Test
  void names_and_folders_have_letters_of_any_language_where_the_locale_has_none() throws Exception {
    List<Integer> ports = FreePorts.some(4);
    Path script = temp.resolve("start");
    Files.writeString(
        script,
        """
        mkdir -p prüfung/bin données && ln -s "$1/lib" prüfung/lib && cp "$1/bin/kvorum" prüfung/bin && ln -s données plain
        cluster="münchen=http://127.0.0.1:$4,mönchen=http://127.0.0.1:$5"
        start() { # locale, name, client port, peer port
          exec env -i "$1" "ETCD_NAME=$2" prüfung/bin/kvorum --data-dir "données/$3" "--listen-client-urls=http://127.0.0.1:$3" "--advertise-client-urls=http://127.0.0.1:$3" \\
            "--listen-peer-urls=http://127.0.0.1:$4" "--initial-advertise-peer-urls=http://127.0.0.1:$4" --initial-cluster "$cluster"
        }
        start LC_ALL=C münchen "$2" "$4" & start NONE= mönchen "$3" "$5" & wait
        """);
    List<String> command = new ArrayList<>(List.of("bash", script.toString(), Processes.DIST.toString()));
    ports.forEach(port -> command.add(port.toString()));
    Process process = Processes.command(temp.resolve("out.txt"), command.toArray(String[]::new)).directory(temp.toFile()).start();
    ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", ports.getFirst()).usePlaintext().build();
    try {
      ClusterGrpc.ClusterBlockingStub cluster = ClusterGrpc.newBlockingStub(channel).withWaitForReady().withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
      Set<String> names = Set.of();
      while (process.isAlive() && !names.equals(Set.of("münchen", "mönchen"))) {
        names = cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersList().stream().map(Member::getName).collect(Collectors.toSet());
      }
      assertThat(temp.resolve("plain/" + ports.getFirst() + "/member")).isDirectory();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().waitFor();
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
  }

  @Test
  void without_a_recent_java_one_line_says_what_to_install() throws Exception {
    Path bin = Files.createDirectories(temp.resolve("dist/bin"));
    Path lib = Files.createDirectories(temp.resolve("dist/lib"));
    Files.writeString(lib.resolve("kvorum.jar"), "");
    Path launcher = bin.resolve("kvorum");
    Files.writeString(launcher, Files.readString(Path.of(program("kvorum"))).replace("MIN_JDK=25", "MIN_JDK=99"));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    Outcome outcome = run(launcher.toString(), "--version");
    assertThat(outcome.exitCode).isEqualTo(1);
    assertThat(outcome.output.lines()).hasSize(1);
    assertThat(outcome.output).startsWith("kvorum: no Java runtime >= 99 found").contains("install a JDK 99");
  }

  @Test
  void a_taken_port_is_one_clear_line_and_exit_code_1() throws Exception {
    try (Processes processes = new Processes(temp, 1)) {
      try (var taken = new java.net.ServerSocket(processes.clientPort(0), 1, java.net.InetAddress.getLoopbackAddress())) {
        Process process = processes.start(0);
        assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).isEqualTo(1);
        assertThat(Files.readString(processes.log(0)).lines().filter(line -> line.contains("\"level\":\"fatal\"")))
            .singleElement()
            .asString()
            .contains("listen tcp 127.0.0.1:" + taken.getLocalPort() + ": bind: address already in use");
      }
    }
  }
}
