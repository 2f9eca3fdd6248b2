package io.kvorum.graal.recorder;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.util.Map.entry;

import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.TypeKind;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.AccessFlag;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.regex.Pattern;

/**
 * Instruments the JDK's reflective methods to report their arguments to the {@link Recorder}. It is
 * started with {@code -agentlib:instrument=JAR=DIRECTORY}, which unlike {@code -javaagent} keeps
 * the AOT cache usable.
 */
public final class Agent implements ClassFileTransformer {
  private static final String RECORDER = "io.kvorum.graal.recorder.Recorder";

  /** The names of the watched methods, by class. */
  private static final Map<String, String> WATCHED =
      Map.ofEntries(
          entry(
              "java.lang.Class",
              "forName|get(Declared)?(Field|Method|Constructor)s?|getRecordComponents|newInstance"),
          entry("java.lang.ClassLoader", "getResources?"),
          entry("java.lang.System", "load(Library)?"),
          entry("java.lang.reflect.Method", "invoke"),
          entry("java.lang.reflect.Constructor", "newInstance"),
          entry(
              "java.lang.reflect.Field",
              "[gs]et(Boolean|Byte|Char|Short|Int|Long|Float|Double)?|setAccessible"),
          entry("java.lang.reflect.Proxy", "newProxyInstance"),
          entry("java.lang.reflect.Array", "newInstance"),
          entry("java.lang.invoke.MethodHandles$Lookup", "find.*|unreflect.*"),
          entry("java.util.ServiceLoader", "load"),
          entry("sun.misc.Unsafe", "(object|static)FieldOffset|allocateInstance"),
          entry("jdk.internal.foreign.abi.AbstractLinker", "downcallHandle|upcallStub"));

  private Agent() {}

  public static void premain(String directory, Instrumentation jvm) throws Exception {
    Path jar = Path.of(Agent.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    // Load it now. Later, the boot class loader would load it separately from this class.
    Class.forName(Prefix.class.getName());
    jvm.appendToBootstrapClassLoaderSearch(new JarFile(jar.toFile()));
    Class<?> recorder = Class.forName(RECORDER, true, null);
    List<Class<?>> watched = new ArrayList<>();
    for (String name : WATCHED.keySet()) {
      watched.add(Class.forName(name));
    }
    // The JVM uses these after each transformation. Loading them while a transformer is set can end
    // in a ClassCircularityError, so they are loaded first.
    Class.forName("java.lang.Module$ReflectionData");
    var _ = Class.forName("java.lang.WeakPairMap").getNestMembers();
    Agent agent = new Agent();
    jvm.addTransformer(agent, true);
    jvm.retransformClasses(watched.toArray(new Class<?>[0]));
    jvm.removeTransformer(agent);
    recorder.getMethod("start", String.class).invoke(null, directory);
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> type, ProtectionDomain domain, byte[] bytes) {
    if (type == null) {
      return null;
    }
    Pattern names = Pattern.compile(WATCHED.get(type.getName()));
    ClassFile file = ClassFile.of();
    return file.transformClass(
        file.parse(bytes),
        (out, element) -> {
          if (element instanceof MethodModel method
              && method.flags().has(AccessFlag.PUBLIC)
              && names.matcher(method.methodName().stringValue()).matches()) {
            out.transformMethod(
                method, MethodTransform.transformingCode(new Prefix(type.getSimpleName(), method)));
          } else {
            out.with(element);
          }
        });
  }

  /** Calls the recorder with the receiver, or null, and the first three objects of the call. */
  private record Prefix(String owner, MethodModel method) implements CodeTransform {
    @Override
    public void atStart(CodeBuilder code) {
      code.ldc(owner).ldc(method.methodName().stringValue());
      if (method.flags().has(AccessFlag.STATIC)) {
        code.aconst_null();
      } else {
        code.aload(0);
      }
      List<ClassDesc> parameters = method.methodTypeSymbol().parameterList();
      for (int i = 0; i < 3; i++) {
        if (i < parameters.size() && TypeKind.from(parameters.get(i)) == TypeKind.REFERENCE) {
          code.aload(code.parameterSlot(i));
        } else {
          code.aconst_null();
        }
      }
      code.invokestatic(
          ClassDesc.of(RECORDER),
          "called",
          MethodTypeDesc.of(
              CD_void, CD_String, CD_String, CD_Object, CD_Object, CD_Object, CD_Object));
    }

    @Override
    public void accept(CodeBuilder code, CodeElement element) {
      code.with(element);
    }
  }
}
