package io.kvorum.operator.shared.keys;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import java.util.Optional;

/**
 * A label or annotation under {@code kvorum.io/}. The reference is generated from the declarations
 * in this package and their comments.
 */
public record Key<T>(String name, Kind kind, Codec<T> codec, SetBy setBy) {
  public enum Kind {
    LABEL,
    ANNOTATION
  }

  /** Who is meant to set a key. The operator trusts no key because of this. */
  public enum SetBy {
    USERS,
    OPERATOR
  }

  static <T> Key<T> label(String name, Codec<T> codec, SetBy setBy) {
    return new Key<>(name, Kind.LABEL, codec, setBy);
  }

  static <T> Key<T> annotation(String name, Codec<T> codec, SetBy setBy) {
    return new Key<>(name, Kind.ANNOTATION, codec, setBy);
  }

  /** Returns the value as it is written. */
  public Optional<String> find(HasMetadata object) {
    ObjectMeta about = object.getMetadata();
    return Optional.ofNullable(kind == Kind.LABEL ? about.getLabels() : about.getAnnotations())
        .map(all -> all.get(name));
  }

  /** Returns the value as it is written, or the empty string. */
  public String text(HasMetadata object) {
    return find(object).orElse("");
  }

  public boolean isOn(HasMetadata object) {
    return find(object).isPresent();
  }

  /** Returns the value, unless it is absent or invalid. */
  public Optional<T> value(HasMetadata object) {
    return find(object).flatMap(this::decode);
  }

  /** Returns empty for an invalid text. */
  public Optional<T> decode(String text) {
    return codec.decoder().apply(text);
  }

  public String encode(T value) {
    return codec.encoder().apply(value);
  }

  @Override
  public String toString() {
    return name;
  }
}
