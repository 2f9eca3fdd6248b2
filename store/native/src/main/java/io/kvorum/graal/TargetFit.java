package io.kvorum.graal;

import com.oracle.svm.core.annotate.Alias;
import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Optional;

/**
 * The condition of a substitution that only gains speed. Such a substitution names private code of
 * GraalVM or the JDK, which another version may lack. This runs in the builder.
 */
final class TargetFit {
  private TargetFit() {}

  /** Whether the targets have all members that these classes name. If not, it prints why. */
  @SuppressWarnings("SystemOut")
  static boolean check(Class<?>... substitutions) {
    for (Class<?> substitution : substitutions) {
      Optional<String> misfit = misfit(substitution);
      if (misfit.isPresent()) {
        System.err.printf(
            "Warning: the executable will be slower, because %s does not fit this builder (%s). For"
                + " full speed, use GraalVM or Mandrel 25.0.%n",
            substitution.getNestHost().getSimpleName(), misfit.get());
        return false;
      }
    }
    return true;
  }

  static Optional<String> misfit(Class<?> substitution) {
    try {
      Class<?> target = original(substitution);
      for (Field field : substitution.getDeclaredFields()) {
        if (namesTarget(field)) {
          requireField(target, field);
        }
      }
      for (Method method : substitution.getDeclaredMethods()) {
        if (namesTarget(method)) {
          requireMethod(target, method);
        }
      }
      return Optional.empty();
    } catch (ReflectiveOperationException | LinkageError missing) {
      return Optional.of(missing.toString());
    }
  }

  private static void requireField(Class<?> target, Field own) throws ReflectiveOperationException {
    Field found = target.getDeclaredField(own.getName());
    if (found.getType() != original(own.getType()) || isStatic(found) != isStatic(own)) {
      throw new NoSuchFieldException("it has " + found);
    }
  }

  private static void requireMethod(Class<?> target, Method own)
      throws ReflectiveOperationException {
    Class<?>[] parameters = own.getParameterTypes();
    for (int i = 0; i < parameters.length; i++) {
      parameters[i] = original(parameters[i]);
    }
    Method found = target.getDeclaredMethod(own.getName(), parameters);
    if (found.getReturnType() != original(own.getReturnType())
        || isStatic(found) != isStatic(own)) {
      throw new NoSuchMethodException("it has " + found);
    }
  }

  private static Class<?> original(Class<?> type) throws ClassNotFoundException {
    TargetClass target = type.getAnnotation(TargetClass.class);
    if (target == null) {
      return type;
    }
    return target.className().isEmpty()
        ? target.value()
        : Class.forName(target.className(), false, type.getClassLoader());
  }

  private static boolean namesTarget(AnnotatedElement member) {
    return member.isAnnotationPresent(Alias.class) || member.isAnnotationPresent(Substitute.class);
  }

  private static boolean isStatic(Member member) {
    return Modifier.isStatic(member.getModifiers());
  }
}
