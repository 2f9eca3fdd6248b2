package io.kvorum.operator.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.protobuf.ByteString;
import io.kvorum.client.KubernetesFields;
import java.util.Optional;

/** Shows an object in Kubernetes' protobuf format as YAML. Pure. */
final class KubernetesYaml {
  private static final ObjectMapper YAML =
      YAMLMapper.builder()
          .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
          .disable(YAMLGenerator.Feature.SPLIT_LINES)
          .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
          .enable(YAMLGenerator.Feature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS)
          .build();

  private KubernetesYaml() {}

  /** Returns empty if the value has another format, is damaged or is too large. */
  static Optional<String> of(ByteString value) {
    var fields = KubernetesFields.of(value);
    try {
      return fields.isEmpty()
          ? Optional.empty()
          : Optional.of(YAML.writeValueAsString(fields.get()));
    } catch (JsonProcessingException damaged) {
      return Optional.empty();
    }
  }
}
