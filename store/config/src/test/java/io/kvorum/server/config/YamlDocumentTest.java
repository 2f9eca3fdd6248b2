package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

class YamlDocumentTest {
  /** The list itself is a value too. */
  private static SequenceNode parse(int values) {
    String list = "[" + "0,".repeat(values - 1) + "]";
    return (SequenceNode) YamlDocument.parse("etcd.yml", list).root().orElseThrow();
  }

  @Test
  void aFileMayHaveTwentyThousandValues() {
    assertThat(parse(19_999).getValue()).hasSize(19_998);
    assertThat(parse(20_000).getValue()).hasSize(19_999);
    assertThatThrownBy(() -> parse(20_001)).hasMessageContaining("limit of 20000");
  }
}
