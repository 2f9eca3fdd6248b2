package io.kvorum.graal.analysis;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Generates stubs for GraalVM's C libraries, which are not published as artifacts. */
final class Stubs {
  private Stubs() {}

  /** Writes a replacement for the class that loads a library to report the builder's peak RSS. */
  static void writeReporter(Path directory) throws IOException {
    String name = "com/oracle/svm/hosted/ProgressReporterCHelper";
    Path file = directory.resolve(name + ".class");
    Files.createDirectories(file.getParent());
    ClassFile.of()
        .buildTo(
            file,
            ClassDesc.ofInternalName(name),
            type ->
                type.withMethodBody(
                    "getPeakRSS",
                    MethodTypeDesc.ofDescriptor("()J"),
                    ClassFile.ACC_STATIC,
                    code -> code.loadConstant(-1L).lreturn()));
  }

  /**
   * Derives C headers from their Java bindings. The builder asks gcc for each field's offset. The
   * answers do not matter, because nothing is linked.
   */
  static void writeHeaders(Path svmJar, Path directory) throws IOException {
    Files.createDirectories(directory);
    try (FileSystem jar = FileSystems.newFileSystem(svmJar)) {
      for (String cpu : List.of("AMD64", "AArch64", "RISCV64")) {
        String name = cpu.toLowerCase(Locale.ROOT);
        Files.writeString(
            directory.resolve(name + "cpufeatures.h"),
            methods(jar, name + "/" + cpu + "LibCHelper$CPUFeatures")
                .collect(joining(", ", "typedef struct { char ", "; } CPUFeatures;\n")));
      }
      String constants =
          methods(jar, "c/locale/LocaleCHelper")
              .filter(name -> name.startsWith("SVM_"))
              .collect(joining(", ", "enum { ", " };\n"));
      String struct =
          methods(jar, "c/locale/LocaleCHelper$LocaleProps")
              .map(name -> "*" + name.replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT))
              .collect(joining(", ", "typedef struct { char ", "; } svm_locale_props_t;\n"));
      Files.writeString(directory.resolve("svm_locale.h"), constants + struct);
    }
  }

  private static Stream<String> methods(FileSystem jar, String type) throws IOException {
    return ClassFile.of()
        .parse(jar.getPath("com/oracle/svm/core", type + ".class"))
        .methods()
        .stream()
        .map(method -> method.methodName().stringValue());
  }
}
