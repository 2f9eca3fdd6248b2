package io.kvorum.server.backup.repository;

import com.google.gson.JsonObject;
import io.kvorum.server.backup.repository.BackupManifest.ContentHash;
import io.kvorum.server.backup.repository.BackupManifest.History;
import io.kvorum.server.backup.repository.BackupManifest.LogChunk;
import io.kvorum.server.backup.repository.BackupManifest.Previous;
import io.kvorum.server.backup.repository.BackupManifest.Segment;
import io.kvorum.server.backup.repository.BackupManifest.Source;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import io.kvorum.server.backup.repository.BackupManifest.State;
import io.kvorum.server.backup.repository.BackupManifest.Type;
import io.kvorum.server.backup.repository.JsonFields.MalformedException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A manifest as JSON. The same manifest gives the same bytes. Unknown fields are refused, except inside the object {@code extensions}. A later writer puts there what readers may ignore, and
 * writes a higher format version for anything else.
 *
 * <p>The history is written as build metadata of the version, {@code 1.2.3+history.ID.ORIGIN}. Older releases refuse a new field, but they read this text, cover it with the MAC, and
 * can restore the backup.
 */
final class ManifestJson {
  private static final int FORMAT_PLAIN = 1;

  /** Adds the field compressedBytes. Only a manifest that names a compressed object has this version. */
  private static final int FORMAT_COMPRESSED = 2;

  private static final Map<String, Type> TYPES = Stream.of(Type.values()).collect(Collectors.toMap(Type::word, Function.identity()));

  private static final Pattern VERSION_WITH_HISTORY = Pattern.compile("(.*)\\+history\\.([0-9a-f]{16})\\.([0-9a-f]{16})");

  private ManifestJson() {}

  /**
   * A manifest with what protects it.
   *
   * @param mac of the manifest without it, hexadecimal; in encrypted repositories only
   * @param extensions which this release does not write, but which the MAC covers
   */
  record Document(BackupManifest manifest, Optional<String> mac, Optional<JsonObject> extensions) {
    Document(BackupManifest manifest, Optional<String> mac) {
      this(manifest, mac, Optional.empty());
    }
  }

  static byte[] encode(BackupManifest manifest, Optional<String> mac) {
    ByteArrayOutputStream document = new ByteArrayOutputStream();
    encode(new Document(manifest, mac), document::writeBytes);
    return document.toByteArray();
  }

  /** Passes the document on in small pieces. */
  static void encode(Document document, Consumer<byte[]> bytes) {
    BackupManifest manifest = document.manifest();
    Consumer<String> out = text -> bytes.accept(text.getBytes(StandardCharsets.UTF_8));
    JsonObject json = new JsonObject();
    json.addProperty("formatVersion", formatOf(manifest));
    json.addProperty("id", manifest.id());
    json.addProperty("type", manifest.type().word());
    json.add("source", source(manifest.source()));
    json.addProperty("startedAt", manifest.startedAt().toString());
    json.addProperty("completedAt", manifest.completedAt().toString());
    json.add("span", span(manifest.span()));
    json.add("contentHash", contentHash(manifest.contentHash()));
    manifest.previous().ifPresent(previous -> json.add("previous", previous(previous)));
    String before = json.toString();
    out.accept(before.substring(0, before.length() - 1));
    list("segments", manifest.segments(), ManifestJson::segment, out);
    list("log", manifest.log(), ManifestJson::chunk, out);
    JsonObject after = new JsonObject();
    manifest.state().ifPresent(state -> after.add("state", state(state)));
    after.addProperty("bytes", manifest.bytes());
    after.addProperty("newBytes", manifest.newBytes());
    document.extensions().ifPresent(value -> after.add("extensions", value));
    document.mac().ifPresent(value -> after.addProperty("mac", value));
    out.accept("," + after.toString().substring(1));
  }

  private static int formatOf(BackupManifest manifest) {
    return manifest.hasCompressedObjects() ? FORMAT_COMPRESSED : FORMAT_PLAIN;
  }

  private static void addObject(JsonObject json, ObjectReference object) {
    json.addProperty("hex", object.hex());
    json.addProperty("bytes", object.bytes());
    if (object.isCompressed()) {
      json.addProperty("compressedBytes", object.compressedBytes());
    }
  }

  private static long compressedBytes(JsonFields json) throws MalformedException {
    return json.has("compressedBytes") ? json.number("compressedBytes") : 0;
  }

  private static JsonObject source(Source source) {
    JsonObject json = new JsonObject();
    json.addProperty("clusterId", source.clusterId());
    json.addProperty("memberId", source.memberId());
    json.addProperty("memberName", source.memberName());
    json.addProperty("kvorumVersion", source.kvorumVersion() + source.history().map(history -> "+history." + history.id() + "." + history.origin()).orElse(""));
    json.addProperty("featureLevel", source.featureLevel());
    return json;
  }

  private static JsonObject span(Span span) {
    JsonObject json = new JsonObject();
    json.addProperty("fromIndex", span.fromIndex());
    json.addProperty("toIndex", span.toIndex());
    json.addProperty("term", span.term());
    json.addProperty("fromRevision", span.fromRevision());
    json.addProperty("toRevision", span.toRevision());
    json.addProperty("fromTime", span.fromTime().toString());
    json.addProperty("toTime", span.toTime().toString());
    json.addProperty("compactRevision", span.compactRevision());
    return json;
  }

  private static JsonObject contentHash(ContentHash hash) {
    JsonObject json = new JsonObject();
    json.addProperty("hash", hash.hash());
    json.addProperty("revision", hash.revision());
    json.addProperty("compactRevision", hash.compactRevision());
    return json;
  }

  private static JsonObject previous(Previous previous) {
    JsonObject json = new JsonObject();
    json.addProperty("id", previous.id());
    json.addProperty("sha256", previous.sha256());
    return json;
  }

  private static JsonObject segment(Segment segment) {
    JsonObject json = new JsonObject();
    json.addProperty("name", segment.name());
    addObject(json, segment);
    json.addProperty("firstRevision", segment.firstRevision());
    json.addProperty("lastRevision", segment.lastRevision());
    return json;
  }

  private static JsonObject chunk(LogChunk chunk) {
    JsonObject json = new JsonObject();
    addObject(json, chunk);
    json.addProperty("firstIndex", chunk.firstIndex());
    json.addProperty("lastIndex", chunk.lastIndex());
    json.addProperty("firstRevision", chunk.firstRevision());
    json.addProperty("lastRevision", chunk.lastRevision());
    json.addProperty("firstTime", chunk.firstTime().toString());
    json.addProperty("lastTime", chunk.lastTime().toString());
    json.addProperty("previousHex", chunk.previousHex());
    return json;
  }

  private static JsonObject state(State state) {
    JsonObject json = new JsonObject();
    addObject(json, state);
    return json;
  }

  private static <T> void list(String name, List<T> items, Function<T, JsonObject> encode, Consumer<String> out) {
    out.accept(",\"" + name + "\":[");
    String separator = "";
    for (T item : items) {
      out.accept(separator + encode.apply(item));
      separator = ",";
    }
    out.accept("]");
  }

  static Document decode(byte[] document) throws MalformedException, IOException {
    return decode(new ByteArrayInputStream(document));
  }

  /** Reads the stream to its end. The result takes at most about twice the size of the document. */
  static Document decode(InputStream document) throws MalformedException, IOException {
    List<Segment> segments = new ArrayList<>();
    List<LogChunk> log = new ArrayList<>();
    JsonStream stream = new JsonStream(document);
    JsonFields json = stream.fields();
    try {
      stream.read(Map.of("segments", entry -> segments.add(segment(entry)), "log", entry -> log.add(chunk(entry))));
    } catch (MalformedException malformed) {
      // A newer format is the better explanation of an unknown entry.
      if (json.has("formatVersion")) {
        version(json);
      }
      throw malformed;
    }
    int version = version(json);
    json.list("segments");
    json.list("log");
    BackupManifest manifest =
        new BackupManifest(
            json.text("id"),
            json.one(TYPES::get, "type"),
            source(json.fields("source")),
            json.time("startedAt"),
            json.time("completedAt"),
            span(json.fields("span")),
            contentHash(json.fields("contentHash")),
            json.has("previous") ? Optional.of(previous(json.fields("previous"))) : Optional.empty(),
            segments,
            log,
            json.has("state") ? Optional.of(state(json.fields("state"))) : Optional.empty(),
            json.number("bytes"),
            json.number("newBytes"));
    Optional<String> mac = json.has("mac") ? Optional.of(json.hex("mac")) : Optional.empty();
    Optional<JsonObject> extensions = json.has("extensions") ? Optional.of(json.fields("extensions").unread()) : Optional.empty();
    json.end();
    if (version != formatOf(manifest)) {
      throw new MalformedException("format version " + version + " does not match the compression of its objects");
    }
    Optional<String> problem = ManifestRules.problem(manifest);
    if (problem.isPresent()) {
      throw new MalformedException(problem.get());
    }
    return new Document(manifest, mac, extensions);
  }

  private static int version(JsonFields json) throws MalformedException {
    int version = json.smallNumber("formatVersion");
    if (version != FORMAT_PLAIN && version != FORMAT_COMPRESSED) {
      throw new MalformedException("format version " + version + " is not supported; this version of Kvorum reads format versions up to " + FORMAT_COMPRESSED);
    }
    return version;
  }

  private static Source source(JsonFields json) throws MalformedException {
    String version = json.text("kvorumVersion");
    Matcher parts = VERSION_WITH_HISTORY.matcher(version);
    Optional<History> history = parts.matches() ? Optional.of(new History(parts.group(2), parts.group(3))) : Optional.empty();
    Source source =
        new Source(
            json.text("clusterId"), json.text("memberId"), json.text("memberName"), history.isPresent() ? parts.group(1) : version, json.smallNumber("featureLevel"), history);
    json.end();
    return source;
  }

  private static Span span(JsonFields json) throws MalformedException {
    Span span =
        new Span(
            json.number("fromIndex"),
            json.number("toIndex"),
            json.number("term"),
            json.number("fromRevision"),
            json.number("toRevision"),
            json.time("fromTime"),
            json.time("toTime"),
            json.number("compactRevision"));
    json.end();
    return span;
  }

  private static ContentHash contentHash(JsonFields json) throws MalformedException {
    ContentHash hash = new ContentHash(json.number("hash"), json.number("revision"), json.number("compactRevision"));
    json.end();
    return hash;
  }

  private static Previous previous(JsonFields json) throws MalformedException {
    Previous previous = new Previous(json.text("id"), json.hex("sha256"));
    json.end();
    return previous;
  }

  private static Segment segment(JsonFields json) throws MalformedException {
    Segment segment = new Segment(json.text("name"), json.hex("hex"), json.number("bytes"), compressedBytes(json), json.number("firstRevision"), json.number("lastRevision"));
    json.end();
    return segment;
  }

  private static LogChunk chunk(JsonFields json) throws MalformedException {
    LogChunk chunk =
        new LogChunk(
            json.hex("hex"),
            json.number("bytes"),
            compressedBytes(json),
            json.number("firstIndex"),
            json.number("lastIndex"),
            json.number("firstRevision"),
            json.number("lastRevision"),
            json.time("firstTime"),
            json.time("lastTime"),
            json.text("previousHex"));
    json.end();
    return chunk;
  }

  private static State state(JsonFields json) throws MalformedException {
    State state = new State(json.hex("hex"), json.number("bytes"), compressedBytes(json));
    json.end();
    return state;
  }
}
