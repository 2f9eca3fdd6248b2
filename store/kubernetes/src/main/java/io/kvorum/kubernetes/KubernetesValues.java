package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Recognizes the values that kube-apiserver stores. Pure. */
public final class KubernetesValues {
  /** A protobuf value begins with these bytes, and continues with a runtime.Unknown message. */
  public static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

  /** A value that is encrypted at rest names its provider. */
  private static final Pattern ENCRYPTED = Pattern.compile("k8s:enc:([a-z]{1,20}):");

  /** The first directory is the API server's --etcd-prefix. */
  private static final Pattern SECRET_KEY = Pattern.compile("/(registry|kubernetes\\.io)/secrets/");

  private static final Pattern JSON_SECRET = Pattern.compile("\"kind\"\\s*:\\s*\"Secret\"");
  private static final Pattern JSON_START =
      Pattern.compile("\\{\\s*(\"apiVersion\"\\s*:\\s*\"v1\"\\s*,\\s*)?");

  /** The patterns above look at no more than this. */
  private static final int HEAD_BYTES = 128;

  private static final Pattern TYPE = Pattern.compile("[\\w./-]{1,320}");

  private KubernetesValues() {}

  /** A runtime.Unknown message: the type of an object, and its encoding. */
  public record Envelope(String apiVersion, String kind, ByteString raw) {}

  /** Returns empty unless the value is in Kubernetes' protobuf format. */
  public static Optional<Envelope> envelope(ByteString value) {
    if (!value.startsWith(MAGIC)) {
      return Optional.empty();
    }
    ByteString unknown = value.substring(MAGIC.size());
    ByteString type = last(unknown, 1);
    return Optional.of(
            new Envelope(
                last(type, 1).toStringUtf8(), last(type, 2).toStringUtf8(), last(unknown, 2)))
        .filter(envelope -> TYPE.matcher(envelope.apiVersion()).matches())
        .filter(envelope -> TYPE.matcher(envelope.kind()).matches());
  }

  private static ByteString last(ByteString message, int number) {
    return field(message, number).reduce(ByteString.EMPTY, (earlier, later) -> later);
  }

  /** Returns the values of a field, with integers as decimal text. A damaged message has none. */
  static Stream<ByteString> field(ByteString message, int number) {
    try {
      var field = UnknownFieldSet.parseFrom(message).getField(number);
      var integers = field.getVarintList().stream().map(n -> ByteString.copyFromUtf8("" + n));
      return Stream.concat(field.getLengthDelimitedList().stream(), integers);
    } catch (InvalidProtocolBufferException damaged) {
      return Stream.empty();
    }
  }

  /** Whether an API server stored this. Its clients miss events that share a revision. */
  public static boolean isObject(ByteString value) {
    return value.startsWith(MAGIC)
        || ENCRYPTED.matcher(head(value)).lookingAt()
        || new KubernetesObject(value).isReadable();
  }

  /** Describes a value whose bytes mean nothing to a reader, such as "Pod (v1)". */
  public static Optional<String> describe(ByteString value) {
    Matcher encrypted = ENCRYPTED.matcher(head(value));
    if (encrypted.lookingAt()) {
      return Optional.of("Encrypted by kube-apiserver (" + encrypted.group(1) + ")");
    }
    return envelope(value)
        .map(found -> found.kind() + " (" + found.apiVersion() + ")")
        .map(type -> type + (new KubernetesObject(value).isDeleting() ? ", being deleted" : ""));
  }

  /** Whether the key or the value, in protobuf or JSON, says that this is a Secret. */
  public static boolean isSecret(KeyValue pair) {
    String value = head(pair.getValue());
    Matcher json = JSON_START.matcher(value);
    return SECRET_KEY.matcher(head(pair.getKey())).find()
        || json.lookingAt() && JSON_SECRET.matcher(value.substring(json.end())).lookingAt()
        || new KubernetesObject(pair.getValue()).kind().equals("Secret");
  }

  private static String head(ByteString bytes) {
    return bytes
        .substring(0, Math.min(HEAD_BYTES, bytes.size()))
        .toString(StandardCharsets.ISO_8859_1);
  }
}
