package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringReader;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MetadataTest {
  private final String shipped;

  MetadataTest() throws IOException {
    shipped = Files.readString(MetadataTool.FILE);
  }

  @Test
  void listsEveryMessageCommandOptionAndChannel() throws Exception {
    assertThat(RequiredMetadata.unmet(RequiredMetadata.declared(), Metadata.parse(shipped)))
        .as("store/native/metadata add")
        .isEmpty();
  }

  @Test
  void anEntryThatIsTakenOutIsMissed() throws Exception {
    Map<String, String> needs = RequiredMetadata.declared();
    for (String type :
        Set.of("etcdserverpb.PutRequest", "mirror.MirrorCommand", "EpollDomainDatagramChannel")) {
      String less = shipped.replaceFirst(".*\"type\":\"[\\w.]*" + type + "\".*\n", "");

      assertThat(RequiredMetadata.unmet(needs, Metadata.parse(less)).keySet())
          .isNotEmpty()
          .allMatch(need -> need.contains(type));
    }
  }

  @Test
  void namesNoTypeThatIsGone() throws ClassNotFoundException {
    for (String access : Metadata.parse(shipped)) {
      if (access.startsWith("type ") && access.contains(".") && !isOfAnotherJdk(access)) {
        Class.forName(access.split("[ \\[]")[1], false, getClass().getClassLoader());
      }
    }
  }

  /** The metadata describes the builder's JDK 25, whose internal classes a later one may lack. */
  private static boolean isOfAnotherJdk(String access) {
    return Runtime.version().feature() > 25 && access.startsWith("type jdk.internal.");
  }

  /** Only errors load these texts, and the recorder ignores what the JDK itself loads. */
  @Test
  void listsTheBundleWithTheErrorsOfTheXmlParser() throws Exception {
    Properties texts = new Properties();
    for (String access : Metadata.parse(shipped)) {
      if (access.startsWith("bundle ")) {
        String file = access.split(" ")[1].replace('.', '/') + ".properties";
        texts.load(
            new StringReader(Files.readString(Path.of(URI.create("jrt:/java.xml/" + file)))));
      }
    }

    assertThat(texts).containsKeys("ContentIllegalInProlog", "ETagRequired", "PrematureEOF");
  }

  @Test
  void losesNothingWhenItIsWrittenAgain() {
    assertThat(Metadata.format(Metadata.parse(shipped))).isEqualTo(shipped);
  }
}
