package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/**
 * The generators that the JDK creates by name take their seeds from a static field, which the build
 * stores in the executable. Every process would draw the same numbers, and thus the same lease ids.
 */
class RandomSeedsTest {
  private static final String FACTORIES =
      "java/util/random/(RandomGeneratorFactory\\..*|RandomGenerator.*\\.(getDefault|of))";

  private static final class Offender {
    private Offender() {}

    static RandomGenerator generator() {
      return RandomGenerator.getDefault();
    }
  }

  private static boolean usesAFactory(String className) throws IOException {
    for (PoolEntry entry : RequiredMetadata.constantPool(className)) {
      if (entry instanceof MemberRefEntry member
          && (member.owner().asInternalName() + "." + member.name()).matches(FACTORIES)) {
        return true;
      }
    }
    return false;
  }

  @Test
  void noClassUsesAGeneratorWhoseSeedIsFixedByTheBuild() throws IOException {
    List<String> offenders = new ArrayList<>();
    for (String name : RequiredMetadata.classNames()) {
      if (usesAFactory(name)) {
        offenders.add(name);
      }
    }

    assertThat(offenders).as("use new SecureRandom() or new Random() instead").isEmpty();
  }

  @Test
  void theCheckFindsSuchAUse() throws IOException {
    assertThat(Offender.generator()).isNotNull();
    assertThat(usesAFactory(Offender.class.getName())).isTrue();
  }
}
