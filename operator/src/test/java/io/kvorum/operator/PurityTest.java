package io.kvorum.operator;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.kvorum.operator.cluster.plan.ActionParameters;
import io.kvorum.operator.crd.CurrentAction;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What decides does no I/O, reads no clock and draws no random numbers; so an observation reproduces every decision. */
@Tag("exhaustive")
class PurityTest {
  /** The model, and all of the module core but for making certificates and parsing IP addresses. */
  private static final DescribedPredicate<JavaClass> PURE =
      resideInAnyPackage(
              "io.kvorum.operator.crd..", "io.kvorum.operator.shared..", "io.kvorum.operator.cluster..", "io.kvorum.operator.backups..",
              "io.kvorum.operator.users..", "io.kvorum.operator.injection..")
          .and(resideOutsideOfPackages("..kubernetes..", "..engine..", "..certificates..", "..grpc..", "..runtime..", "..dns.."));
  private static final JavaClasses CLASSES =
      new ClassFileImporter().withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("-tests.jar")).importPackages("io.kvorum.operator");

  @Test
  void whatDecidesTouchesNothingOutside() {
    noClasses().that(PURE).should().dependOnClassesThat().resideInAnyPackage(
        "java.net..", "java.nio.channels..", "java.nio.file..", "io.grpc..", "io.javaoperatorsdk..", "io.kvorum.operator..runtime..",
        "io.kvorum.operator..grpc..", "io.kvorum.operator..kubernetes..", "io.kvorum.operator..engine..").check(CLASSES);
  }

  @Test
  void whatDecidesReadsNoClockAndDrawsNoNumbers() {
    noClasses().that(PURE)
        .should().callMethod(Instant.class, "now")
        .orShould().callMethod(LocalDateTime.class, "now")
        .orShould().callMethod(ZonedDateTime.class, "now")
        .orShould().callMethod(System.class, "currentTimeMillis")
        .orShould().callMethod(System.class, "nanoTime")
        .orShould().dependOnClassesThat().areAssignableTo(Clock.class)
        .orShould().dependOnClassesThat().areAssignableTo(Random.class)
        .orShould().dependOnClassesThat().areAssignableTo(Thread.class)
        .check(CLASSES);
  }

  @Test
  void packagesFormNoCircles() {
    assertThat(List.of("crd", "cluster.plan", "cluster.engine", "console", "cluster.kubernetes", "runtime.local", "plugin", "process"))
        .as("a package of each module is checked").allMatch(name -> CLASSES.containPackage("io.kvorum.operator." + name));
    slices().matching("io.kvorum.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void theKubernetesClientStaysOutOfPlanAndStatus() {
    noClasses().that(PURE)
        .should().dependOnClassesThat().haveFullyQualifiedName("io.fabric8.kubernetes.client.KubernetesClient").check(CLASSES);
  }

  @Test
  void fieldsWhoseMeaningDependsOnTheProcedureAreReadThroughParticulars() {
    noClasses().that().resideOutsideOfPackage("io.kvorum.operator.crd").and().doNotBelongToAnyOf(ActionParameters.class)
        .should().callMethod(CurrentAction.class, "target")
        .orShould().callMethod(CurrentAction.class, "term")
        .orShould().callMethod(CurrentAction.class, "revision")
        .check(CLASSES);
  }
}
