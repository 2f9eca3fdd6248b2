package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.x509.LenientTls;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.StringEntry;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * The build initializes most classes of the JDK, so a property that the program sets at run time
 * comes too late for them. It must be in {@code JavaArgs} too.
 */
class BuildTimePropertiesTest {
  private static final String JDK_PROPERTY =
      "(jdk|sun|javax?|jsse|https?|com\\.sun|networkaddress)\\.[\\w.]+";

  /** The JDK reads these at each use, or in a class that is initialized at run time. */
  private static final Set<String> READ_AT_RUN_TIME =
      Set.of(
          "java.library.path",
          "javax.net.ssl.trustStore",
          "jdk.virtualThreadScheduler.parallelism",
          "networkaddress.cache.ttl",
          "networkaddress.cache.negative.ttl");

  private final Map<String, String> ofBuild = new HashMap<>();

  BuildTimePropertiesTest() throws IOException {
    Properties file = new Properties();
    try (InputStream in =
        Files.newInputStream(MetadataTool.FILE.resolveSibling("native-image.properties"))) {
      file.load(in);
    }
    for (String argument : file.getProperty("JavaArgs").split("\\s+")) {
      if (argument.startsWith("-D")) {
        String[] pair = argument.substring(2).split("=", 2);
        ofBuild.put(pair[0], pair[1]);
      }
    }
  }

  /** Returns the JDK properties that a class names, if it can set properties. */
  private static Set<String> setBy(String className) throws IOException {
    Set<String> named = new TreeSet<>();
    boolean sets = false;
    try (InputStream in =
        BuildTimePropertiesTest.class.getResourceAsStream(
            "/" + className.replace('.', '/') + ".class")) {
      for (PoolEntry entry : ClassFile.of().parse(in.readAllBytes()).constantPool()) {
        if (entry instanceof StringEntry text && text.stringValue().matches(JDK_PROPERTY)) {
          named.add(text.stringValue());
        } else if (entry instanceof MemberRefEntry member) {
          sets |=
              (member.owner().asInternalName() + "." + member.name())
                  .matches("java/(lang/System|security/Security)\\.(setProperty|getProperties)");
        }
      }
    }
    return sets ? named : Set.of();
  }

  @Test
  void theBuildSetsEveryJdkPropertyThatTheProgramSets() throws IOException {
    Set<String> missing = new TreeSet<>();
    for (String name : RequiredMetadata.classNames()) {
      missing.addAll(setBy(name));
    }
    missing.removeAll(ofBuild.keySet());

    assertThat(missing).containsExactlyInAnyOrderElementsOf(READ_AT_RUN_TIME);
  }

  @Test
  void theBuildHasTheProgramsLimitsOfAHandshake() throws IOException {
    LenientTls.install();

    assertThat(setBy(LenientTls.class.getName()))
        .isNotEmpty()
        .allSatisfy(name -> assertThat(ofBuild).containsEntry(name, System.getProperty(name)));
  }
}
