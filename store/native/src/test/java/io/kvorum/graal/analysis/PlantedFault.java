package io.kvorum.graal.analysis;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.MethodModel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Imitates an update of Chronicle that removes a private method which Kvorum substitutes. The Java
 * compiler cannot see that, and GraalVM reports it while it sets up the analysis.
 */
final class PlantedFault {
  private static final String JAR = "net.openhft.chronicle-core-";
  private static final String CLASS = "net/openhft/chronicle/core/Jvm$MaxMemoryHolder.class";
  private static final String METHOD = "maxDirectMemory0";
  static final String REASON =
      "Could not find target method: static long"
          + " io.kvorum.graal.ChronicleSubstitutions$DirectMemory."
          + METHOD;

  private PlantedFault() {}

  /** Copies Quarkus' directory native-sources, and plants the fault in the copy. */
  static void plant(Path sources, Path copy) throws IOException {
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path file : files.toList()) {
        Path copied = Files.copy(file, copy.resolve(sources.relativize(file)));
        if (copied.getFileName().toString().startsWith(JAR)) {
          removeMethod(copied);
        }
      }
    }
  }

  private static void removeMethod(Path library) throws IOException {
    ClassTransform removal =
        ClassTransform.dropping(element ->
            element instanceof MethodModel method && method.methodName().equalsString(METHOD));
    try (FileSystem jar = FileSystems.newFileSystem(library)) {
      Path file = jar.getPath(CLASS);
      Files.write(file, ClassFile.of().transformClass(ClassFile.of().parse(file), removal));
    }
  }
}
