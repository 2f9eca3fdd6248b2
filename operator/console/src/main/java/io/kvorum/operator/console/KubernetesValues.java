package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.kubernetes.client.proto.Runtime.Unknown;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes the values that kube-apiserver stores. Pure. */
final class KubernetesValues {
  /** A protobuf value begins with these bytes, and continues with a runtime.Unknown message. */
  private static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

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
  record Envelope(String apiVersion, String kind, ByteString raw) {}

  /**
   * Returns empty unless the value is in Kubernetes' protobuf format. Only the library's schemas
   * are used, because its generated parsers come from a protoc with a known denial of service.
   */
  static Optional<Envelope> envelope(ByteString value) {
    if (!value.startsWith(MAGIC)) {
      return Optional.empty();
    }
    try {
      Message unknown =
          DynamicMessage.parseFrom(Unknown.getDescriptor(), value.substring(MAGIC.size()));
      Message type = (Message) get(unknown, "typeMeta");
      return Optional.of(
              new Envelope(
                  (String) get(type, "apiVersion"),
                  (String) get(type, "kind"),
                  (ByteString) get(unknown, "raw")))
          .filter(envelope -> TYPE.matcher(envelope.apiVersion()).matches())
          .filter(envelope -> TYPE.matcher(envelope.kind()).matches());
    } catch (InvalidProtocolBufferException other) {
      return Optional.empty();
    }
  }

  static Object get(Message message, String field) {
    return message.getField(message.getDescriptorForType().findFieldByName(field));
  }

  /** Describes a value whose bytes mean nothing to a reader, such as "Pod (v1)". */
  static Optional<String> describe(ByteString value) {
    Matcher encrypted = ENCRYPTED.matcher(head(value));
    if (encrypted.lookingAt()) {
      return Optional.of("Encrypted by kube-apiserver (" + encrypted.group(1) + ")");
    }
    return envelope(value).map(found -> found.kind() + " (" + found.apiVersion() + ")");
  }

  /** Whether the key or the value, in protobuf or JSON, says that this is a Secret. */
  static boolean isSecret(KeyValue pair) {
    String value = head(pair.getValue());
    Matcher json = JSON_START.matcher(value);
    return SECRET_KEY.matcher(head(pair.getKey())).find()
        || json.lookingAt() && JSON_SECRET.matcher(value.substring(json.end())).lookingAt()
        || envelope(pair.getValue())
            .filter(envelope -> envelope.kind().equals("Secret"))
            .isPresent();
  }

  private static String head(ByteString bytes) {
    return bytes
        .substring(0, Math.min(HEAD_BYTES, bytes.size()))
        .toString(StandardCharsets.ISO_8859_1);
  }
}
