package io.kvorum.graal;

import com.oracle.svm.core.annotate.Alias;
import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import java.util.function.BooleanSupplier;
import org.graalvm.word.UnsignedWord;
import org.graalvm.word.WordFactory;

/**
 * Replaces two rules of GraalVM's adaptive collection policy, so that full collections are rare and
 * the heap stays small. No option sets them. The collector calls these methods, so they must not
 * allocate.
 */
final class GenerationSizes {
  private static final String PACKAGE = "com.oracle.svm.core.genscavenge.";

  private GenerationSizes() {}

  static final class Fits implements BooleanSupplier {
    @Override
    public boolean getAsBoolean() {
      return TargetFit.check(Sizes.class, Average.class, Policy.class);
    }
  }

  @TargetClass(className = PACKAGE + "AbstractCollectionPolicy", onlyWith = Fits.class)
  static final class Sizes {
    @Alias
    native UnsignedWord getMaximumYoungGenerationSize();

    @Alias
    native UnsignedWord getOldGenerationCapacity();
  }

  @TargetClass(className = PACKAGE + "AdaptivePaddedAverage", onlyWith = Fits.class)
  static final class Average {
    @Alias
    native double getPaddedAverage();
  }

  @TargetClass(className = PACKAGE + "AdaptiveCollectionPolicy", onlyWith = Fits.class)
  static final class Policy {
    @Alias long majorCount;
    @Alias Average avgPromoted;

    /**
     * Keeps the initial tenuring threshold. The original lowers it to 1 whenever young collections
     * cost more than full ones. Every request in progress is then promoted, and the old generation
     * fills within seconds. This also replaces that generation's initial size of 96 MiB or more.
     */
    @Substitute
    void computeSurvivorSpaceSizeAndThreshold(boolean overflowed, UnsignedWord limit) {
      if (majorCount == 0) {
        computeOldGenSpaceSize(
            ((Sizes) (Object) this).getMaximumYoungGenerationSize().unsignedDivide(4));
      }
    }

    /**
     * Returns how much the old generation may grow after a full collection: about a quarter of its
     * live data. A small one may grow by half, but by no less than a quarter and no more than half
     * of the young generation. That of a large member may double, because its pauses are long. The
     * expected promotion is added, as in the original. Without room for it, a burst would cause one
     * full collection after another.
     */
    @Substitute
    UnsignedWord calculatedOldFreeSizeInBytes() {
      Sizes sizes = (Sizes) (Object) this;
      long young = sizes.getMaximumYoungGenerationSize().rawValue();
      long old = sizes.getOldGenerationCapacity().rawValue();
      long proportional = young > Options.MEMBER_YOUNG_BYTES ? old / 2 : old / 5;
      long free = Math.max(proportional, Math.max(young / 4, Math.min(old / 3, young / 2)));
      return WordFactory.unsigned(free + (long) avgPromoted.getPaddedAverage());
    }

    @Alias
    native void computeOldGenSpaceSize(UnsignedWord live);
  }
}
