package io.kvorum.operator.crd;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import io.fabric8.kubernetes.api.model.Quantity;
import java.io.IOException;
import java.math.RoundingMode;

/** Reads a number of bytes, or a quantity such as 8Gi, into a Long. */
public final class ByteCountReader extends JsonDeserializer<Long> {
  @Override
  public Long deserialize(JsonParser json, DeserializationContext context) throws IOException {
    if (!json.hasToken(JsonToken.VALUE_STRING)) {
      return context.readValue(json, Long.class);
    }
    try {
      return new Quantity(json.getText())
          .getNumericalAmount()
          .setScale(0, RoundingMode.UP)
          .longValueExact();
    } catch (IllegalArgumentException | ArithmeticException malformed) {
      throw context.weirdStringException(json.getText(), Long.class, "not a size such as 8Gi");
    }
  }
}
