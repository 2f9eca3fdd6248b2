package io.kvorum.graal.analysis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Runs GraalVM's builder on a plain JDK, up to the end of the static analysis. */
final class ImageBuilder {
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final String BUILDER = "org.graalvm.nativeimage.builder";
  private static final String COMPILER = "jdk.graal.compiler";

  /** The modules of the JDK whose internal packages the builder uses. */
  private static final List<String> JDK_MODULES =
      List.of("java.base", "java.management", "jdk.internal.vm.ci", "jdk.jfr", "jdk.management");

  private final ModuleFinder modules;
  private final Path work;

  ImageBuilder(String modulePath, Path work) {
    this.modules =
        ModuleFinder.of(Stream.of(modulePath.split(":")).map(Path::of).toArray(Path[]::new));
    this.work = work;
  }

  BuilderResult analyze(BuildArguments arguments)
      throws IOException, InterruptedException, AnalysisException {
    Stubs.writeReporter(work.resolve("patch"));
    Stubs.writeHeaders(jar(BUILDER), work.resolve("include"));
    Path log = work.resolve("builder.log");
    Files.write(
        work.resolve("java.args"), command(arguments).stream().map(ImageBuilder::quote).toList());
    ProcessBuilder java =
        new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "@java.args")
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    // Class initializers run in the builder, and native-image hides the environment from them too.
    java.environment().keySet().retainAll(Set.of("PATH", "HOME", "LC_ALL"));
    Process process = java.start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    if (!process.waitFor(TIMEOUT)) {
      throw new AnalysisException(
          "The builder did not finish within %d minutes. See %s."
              .formatted(TIMEOUT.toMinutes(), log));
    }
    return new BuilderResult(process.exitValue(), new String(Files.readAllBytes(log), UTF_8));
  }

  private List<String> command(BuildArguments arguments) {
    String version = jar(BUILDER).getParent().getFileName().toString();
    List<String> command = new ArrayList<>(moduleOptions());
    command.addAll(
        List.of(
            "-XX:+UnlockExperimentalVMOptions",
            "-XX:+EnableJVMCI",
            "-XX:+UseParallelGC",
            "-XX:+ExitOnOutOfMemoryError",
            "-Xss10m",
            "-Xshare:off",
            "-Djava.io.tmpdir=" + work,
            "-Djava.system.class.loader=com.oracle.svm.hosted.NativeImageSystemClassLoader",
            "-Dcom.oracle.graalvm.isaot=true",
            "-Dorg.graalvm.nativeimage.imagecode=buildtime",
            // Quarkus adapts to the version. Mandrel is also this builder on a plain JDK.
            "-Dorg.graalvm.version=" + version,
            "-Dorg.graalvm.vendorversion=Mandrel-" + version,
            // A lambda must not initialize its interface, and a method handle must keep no profile.
            "-Djdk.internal.lambda.disableEagerInitialization=true",
            "-Djava.lang.invoke.MethodHandle.DONT_INLINE_THRESHOLD=-1",
            "-Djava.lang.invoke.MethodHandle.PROFILE_GWT=false"));
    command.addAll(arguments.jvm());
    command.addAll(List.of("-Xms5g", "-Xmx5g"));
    command.add("--module=" + BUILDER + "/com.oracle.svm.hosted.NativeImageGeneratorRunner");
    command.addAll(arguments.builder());
    command.addAll(List.of("-H:Path=" + work, "-H:CLibraryPath=.", "-H:+ReturnAfterAnalysis"));
    command.add("-H:ImageBuildID=" + new UUID(0, 1));
    return command;
  }

  private List<String> moduleOptions() {
    List<String> names =
        modules.findAll().stream().map(module -> module.descriptor().name()).sorted().toList();
    List<String> options = new ArrayList<>();
    // A plain JDK has an empty module in the compiler's place.
    options.add("--upgrade-module-path=" + jar(COMPILER));
    options.add(
        names.stream()
            .filter(name -> !name.equals(COMPILER))
            .map(name -> jar(name).toString())
            .collect(joining(":", "--module-path=", "")));
    options.add("--patch-module=" + BUILDER + "=patch");
    options.add("--add-modules=ALL-DEFAULT");
    options.add("--enable-native-access=ALL-UNNAMED," + BUILDER);
    for (String module : JDK_MODULES) {
      for (String name :
          ModuleFinder.ofSystem().find(module).orElseThrow().descriptor().packages()) {
        options.add("--add-exports=" + module + "/" + name + "=" + String.join(",", names));
      }
    }
    return options;
  }

  private Path jar(String module) {
    return Path.of(modules.find(module).orElseThrow().location().orElseThrow());
  }

  private static String quote(String argument) {
    return '"' + argument.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
