package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;

import com.oracle.svm.core.annotate.Alias;
import com.oracle.svm.core.annotate.TargetClass;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TargetFitTest {
  static final class Node {
    Node next;

    Node after(Node other) {
      return other.next;
    }
  }

  @TargetClass(className = "io.kvorum.graal.TargetFitTest$Node")
  static final class Same {
    @Alias Same next;

    @Alias
    native Same after(Same other);
  }

  @TargetClass(Node.class)
  static final class OtherField {
    @Alias long next;
  }

  @TargetClass(Node.class)
  static final class OtherParameter {
    @Alias
    native Node after(int other);
  }

  @TargetClass(Node.class)
  static final class OtherResult {
    @Alias
    native void after(Node other);
  }

  @TargetClass(Node.class)
  static final class Static {
    @Alias
    static native Node after(Node other);
  }

  @Test
  void aTargetWithTheSameMembersFits() {
    assertThat(TargetFit.check(Same.class, HardwareCrc32c.Intrinsics.class)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(classes = {OtherField.class, OtherParameter.class, OtherResult.class, Static.class})
  void aChangedMemberIsNamed(Class<?> substitution) {
    assertThat(TargetFit.misfit(substitution).orElseThrow()).containsAnyOf(".next", ".after(");
  }

  @Test
  void withoutTheBuildersClassesItsSubstitutionsAreLeftOut() {
    assertThat(new MemoryCopies.Fits().getAsBoolean()).isFalse();
    assertThat(new GenerationSizes.Fits().getAsBoolean()).isFalse();
  }
}
