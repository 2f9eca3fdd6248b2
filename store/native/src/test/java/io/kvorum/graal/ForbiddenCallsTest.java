package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** These methods of the JDK are harmless on the JVM, but not in the native executable. */
class ForbiddenCallsTest {
  private static final String FACTORIES =
      "java/util/random/(RandomGeneratorFactory\\..*|RandomGenerator.*\\.(getDefault|of))";
  private static final String INTERN = "java/lang/String\\.intern";

  private static final class Offender {
    private Offender() {}

    static String run() {
      return Long.toString(RandomGenerator.getDefault().nextLong()).intern();
    }
  }

  private static List<String> callers(String methods, List<String> classNames) throws IOException {
    List<String> callers = new ArrayList<>();
    for (String name : classNames) {
      for (PoolEntry entry : RequiredMetadata.constantPool(name)) {
        if (entry instanceof MemberRefEntry member
            && (member.owner().asInternalName() + "." + member.name()).matches(methods)) {
          callers.add(name);
        }
      }
    }
    return callers;
  }

  /**
   * The generators that the JDK creates by name take their seeds from a static field, which the
   * build stores in the executable. Every process would draw the same numbers, and thus the same
   * lease ids.
   */
  @Test
  void noClassUsesAGeneratorWhoseSeedIsFixedByTheBuild() throws IOException {
    assertThat(callers(FACTORIES, RequiredMetadata.classNames()))
        .as("use new SecureRandom() or new Random() instead")
        .isEmpty();
  }

  @Test
  void noClassInternsAString() throws IOException {
    assertThat(callers(INTERN, RequiredMetadata.classNames()))
        .as("the executable never collects an interned string; use a bounded cache instead")
        .isEmpty();
  }

  @Test
  void theCheckFindsSuchCalls() throws IOException {
    List<String> offender = List.of(Offender.class.getName());

    assertThat(Offender.run()).isNotEmpty();
    assertThat(callers(FACTORIES, offender)).isEqualTo(offender);
    assertThat(callers(INTERN, offender)).isEqualTo(offender);
  }
}
