package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A value that kube-apiserver has stored as protobuf, JSON or CBOR. Pure.
 *
 * <p>A path is a list of JSON names, joined by dots. Reading flattens lists, and enters a map by
 * its key, as in {@code metadata.labels.app.kubernetes.io/name}. Protobuf also has the zeros and
 * the {@code false} values that JSON omits.
 *
 * <p>An edit returns the whole value in its own encoding, and keeps all other fields. Its path
 * cannot enter a list or a map. It throws IllegalArgumentException for a path that does not fit the
 * kind, and IllegalStateException if an object is not readable.
 */
public final class StoredObject {
  /** A protobuf value begins with these bytes, and continues with a runtime.Unknown message. */
  public static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

  /** {@link #fields} takes several hundred bytes of heap for each value, however short it is. */
  private static final int TREE_VALUES_MAX = 30_000;

  public static final int TREE_BYTES_MAX = 256 << 10;

  /** The provider, its version, and the name of the key or of the KMS plugin. */
  private static final Pattern ENCRYPTED =
      Pattern.compile("k8s:enc:([a-z]{1,20}):(v\\d+:([ -9;-~]+:)?)?");

  /** The first directory is the API server's --etcd-prefix. */
  private static final Pattern SECRET_KEY = Pattern.compile("/(registry|kubernetes\\.io)/secrets/");

  /** Recognizes a Secret by its beginning, also if the rest of the JSON is damaged. */
  private static final Pattern JSON_SECRET =
      Pattern.compile(
          "\\{\\s*(\"apiVersion\"\\s*:\\s*\"v1\"\\s*,\\s*)?\"kind\"\\s*:\\s*\"Secret\"");

  private static final int HEAD_BYTES = 512;
  private static final Pattern TYPE = Pattern.compile("[\\w./-]{1,320}");

  public record Owner(
      String apiVersion, String kind, String name, String uid, boolean controller) {}

  private interface Reader<T> {
    T read(Node node) throws IOException;
  }

  private final ByteString value;
  private Optional<Node> root = Optional.empty();
  private int values;

  /** These are kept for a damaged object and for a manifest too, which may be a Secret. */
  private String apiVersion = "";

  private String kind = "";

  private StoredObject(ByteString value) {
    this.value = value;
    try {
      if (value.startsWith(MAGIC)) {
        readProtobuf();
      } else if (isCbor()) {
        readJson(new JsonNode(JsonNode.CBOR, value));
      } else if (!value.isEmpty() && value.byteAt(0) == '{') {
        readJson(new JsonNode(JsonNode.JSON, value));
      }
    } catch (IOException | RuntimeException damaged) {
      // Any client can store any bytes, and the parsers report some damage as unchecked.
      root = Optional.empty();
    }
  }

  /** Never fails. An encrypted, damaged or foreign value has no fields. */
  public static StoredObject of(ByteString value) {
    return new StoredObject(value);
  }

  private void readProtobuf() throws IOException {
    ProtobufNode envelope = envelope();
    apiVersion = envelope.text("typeMeta.apiVersion");
    kind = envelope.text("typeMeta.kind");
    if (hasValidType()) {
      Node node = new ProtobufNode(Schemas.of(apiVersion, kind), envelope.content("raw"));
      values = envelope.count() + node.count();
      root = Optional.of(node);
    }
  }

  private void readJson(JsonNode node) throws IOException {
    kind = node.text("kind");
    values = node.count();
    apiVersion = node.text("apiVersion");
    // A manifest that an application has stored has no UID.
    if (!apiVersion.isEmpty() && !node.text("metadata.uid").isEmpty()) {
      root = Optional.of(node);
    }
  }

  private ProtobufNode envelope() {
    return new ProtobufNode(Schemas.ENVELOPE, value.substring(MAGIC.size()));
  }

  private boolean isCbor() {
    return value.startsWith(JsonNode.CBOR_MAGIC);
  }

  private boolean hasValidType() {
    return TYPE.matcher(apiVersion).matches() && TYPE.matcher(kind).matches();
  }

  public boolean isReadable() {
    return root.isPresent();
  }

  /** Whether an API server stored this. Its clients miss events that share a revision. */
  public static boolean isObject(ByteString value) {
    if (value.startsWith(MAGIC)) {
      return true;
    }
    StoredObject object = of(value);
    return object.isReadable() || object.encryption().isPresent();
  }

  /**
   * Whether this is an object, and not an application's copy of one. An API server ends the key
   * with the object's name, and stores no resourceVersion.
   */
  public static boolean isUnderItsOwnKey(KeyValue pair) {
    StoredObject object = of(pair.getValue());
    String name = object.text("metadata.name");
    return isObject(pair.getValue())
        && object.text("metadata.resourceVersion").isEmpty()
        && (name.isEmpty() || pair.getKey().endsWith(ByteString.copyFromUtf8("/" + name)));
  }

  /** Whether the key or the value says that this is a Secret, or the manifest of one. */
  public static boolean isSecret(KeyValue pair) {
    return SECRET_KEY.matcher(head(pair.getKey())).find()
        || JSON_SECRET.matcher(head(pair.getValue())).lookingAt()
        || of(pair.getValue()).kind.equals("Secret");
  }

  private static String head(ByteString bytes) {
    return bytes
        .substring(0, Math.min(HEAD_BYTES, bytes.size()))
        .toString(StandardCharsets.ISO_8859_1);
  }

  public String apiVersion() {
    return isReadable() ? apiVersion : "";
  }

  public String kind() {
    return isReadable() ? kind : "";
  }

  public String uid() {
    return text("metadata.uid");
  }

  public boolean isDeleting() {
    return !text("metadata.deletionTimestamp").isEmpty();
  }

  /** Returns the prefix that names the provider and the key, as in k8s:enc:aesgcm:v1:key1: */
  public Optional<String> encryption() {
    Matcher prefix = ENCRYPTED.matcher(head(value));
    return prefix.lookingAt() ? Optional.of(prefix.group()) : Optional.empty();
  }

  /** Returns the scalars at a path. Times are in RFC 3339, and binary data is in base64. */
  public List<String> all(String path) {
    return select(path, String.class);
  }

  /** Returns the scalar at a path, or the empty string. Of several, it returns the last. */
  public String text(String path) {
    return isReadable() ? read(node -> node.text(path)) : "";
  }

  public List<Owner> owners() {
    List<Owner> owners = new ArrayList<>();
    try {
      for (Node owner : select("metadata.ownerReferences", Node.class)) {
        owners.add(
            new Owner(
                owner.text("apiVersion"),
                owner.text("kind"),
                owner.text("name"),
                owner.text("uid"),
                owner.text("controller").equals("true")));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return owners;
  }

  private <T> List<T> select(String path, Class<T> type) {
    List<T> found = new ArrayList<>();
    if (!isReadable()) {
      return found;
    }
    return read(node -> {
      node.select(
          path,
          it -> Optional.of(it).filter(type::isInstance).map(type::cast).ifPresent(found::add));
      return found;
    });
  }

  /** The constructor has read the whole value, so a failure here is a bug. */
  private <T> T read(Reader<T> reader) {
    try {
      return reader.read(node());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Node node() {
    return root.orElseThrow(() -> new IllegalStateException("the object is not readable"));
  }

  /** Describes a value whose bytes mean nothing to a reader, such as "Pod (v1)". */
  public Optional<String> describe() {
    Matcher encrypted = ENCRYPTED.matcher(head(value));
    if (encrypted.lookingAt()) {
      return Optional.of("Encrypted by kube-apiserver (" + encrypted.group(1) + ")");
    }
    boolean binary = value.startsWith(MAGIC) || isCbor();
    return binary && hasValidType()
        ? Optional.of(kind + " (" + apiVersion + ")" + state())
        : Optional.empty();
  }

  /** Names an object without its data, as in "Secret shop/db, being deleted". */
  public Optional<String> summary() {
    if (!isReadable()) {
      return describe();
    }
    String namespace = text("metadata.namespace");
    String name = kind + " " + (namespace.isEmpty() ? "" : namespace + "/") + text("metadata.name");
    return Optional.of(name.replaceAll("\\p{C}", "?") + state());
  }

  private String state() {
    return isDeleting() ? ", being deleted" : "";
  }

  /** Decodes everything to maps and lists for a reader. Returns empty beyond the two limits. */
  public Optional<Map<String, Object>> fields() {
    if (!isReadable() || value.size() > TREE_BYTES_MAX || values > TREE_VALUES_MAX) {
      return Optional.empty();
    }
    return read(node ->
        node instanceof JsonNode json
            ? Optional.of(json.tree())
            : KubernetesFields.of(apiVersion, kind, envelope().content("raw")));
  }

  public ByteString without(String path) {
    return edit(node -> node.with(names(path), Optional.empty()));
  }

  /** Sets a field whose type is string. */
  public ByteString with(String path, String text) {
    return edit(node -> node.with(names(path), Optional.of(text)));
  }

  /** Copies a field, or its absence. It cannot copy between protobuf and the other encodings. */
  public ByteString withFieldOf(String path, StoredObject other) {
    return edit(node -> node.withFieldOf(names(path), other.node()));
  }

  private ByteString edit(Reader<ByteString> edit) {
    return read(node ->
        node instanceof ProtobufNode
            ? MAGIC.concat(envelope().withContent("raw", edit.read(node)))
            : edit.read(node));
  }

  private static List<String> names(String path) {
    return List.of(path.split("\\.", -1));
  }
}
