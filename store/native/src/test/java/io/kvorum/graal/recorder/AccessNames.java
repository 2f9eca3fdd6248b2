package io.kvorum.graal.recorder;

import static java.util.stream.Collectors.joining;

import java.lang.foreign.AddressLayout;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodType;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * Names what an executable needs for a reflective call, in words that spaces separate. The name is
 * empty when it needs nothing.
 *
 * <pre>
 * type TYPE
 * field TYPE NAME
 * method TYPE NAME PARAMETER...
 * allocated TYPE
 * proxy INTERFACE...
 * resource PATH
 * library NAME
 * downcall RESULT PARAMETER... OPTION=VALUE...
 * </pre>
 */
public final class AccessNames {
  private AccessNames() {}

  static String of(String owner, String method, Object self, Object a, Object b, Object c)
      throws ReflectiveOperationException {
    return switch (owner) {
      case "Class" -> ofClass(method, (Class<?>) self, a, b);
      case "ClassLoader" -> resource((String) a);
      case "ServiceLoader" ->
          resource("META-INF/services/" + ((Class<?>) (a instanceof Class ? a : b)).getName());
      case "Unsafe" ->
          a instanceof Class<?> type ? "allocated " + type.getName() : member((Field) a);
      // Netty unpacks its library under a name with the architecture and a random number.
      case "System" -> "library " + ((String) a).replaceAll(".*/lib|_(x86|aarch)_64.*|\\.so$", "");
      case "Proxy" -> "proxy" + names((Class<?>[]) b);
      case "Array" -> type(((Class<?>) a).arrayType());
      case "Lookup" -> ofLookup(a, b, c);
      case "AbstractLinker" ->
          (method.equals("upcallStub") ? "upcall " : "downcall ")
              + (a instanceof FunctionDescriptor first
                  ? foreign(first, b)
                  : foreign((FunctionDescriptor) b, c));
      default -> member((Member) self);
    };
  }

  public static String type(Class<?> type) {
    return isMadeByTheJdk(type) ? "" : "type " + type.getTypeName();
  }

  public static String member(Member member) {
    if (isMadeByTheJdk(member.getDeclaringClass())) {
      return "";
    }
    String type = member.getDeclaringClass().getTypeName();
    if (member instanceof Field) {
      return "field " + type + " " + member.getName();
    }
    String name = member instanceof Method ? member.getName() : "<init>";
    return "method " + type + " " + name + names(((Executable) member).getParameterTypes());
  }

  private static boolean isMadeByTheJdk(Class<?> type) {
    return type.isHidden() || type.isPrimitive() || Proxy.isProxyClass(type);
  }

  private static String ofClass(String method, Class<?> self, Object a, Object b)
      throws ReflectiveOperationException {
    return switch (method) {
      case "forName" -> named((String) (a instanceof Module ? b : a));
      case "getField" -> member(self.getField((String) a));
      case "getDeclaredField" -> member(self.getDeclaredField((String) a));
      case "getMethod" -> member(self.getMethod((String) a, (Class<?>[]) b));
      case "getDeclaredMethod" -> member(self.getDeclaredMethod((String) a, (Class<?>[]) b));
      case "getConstructor", "getDeclaredConstructor" ->
          member(self.getDeclaredConstructor((Class<?>[]) a));
      case "newInstance" -> member(self.getDeclaredConstructor());
      default -> type(self);
    };
  }

  private static String ofLookup(Object a, Object b, Object c) throws ReflectiveOperationException {
    if (!(a instanceof Class<?> type)) {
      return a instanceof Member member ? member(member) : named((String) a);
    }
    if (b instanceof MethodType constructor) {
      return member(type.getDeclaredConstructor(constructor.parameterArray()));
    }
    if (!(c instanceof MethodType method)) {
      return member(type.getDeclaredField((String) b));
    }
    try {
      return member(type.getDeclaredMethod((String) b, method.parameterArray()));
    } catch (NoSuchMethodException inherited) {
      return member(type.getMethod((String) b, method.parameterArray()));
    }
  }

  private static String resource(String path) {
    return ClassLoader.getSystemResource(path) == null ? "" : "resource " + path;
  }

  private static String named(String name) throws ClassNotFoundException {
    return type(Class.forName(name, false, ClassLoader.getSystemClassLoader()));
  }

  private static String names(Class<?>[] types) {
    return Arrays.stream(types).map(type -> " " + type.getTypeName()).collect(joining());
  }

  private static String foreign(FunctionDescriptor function, Object options) {
    Stream<String> given =
        options instanceof Linker.Option[] all
            ? Arrays.stream(all).map(AccessNames::option).sorted()
            : Stream.empty();
    return function.returnLayout().map(AccessNames::layout).orElse("void")
        + Stream.concat(function.argumentLayouts().stream().map(AccessNames::layout), given)
            .map(word -> " " + word)
            .collect(joining());
  }

  private static String layout(MemoryLayout layout) {
    if (layout instanceof AddressLayout) {
      return "void*";
    }
    return layout instanceof ValueLayout value ? "j" + value.carrier() : layout.toString();
  }

  /** Options have no accessors, but they are records. */
  private static String option(Linker.Option option) {
    return option
        .toString()
        .replaceAll("FirstVariadicArg\\D*(\\d+).*", "firstVariadicArg=$1")
        .replaceAll("CaptureCallState.*", "captureCallState=true");
  }
}
