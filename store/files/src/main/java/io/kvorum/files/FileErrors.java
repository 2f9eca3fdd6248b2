package io.kvorum.files;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides what a failed file operation proves. Most failures, such as a missing permission or too
 * many open files, prove nothing about the file.
 *
 * <p>Java reports an error number only as the C library's text, which depends on the locale. This
 * class therefore asks the same library for the text of each number that it knows.
 */
public final class FileErrors {
  private static final int CAUSES_MAX = 16;
  private static final int TEXT_BYTES_MAX = 1024;

  /** Marks an exception of Kvorum's own that stands for a full disk. */
  public interface DiskFull {}

  private enum Errno {
    EIO(5, "Input/output error"),
    ENOTDIR(20, "Not a directory"),
    ENOSPC(28, "No space left on device"),
    // The block layer reports a medium's error so. ext4 and XFS use the next two for failed checks.
    ENODATA(61, "No data available"),
    EBADMSG(74, "Bad message"),
    EUCLEAN(117, "Structure needs cleaning"),
    EDQUOT(122, "Disk quota exceeded");

    private final Set<String> texts;

    Errno(int numberOnLinux, String english) {
      texts = Set.copyOf(Arrays.asList(english, localized(numberOnLinux, english)));
    }

    boolean caused(Throwable failure) {
      String text =
          failure instanceof FileSystemException ofFile ? ofFile.getReason() : failure.getMessage();
      // The classes of java.io put the text in parentheses after the file's name.
      return failure instanceof IOException
          && text != null
          && texts.stream().anyMatch(own -> text.equals(own) || text.endsWith(" (" + own + ")"));
    }
  }

  private FileErrors() {}

  /** Whether the failure, or one of its causes, is a full disk or an exhausted disk quota. */
  public static boolean isDiskFull(Throwable failure) {
    return anyCause(failure, DiskFull.class::isInstance) || is(failure, Errno.ENOSPC, Errno.EDQUOT);
  }

  /** Whether the device or the file system says that it cannot return the stored bytes. */
  public static boolean isMediumError(Throwable failure) {
    return is(failure, Errno.EIO, Errno.ENODATA, Errno.EBADMSG, Errno.EUCLEAN);
  }

  /** Whether the file system says that there is no such file. */
  public static boolean isAbsence(Throwable failure) {
    return anyCause(failure, NoSuchFileException.class::isInstance) || is(failure, Errno.ENOTDIR);
  }

  /** Whether a failure to read a file that must exist proves that the file is damaged. */
  public static boolean isDamage(Throwable failure) {
    return isAbsence(failure) || isMediumError(failure);
  }

  /** Returns if {@link #isDamage}, and otherwise throws the failure. */
  public static void requireDamage(IOException failure) throws IOException {
    if (!isDamage(failure)) {
      throw failure;
    }
  }

  private static boolean is(Throwable failure, Errno... errors) {
    return Stream.of(errors).anyMatch(errno -> anyCause(failure, errno::caused));
  }

  private static boolean anyCause(Throwable failure, Predicate<Throwable> test) {
    return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
        .limit(CAUSES_MAX)
        .anyMatch(test);
  }

  @SuppressWarnings("restricted") // The launcher enables native access.
  private static String localized(int number, String english) {
    if (!System.getProperty("os.name").equals("Linux")) {
      return english;
    }
    try {
      Linker linker = Linker.nativeLinker();
      var strerror =
          linker.downcallHandle(
              linker.defaultLookup().findOrThrow("strerror"),
              FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_INT));
      var text = ((MemorySegment) strerror.invokeExact(number)).reinterpret(TEXT_BYTES_MAX);
      // getString supports only the standard encodings, and this one preserves all bytes.
      Charset raw = StandardCharsets.ISO_8859_1;
      return new String(
          text.getString(0, raw).getBytes(raw),
          Charset.forName(System.getProperty("sun.jnu.encoding"), StandardCharsets.UTF_8));
    } catch (Throwable unavailable) {
      // A translated error then proves nothing, which is the safe side.
      return english;
    }
  }
}
