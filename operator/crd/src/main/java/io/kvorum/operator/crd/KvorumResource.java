package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.fabric8.kubernetes.client.CustomResource;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.util.List;
import java.util.stream.Stream;

/** A resource that reads the fields and enum values of later releases, and writes them back. */
public abstract class KvorumResource<S, T> extends CustomResource<S, T> implements Cloneable {
  private UnknownFields ofSpec = UnknownFields.NONE;
  private UnknownFields ofStatus = UnknownFields.NONE;

  /** Returns a shallow copy with this status. Unlike a new object, it has the unknown fields. */
  @SuppressWarnings("unchecked")
  public static <T, R extends KvorumResource<?, T>> R withStatus(R resource, T status) {
    try {
      R copy = (R) resource.clone();
      copy.setStatus(status);
      return copy;
    } catch (CloneNotSupportedException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the paths of the spec's unknown fields. */
  public List<String> unknownFields() {
    return ofSpec.fields();
  }

  /** Returns the paths of unknown enum values. The records show a default or null there. */
  public List<String> unknownValues() {
    return Stream.concat(ofSpec.values().stream(), ofStatus.values().stream()).toList();
  }

  /** Returns whether the spec or the status has more than its record. */
  public boolean hasUnknownParts() {
    return !ofSpec.equals(UnknownFields.NONE) || !ofStatus.equals(UnknownFields.NONE);
  }

  /** Sets a spec that the user has given as a whole, so that no unknown field remains. */
  public void replaceSpec(S whole) {
    spec = whole;
    ofSpec = UnknownFields.NONE;
  }

  @Override
  @JsonSerialize(using = Writer.class)
  public S getSpec() {
    return spec;
  }

  @Override
  @JsonSerialize(using = Writer.class)
  public T getStatus() {
    return status;
  }

  @JsonSetter("spec")
  void readSpec(JsonNode json) {
    spec = UnknownFields.read("spec", json, typeArgument(0), found -> ofSpec = found);
  }

  @JsonSetter("status")
  void readStatus(JsonNode json) {
    status = UnknownFields.read("status", json, typeArgument(1), found -> ofStatus = found);
  }

  @SuppressWarnings("unchecked")
  private <V> Class<V> typeArgument(int index) {
    var parent = (ParameterizedType) getClass().getGenericSuperclass();
    return (Class<V>) parent.getActualTypeArguments()[index];
  }

  static final class Writer extends JsonSerializer<Object> {
    @Override
    public void serialize(Object part, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      var owner = (KvorumResource<?, ?>) out.currentValue();
      UnknownFields unknown = part.equals(owner.spec) ? owner.ofSpec : owner.ofStatus;
      provider.defaultSerializeValue(unknown.addTo(part), out);
    }
  }
}
