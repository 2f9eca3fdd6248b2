package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MetadataTest {
  private final String shipped;

  MetadataTest() throws IOException {
    shipped = Files.readString(MetadataTool.FILE);
  }

  @Test
  void listsEveryMessageCommandAndOption() throws Exception {
    assertThat(RequiredMetadata.unmet(RequiredMetadata.declared(), Metadata.parse(shipped)))
        .as("store/native/metadata add")
        .isEmpty();
  }

  @Test
  void anEntryThatIsTakenOutIsMissed() throws Exception {
    Map<String, String> needs = RequiredMetadata.declared();
    for (String type : Set.of("etcdserverpb.PutRequest", "mirror.MirrorCommand")) {
      String less = shipped.replaceFirst(".*\"type\":\"[\\w.]*" + type + "\".*\n", "");

      assertThat(RequiredMetadata.unmet(needs, Metadata.parse(less)).keySet())
          .isNotEmpty()
          .allMatch(need -> need.contains(type));
    }
  }

  @Test
  void namesNoTypeThatIsGone() throws ClassNotFoundException {
    for (String access : Metadata.parse(shipped)) {
      if (access.startsWith("type ") && access.contains(".")) {
        Class.forName(access.split("[ \\[]")[1], false, getClass().getClassLoader());
      }
    }
  }

  @Test
  void losesNothingWhenItIsWrittenAgain() {
    assertThat(Metadata.format(Metadata.parse(shipped))).isEqualTo(shipped);
  }
}
