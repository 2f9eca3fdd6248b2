package io.kvorum.server.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who may know whom inside a module, and what modules get from others without being meant to use it. Between modules the build sees to it. */
@Tag("exhaustive")
class ArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar"))
          .importPackages("io.kvorum");

  @Test
  void the_core_of_consensus_does_no_input_or_output_and_has_no_threads() {
    noClasses()
        .that().resideInAPackage("io.kvorum.raft.core..")
        .should().dependOnClassesThat().resideInAnyPackage("java.io..", "java.nio.file..", "java.nio.channels..", "java.net..", "java.util.concurrent..", "java.time..", "io.kvorum.raft.log..")
        .check(CLASSES);
  }

  /** An executor silently ends a periodic task at its first exception. The two exceptions tick for one DNS query and for one stream. */
  @Test
  void periodic_work_is_a_supervised_duty() {
    assertThat(callers(".*[.](scheduleAtFixedRate|scheduleWithFixedDelay)|Timer[.].*")).containsExactlyInAnyOrder("Exchange", "InboundStreams");
  }

  /** A task that schedules itself again, or a loop that sleeps, is periodic work too. */
  @Test
  void only_the_listed_classes_wait_for_a_time() throws IOException {
    assertThat(callers(".*(Executor|ExecutorService|EventLoop|Group|Context)[.]schedule|(Thread|TimeUnit)[.]sleep|LockSupport[.]parkNanos|.*[.]delayedExecutor"))
        .as("give periodic work to Duties, and list any other wait in timers.txt")
        .containsExactlyInAnyOrderElementsOf(Files.readAllLines(Path.of("src/test/resources/timers.txt")).stream().filter(line -> !line.startsWith("#")).toList());
  }

  /** Returns the source files of the member and the agent that use such a method. */
  private static List<String> callers(String method) {
    Pattern wanted = Pattern.compile(method);
    return CLASSES.stream()
        .filter(type -> type.getSource().orElseThrow().getUri().toString().matches(".*(store/|kvorum-)(runtime|net|config|core|member|agent|observability|migration)(/target/|-[0-9]).*"))
        .flatMap(type -> type.getAccessesFromSelf().stream())
        .filter(access -> wanted.matcher(access.getTargetOwner().getSimpleName() + "." + access.getName()).matches())
        .map(access -> access.getSourceCodeLocation().getSourceFileName().replace(".java", ""))
        .distinct()
        .toList();
  }

  @Test
  void chronicle_is_known_to_the_segments_alone() {
    noClasses()
        .that().resideOutsideOfPackage("io.kvorum.mvcc.segment..")
        .should().dependOnClassesThat().resideInAPackage("net.openhft..")
        .check(CLASSES);
  }

  @Test
  void applying_the_log_knows_no_network() {
    noClasses()
        .that().resideInAPackage("io.kvorum.server.apply..")
        .should().dependOnClassesThat().resideInAnyPackage("io.netty..", "io.grpc.netty..", "io.grpc.stub..", "io.kvorum.server.peer..", "io.kvorum.server.front..")
        .check(CLASSES);
  }

  /** A second parser has other limits, and one day fails on an entry that the first one reads. */
  @Test
  void log_entries_have_one_parser() {
    assertThat(
            CLASSES.stream()
                .filter(type -> !type.getPackageName().startsWith("io.kvorum.protocol"))
                .flatMap(type -> type.getAccessesFromSelf().stream())
                .filter(access -> (access.getTargetOwner().getName() + "." + access.getName()).matches(".*[.]LogRequest([$]Builder)?[.](parse.*|mergeFrom)"))
                .map(access -> access.getOriginOwner().getSimpleName()))
        .containsOnly("LogRequests");
  }

  @Test
  void packages_know_each_other_in_one_direction() {
    slices().matching("io.kvorum.(**)").should().beFreeOfCycles().check(CLASSES);
    // A package counts together with those below it, too.
    slices().matching("io.kvorum.server.(*)..").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void the_file_format_of_etcd_does_no_input_or_output() {
    noClasses()
        .that().resideInAPackage("io.kvorum.bbolt..")
        .should().dependOnClassesThat().resideInAnyPackage("java.nio.file..", "java.nio.channels..", "java.net..", "java.util.concurrent..")
        .check(CLASSES);
  }

  @Test
  void configuration_and_ports_know_no_protocol() {
    noClasses()
        .that().resideInAPackage("io.kvorum.server.config..")
        .should().dependOnClassesThat().resideInAnyPackage("io.grpc..", "io.netty..")
        .check(CLASSES);
    noClasses().that().resideInAPackage("io.kvorum.server.front..").should().dependOnClassesThat().resideInAPackage("io.kvorum.protocol..").check(CLASSES);
  }

  @Test
  void repositories_of_backups_know_no_members_and_only_one_door_leads_to_object_storage() {
    noClasses()
        .that().resideInAPackage("io.kvorum.server.backup.repository..")
        .should().dependOnClassesThat().resideInAnyPackage(
            "io.grpc..", "io.netty..", "com.google.protobuf..", "io.kvorum.protocol..", "io.kvorum.mvcc.store..", "io.kvorum.mvcc.segment..")
        .check(CLASSES);
    noClasses()
        .that().haveNameNotMatching("io\\.kvorum\\.server\\.backup\\.repository\\.cloud\\.(S3|Destination).*")
        .should().dependOnClassesThat().resideInAPackage("software.amazon..")
        .check(CLASSES);
  }
}
