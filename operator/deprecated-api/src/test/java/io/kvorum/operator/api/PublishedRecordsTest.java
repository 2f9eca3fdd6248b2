package io.kvorum.operator.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each line of the list has a record of release 0.3.0, followed by its components. */
class PublishedRecordsTest {
  @Test
  void aReleasedRecordKeepsItsComponents() throws Exception {
    List<String> released = Files.readAllLines(Path.of("src/test/resources/released-records.txt"));
    assertThat(released).isNotEmpty();
    for (String line : released) {
      List<String> words = List.of(line.split(" "));
      Class<?> type = Class.forName(Api.class.getPackageName() + "." + words.getFirst());
      assertThat(type.getRecordComponents())
          .as("users' constructor calls and record patterns depend on the components of %s", type)
          .extracting(RecordComponent::getName)
          .isEqualTo(words.subList(1, words.size()));
    }
  }
}
