package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Compares the parser with the recorded results of etcd 3.7.4 for the same command lines: the exit
 * code, which is 0 if etcd accepts them, and the first error.
 */
class EtcdAnswersTest {
  private static final String BETWEEN = " => ";

  private static String answer(String arguments) {
    return switch (new ConfigParser(FlagTable.create(), file -> "")
        .parse(List.of(arguments.split(" ")), Map.of())) {
      case Parsed.Serve serve -> "0";
      case Parsed.Refused refused -> "1 " + refused.reason();
      case Parsed.Print print ->
          print.exitCode() + " " + print.err().lines().findFirst().orElse("");
    };
  }

  private static List<String> lines(String resource) throws IOException {
    try (var in = EtcdAnswersTest.class.getResourceAsStream(resource)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .toList();
    }
  }

  @Test
  void each_value_is_taken_or_refused_as_by_etcd_but_for_the_differences_that_are_listed()
      throws IOException {
    List<String> different = new ArrayList<>();
    for (String line : lines("etcd-answers.txt")) {
      String[] parts = line.split(BETWEEN, 2);
      String ours = answer(parts[0]);
      if (!ours.strip().equals(parts[1])) {
        different.add(parts[0] + BETWEEN + ours.strip());
      }
    }
    assertThat(different).containsExactlyElementsOf(lines("other-answers.txt"));
  }
}
