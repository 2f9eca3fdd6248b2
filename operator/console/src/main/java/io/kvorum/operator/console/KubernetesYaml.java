package io.kvorum.operator.console;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.StoredObject;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/** Shows an object that is stored as protobuf or CBOR as YAML. Pure. */
final class KubernetesYaml {
  /** Indentation can make a deeply nested object a thousand times as long. */
  private static final int YAML_BYTES_MAX = 1 << 20;

  private static final ObjectMapper YAML =
      YAMLMapper.builder()
          .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
          .disable(YAMLGenerator.Feature.SPLIT_LINES)
          .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
          .enable(YAMLGenerator.Feature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS)
          .build();

  private KubernetesYaml() {}

  /** Returns empty if the value has another format, is damaged or is too large. */
  static Optional<String> of(StoredObject object) {
    // JSON has no description, and is shown as it is.
    var fields = object.describe().flatMap(_ -> object.fields());
    if (fields.isEmpty()) {
      return Optional.empty();
    }
    ByteString.Output yaml = ByteString.newOutput();
    OutputStream bounded =
        new OutputStream() {
          @Override
          public void write(int next) throws IOException {
            if (yaml.size() == YAML_BYTES_MAX) {
              throw new IOException("the YAML is too long");
            }
            yaml.write(next);
          }
        };
    try {
      YAML.writeValue(bounded, fields.get());
      return Optional.of(yaml.toByteString().toStringUtf8());
    } catch (IOException tooLarge) {
      return Optional.empty();
    }
  }
}
