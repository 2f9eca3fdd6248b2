package io.kvorum.graal.analysis;

import java.io.IOException;
import java.nio.file.Path;

/** The program behind store/native/analyze: {@code SOURCES WORK MODULE_PATH [--planted]}. */
@SuppressWarnings("SystemOut")
final class Analysis {
  private Analysis() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    Path sources = Path.of(args[0]).toRealPath();
    Path work = Path.of(args[1]).toRealPath();
    ImageBuilder builder = new ImageBuilder(args[2], work);
    System.out.println("analyze: This takes a few minutes. The builder's log is in " + work);
    try {
      if (args.length > 3) {
        Path copy = work.resolve("native-sources");
        PlantedFault.plant(sources, copy);
        analyze(builder, copy).requireRejected(PlantedFault.REASON);
        System.out.println("analyze: GraalVM reported the planted fault: " + PlantedFault.REASON);
      } else {
        int methods = analyze(builder, sources).requireAccepted();
        System.out.println("analyze: GraalVM found no fault in " + methods + " reachable methods.");
      }
    } catch (AnalysisException failure) {
      System.err.println("analyze: " + failure.getMessage());
      System.exit(1);
    }
  }

  private static BuilderResult analyze(ImageBuilder builder, Path sources)
      throws IOException, InterruptedException, AnalysisException {
    BuilderResult result = builder.analyze(new BuildArguments(sources));
    System.out.print(result.output());
    return result;
  }
}
