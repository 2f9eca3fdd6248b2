package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnsuitableRuntimeIT {
  private static final String CLEANERS = "net/openhft/chronicle/hash/impl/util/CleanerUtils";

  @TempDir Path temp;

  @Test
  void aMemberThatCannotCreateASegmentExitsBeforeItServes() throws Exception {
    // A class without methods fails to link, as one does that needs a removed part of the JDK.
    Path empty = temp.resolve("boot/" + CLEANERS + ".class");
    Files.createDirectories(empty.getParent());
    ClassFile.of().buildTo(empty, ClassDesc.ofInternalName(CLEANERS), _ -> {});

    try (Processes members = new Processes(temp, 1)) {
      Process member =
          members.startWith("-XX:AOTMode=off -Xbootclasspath/a:" + temp.resolve("boot"), 0);

      assertThat(member.waitFor(60, TimeUnit.SECONDS)).isTrue();
      assertThat(member.exitValue()).isEqualTo(1);
      assertThat(Files.readString(members.log(0)))
          .contains("cannot create a segment file", "NoSuchMethodError")
          .doesNotContain("now serving");
    }
  }
}
