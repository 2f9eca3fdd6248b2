package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs a test method in a new JVM with a small heap. The method may take one {@code @TempDir Path}.
 * Lifecycle methods and injected fields have no effect in that JVM.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@ExtendWith(SmallHeap.Fork.class)
public @interface SmallHeap {
  /** The size of the heap. */
  int mebibytes() default 64;

  /** Starts the JVM, and is also its main class. */
  final class Fork implements InvocationInterceptor {
    @Override
    public void interceptTestMethod(
        Invocation<Void> invocation,
        ReflectiveInvocationContext<Method> call,
        ExtensionContext context)
        throws Throwable {
      if (JazzerRun.isRequested()) {
        // Jazzer needs memory of its own, and Fuzz still limits what each input allocates.
        invocation.proceed();
        return;
      }
      invocation.skip();
      Method method = call.getExecutable();
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      command.add("-Xmx" + method.getAnnotation(SmallHeap.class).mebibytes() + "m");
      command.addAll(
          List.of("-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError", "-XX:TieredStopAtLevel=1"));
      System.getProperties().stringPropertyNames().stream()
          .filter(name -> name.startsWith("kvorum."))
          .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
      command.addAll(List.of("-cp", System.getProperty("java.class.path"), Fork.class.getName()));
      command.addAll(List.of(call.getTargetClass().getName(), method.getName()));
      call.getArguments().forEach(argument -> command.add(argument.toString()));
      Path log = Files.createTempFile("small-heap", ".log");
      Process process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      try {
        // JUnit's timeout interrupts this wait.
        int code = process.waitFor();
        assertThat(code)
            .as("%s", new String(Files.readAllBytes(log), StandardCharsets.UTF_8))
            .isZero();
      } finally {
        process.destroyForcibly();
        Files.delete(log);
      }
    }

    /** Takes the class, the method, and optionally a directory. */
    public static void main(String[] args) throws ReflectiveOperationException {
      Class<?> type = Class.forName(args[0]);
      Constructor<?> constructor = type.getDeclaredConstructor();
      constructor.setAccessible(true);
      boolean withPath = args.length > 2;
      Method method =
          withPath ? type.getDeclaredMethod(args[1], Path.class) : type.getDeclaredMethod(args[1]);
      method.setAccessible(true);
      method.invoke(
          constructor.newInstance(), withPath ? new Object[] {Path.of(args[2])} : new Object[0]);
    }
  }
}
