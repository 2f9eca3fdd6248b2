package io.kvorum.graal.recorder;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes each new access immediately, because processes may be killed. A line has the {@link
 * AccessNames name} of the access, a tab, and the calling class. The state is static because the
 * JDK's own methods call this class.
 */
public final class Recorder {
  /**
   * These classes only pass on their caller's request, so the access is attributed to that caller.
   */
  private static final List<String> GO_BETWEENS =
      List.of(
          "io.kvorum.graal.recorder.Recorder",
          "java.lang.Class",
          "java.lang.System",
          "java.lang.reflect.",
          "java.lang.invoke.MethodHandles$Lookup",
          "java.util.ServiceLoader",
          "sun.misc.Unsafe",
          "java.util.concurrent.atomic.",
          "jdk.internal.foreign.abi.AbstractLinker");

  /**
   * These callers need no entries: Quarkus registers what it and its libraries need, and the
   * compiler is substituted. So is the list of Corretto's algorithms, which has its own metadata.
   */
  private static final List<String> PROVIDED_FOR =
      List.of(
          "io.quarkus.",
          "io.smallrye.",
          "org.jboss.",
          "org.slf4j.",
          "jakarta.",
          "com.amazon.corretto.",
          "net.openhft.compiler.");

  /** Quarkus generates these classes, and the executable initializes them at build time. */
  private static final String BEAN_SUFFIX = "_Bean";

  /** This class looks up each method of a handler, but calls none of them. */
  private static final String READS_ANNOTATIONS = "io.netty.channel.ChannelHandlerMask";

  private static final Set<String> SEEN = ConcurrentHashMap.newKeySet();
  private static final Set<Object> ARRAYS = ConcurrentHashMap.newKeySet();
  private static final ThreadLocal<Boolean> BUSY = new ThreadLocal<>();
  private static volatile FileOutputStream out;

  private Recorder() {}

  public static void start(String directory) throws IOException {
    File file = new File(directory, ProcessHandle.current().pid() + ".tsv");
    out = new FileOutputStream(file, true);
  }

  /** Called first by each method that the {@link Agent} watches. */
  public static void called(
      String owner, String method, Object self, Object a, Object b, Object c) {
    if (out == null || BUSY.get() != null) {
      return;
    }
    // Every array copy comes here. An array type needs to be recorded only once.
    if (owner.equals("Array") && !ARRAYS.add(a)) {
      return;
    }
    BUSY.set(true);
    try {
      Class<?> caller = caller();
      // native-image handles the JDK's own reflection.
      if (!caller.getModule().isNamed()
          && !Proxy.isProxyClass(caller)
          && !caller.getName().endsWith(BEAN_SUFFIX)
          && !isIn(PROVIDED_FOR, caller)) {
        if (self instanceof Class<?> asked && method.startsWith("get")) {
          write(AccessNames.type(asked), caller);
        }
        if (!caller.getName().startsWith(READS_ANNOTATIONS)) {
          write(AccessNames.of(owner, method, self, a, b, c), caller);
        }
      }
    } catch (ReflectiveOperationException | NoClassDefFoundError absent) {
      // A lookup that fails on the JVM needs no metadata.
    } finally {
      BUSY.remove();
    }
  }

  private static void write(String access, Class<?> caller) {
    try {
      if (!access.isEmpty() && SEEN.add(access)) {
        out.write((access + '\t' + caller.getName() + '\n').getBytes(UTF_8));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Class<?> caller() {
    return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
        .walk(frames ->
            frames
                .<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                .filter(type -> !isIn(GO_BETWEENS, type))
                .findFirst()
                .orElse(Object.class));
  }

  private static boolean isIn(List<String> prefixes, Class<?> type) {
    return prefixes.stream().anyMatch(type.getName()::startsWith);
  }
}
