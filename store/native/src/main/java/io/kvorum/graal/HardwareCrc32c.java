package io.kvorum.graal;

import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.graalvm.nativeimage.PinnedObject;
import org.graalvm.nativeimage.c.CContext;
import org.graalvm.nativeimage.c.function.CFunction;
import org.graalvm.nativeimage.c.function.CLibrary;
import org.graalvm.word.PointerBase;

/**
 * Makes {@link CRC32C} use the CPU's instruction, as it does on a JVM. Every stored byte is summed
 * four times: in the WAL, in its record, and twice when its segment is sealed.
 */
final class HardwareCrc32c {
  private HardwareCrc32c() {}

  static final class Fits implements BooleanSupplier {
    @Override
    public boolean getAsBoolean() {
      return TargetFit.check(Intrinsics.class);
    }
  }

  @CContext(Crc32cLibrary.class)
  @CLibrary(value = Crc32cLibrary.NAME, requireStatic = true)
  static final class Function {
    private Function() {}

    @CFunction(value = "kvorum_crc32c", transition = CFunction.Transition.NO_TRANSITION)
    static native int update(int crc, long address, int length);
  }

  /** The two methods that a JVM replaces with intrinsics. Their callers check the bounds. */
  @TargetClass(
      value = CRC32C.class,
      onlyWith = {Crc32cLibrary.class, Fits.class})
  static final class Intrinsics {
    private Intrinsics() {}

    @Substitute
    static int updateBytes(int crc, byte[] bytes, int from, int to) {
      try (PinnedObject pinned = PinnedObject.create(bytes)) {
        PointerBase first = pinned.addressOfArrayElement(0);
        return Function.update(crc, first.rawValue() + from, to - from);
      }
    }

    @Substitute
    static int updateDirectByteBuffer(int crc, long address, int from, int to) {
      return Function.update(crc, address + from, to - from);
    }
  }
}
