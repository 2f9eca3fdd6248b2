package io.kvorum.graal;

import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.ProtocolMessageEnum;
import io.kvorum.graal.recorder.AccessNames;
import io.netty.channel.ChannelHandler;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.ConstantPool;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The reflective accesses that the native executable needs, each with the code that needs it. */
final class RequiredMetadata {
  /** Netty's jar has the metadata for the JNI lookups of its native library. */
  private static final String EPOLL = "library netty_transport_native_epoll";

  /** That jar's metadata lists the library of each architecture too. */
  private static final String EPOLL_FILE =
      "resource META-INF/native/libnetty_transport_native_epoll";

  /** The functions of zstd-jni that Kvorum calls look nothing up through JNI. */
  private static final String ZSTD = "library zstd-jni-";

  private static final Pattern ZSTD_FILE = Pattern.compile("(resource .*/libzstd-jni-).*\\.so");

  private static final Pattern CHANNEL = Pattern.compile("io/netty/channel/.*Channel");

  private static final List<String> PACKAGES =
      List.of("io/kvorum", "io/grpc/netty", "io/grpc/health/v1", "io/grpc/reflection/v1");

  private RequiredMetadata() {}

  /** Reads the accesses that the recorder has written into a directory. */
  static SortedMap<String, String> recorded(Path directory) throws IOException {
    SortedMap<String, String> needs = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        for (String line : Files.readAllLines(file)) {
          needs.put(line.split("\t")[0], line.split("\t")[1]);
        }
      }
    }
    return needs;
  }

  /**
   * Derives accesses from the classes of Kvorum and of gRPC's transport, whether or not a test
   * reaches them.
   */
  static SortedMap<String, String> declared() throws IOException, ClassNotFoundException {
    SortedMap<String, String> needs = new TreeMap<>();
    for (String name : classNames()) {
      Class<?> type = load(name);
      if (!type.isInterface()
          && (MessageOrBuilder.class.isAssignableFrom(type)
              || ProtocolMessageEnum.class.isAssignableFrom(type))) {
        needs.put(AccessNames.type(type), "protobuf");
        needs.put("public " + name, "protobuf");
      }
      if (ChannelHandler.class.isAssignableFrom(type)) {
        needs.put(AccessNames.type(type), "Netty");
      }
      for (Constructor<?> channel : channelsNamedIn(name)) {
        needs.put(AccessNames.type(channel.getDeclaringClass()), name);
        needs.put(AccessNames.member(channel), name);
      }
      List<String> options =
          Stream.concat(
                  Arrays.stream(type.getDeclaredFields()), Arrays.stream(type.getDeclaredMethods()))
              .filter(member -> isForPicocli(member))
              .map(member -> AccessNames.member(member))
              .toList();
      if (!options.isEmpty()
          || isForPicocli(type)
          || Arrays.stream(type.getInterfaces()).anyMatch(RequiredMetadata::isOfPicocli)) {
        needs.put(AccessNames.type(type), "picocli");
        options.forEach(option -> needs.put(option, "picocli"));
        Arrays.stream(type.getDeclaredConstructors())
            .filter(constructor -> constructor.getParameterCount() == 0)
            .forEach(constructor -> needs.put(AccessNames.member(constructor), "picocli"));
      }
    }
    return needs;
  }

  /** Netty creates a channel through the constructor of the class that a bootstrap is given. */
  private static List<Constructor<?>> channelsNamedIn(String className)
      throws IOException, ClassNotFoundException {
    List<Constructor<?>> constructors = new ArrayList<>();
    for (PoolEntry entry : constantPool(className)) {
      if (entry instanceof ClassEntry named && CHANNEL.matcher(named.name()).matches()) {
        Class<?> channel = load(named.asInternalName().replace('/', '.'));
        Arrays.stream(channel.getConstructors())
            .filter(constructor -> constructor.getParameterCount() == 0)
            .forEach(constructors::add);
      }
    }
    return constructors;
  }

  static ConstantPool constantPool(String className) throws IOException {
    String file = className.replace('.', '/') + ".class";
    try (InputStream in = RequiredMetadata.class.getClassLoader().getResourceAsStream(file)) {
      return ClassFile.of().parse(in.readAllBytes()).constantPool();
    }
  }

  private static Class<?> load(String className) throws ClassNotFoundException {
    return Class.forName(className, false, RequiredMetadata.class.getClassLoader());
  }

  static SortedMap<String, String> unmet(Map<String, String> needs, Set<String> allowed) {
    SortedMap<String, String> unmet = new TreeMap<>(needs);
    unmet.keySet().removeIf(need -> isMet(need, allowed));
    return unmet;
  }

  private static boolean isMet(String need, Set<String> allowed) {
    return allowed.contains(need)
        || need.equals(EPOLL)
        || need.startsWith(EPOLL_FILE)
        || need.startsWith(ZSTD)
        || allowed.contains(ZSTD_FILE.matcher(need).replaceFirst("$1*.so"))
        || (need.startsWith("method ") && allowed.contains("public " + need.split(" ")[1]));
  }

  private static boolean isForPicocli(AnnotatedElement element) {
    return Arrays.stream(element.getAnnotations()).anyMatch(a -> isOfPicocli(a.annotationType()));
  }

  private static boolean isOfPicocli(Class<?> type) {
    return type.getPackageName().equals("picocli");
  }

  /** Returns the classes of Kvorum, of gRPC's transport and of its standard services. */
  static List<String> classNames() throws IOException {
    List<String> names = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (entry.endsWith(".jar")) {
        try (FileSystem jar = FileSystems.newFileSystem(Path.of(entry))) {
          names.addAll(classNames(jar.getPath("/")));
        }
      } else {
        names.addAll(classNames(Path.of(entry)));
      }
    }
    return names;
  }

  private static List<String> classNames(Path root) throws IOException {
    List<String> names = new ArrayList<>();
    for (String folder : PACKAGES) {
      if (!Files.exists(root.resolve(folder))) {
        continue;
      }
      try (Stream<Path> files = Files.walk(root.resolve(folder))) {
        files
            .map(file -> root.relativize(file).toString().replace('/', '.'))
            .filter(name -> name.endsWith(".class") && !name.startsWith("io.kvorum.graal."))
            .forEach(name -> names.add(name.substring(0, name.length() - ".class".length())));
      }
    }
    return names;
  }
}
