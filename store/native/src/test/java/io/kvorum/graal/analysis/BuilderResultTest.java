package io.kvorum.graal.analysis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class BuilderResultTest {
  private static final String COUNT =
      "   27,000 types,  40,000 fields, and 141,804 methods found reachable\n";
  private static final String END = "Finished generating 'kvorum-runner' in 3m 2s.\n";

  @Test
  void anExecutableThatHasGrownTooMuchIsRejected() {
    assertThatThrownBy(new BuilderResult(0, COUNT.replace("141", "225") + END)::requireAccepted)
        .hasMessageContaining("more than 190000");
  }

  @Test
  void aSubstitutionThatIsLeftOutFailsTheAnalysis() {
    String output =
        "Warning: the executable will be slower, because MemoryCopies does not fit\n"
            + " 140,000 methods found reachable\nFinished generating kvorum";
    assertThatThrownBy(new BuilderResult(0, output)::requireAccepted)
        .hasMessageContaining("MemoryCopies");
  }

  @Test
  void aCompleteAnalysisPasses() throws AnalysisException {
    assertThat(new BuilderResult(0, COUNT + END).requireAccepted()).isEqualTo(141_804);
  }

  @Test
  void anEarlyExitWithStatusZeroFails() {
    for (String output : List.of("", COUNT, END)) {
      assertThatThrownBy(new BuilderResult(0, output)::requireAccepted)
          .hasMessageContaining("before it finished");
    }
  }

  @Test
  void anAnalysisOfASmallProgramFails() {
    assertThatThrownBy(new BuilderResult(0, COUNT.replace("141", "14") + END)::requireAccepted)
        .hasMessageContaining("only 14804 methods");
  }

  @Test
  void anExceptionThatQuarkusOnlyPrintsFailsUnlessAClassIsMissing() throws AnalysisException {
    String rest = "\n\tat a.B.c()\n\tat io.quarkus.runner.Feature.beforeAnalysis()\n" + COUNT + END;
    new BuilderResult(0, "[1/8]\njava.lang.ClassNotFoundException: SSL" + rest).requireAccepted();
    assertThatThrownBy(
            new BuilderResult(0, "java.lang.NullPointerException" + rest)::requireAccepted)
        .hasMessageEndingWith("NullPointerException");
  }

  @Test
  void aFailureEndsWithTheFirstError() {
    assertThatThrownBy(new BuilderResult(1, COUNT + "Error: a\nError: b\n" + END)::requireAccepted)
        .hasMessageEndingWith("Error: a");
  }

  @Test
  void aPlantedFaultMustBeRejectedForItsOwnReason() throws AnalysisException {
    new BuilderResult(1, "Error: fault").requireRejected("fault");
    assertThatThrownBy(() -> new BuilderResult(1, "Error: no gcc").requireRejected("fault"))
        .hasMessageContainingAll("did not report", "no gcc");
    assertThatThrownBy(
            () -> new BuilderResult(0, "Warning: fault\n" + COUNT + END).requireRejected("fault"))
        .hasMessageContaining("accepted");
  }
}
