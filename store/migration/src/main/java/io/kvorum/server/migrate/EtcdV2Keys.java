package io.kvorum.server.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.client.LimitedInput;
import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The keys that clients have written through etcd's v2 API. They are not in the database, but in
 * the newest {@code *.snap} file and the later entries of the WAL. Conditions and TTLs are not
 * evaluated, so a key counts until a committed, unconditional request deletes it. The names take
 * less memory here than they took in etcd.
 */
public final class EtcdV2Keys {
  /** The directories /0 and /2 hold the members and the v2 users. */
  private static final String KEY_SPACE = "/1";

  private static final int NAMED_MAX = 5;
  private static final int METHOD = 2;
  private static final int PATH = 3;
  private static final int DIRECTORY = 5;
  private static final int PREVIOUS_VALUE = 6;
  private static final int PREVIOUS_INDEX = 7;
  private static final int RECURSIVE = 12;

  private final TreeSet<String> paths = new TreeSet<>();

  private EtcdV2Keys() {}

  /** Reads the keys of the member whose directory {@code member/snap} is given. */
  public static EtcdV2Keys read(Path snap, EtcdWal wal) throws IOException {
    EtcdV2Keys keys = new EtcdV2Keys();
    keys.readSnapshot(
        snap, "%016x-%016x.snap".formatted(wal.snapshot().term(), wal.snapshot().index()));
    for (long index = wal.snapshot().index() + 1; index <= wal.lastIndex(); index++) {
      EtcdWal.Entry entry = wal.entry(index);
      if (!entry.confChange()) {
        keys.apply(entry.data(), index <= wal.hardState().commit());
      }
    }
    return keys;
  }

  /** Refuses to continue if there are keys, and names the first ones. */
  public void requireNone() throws RefusedFileException {
    if (!paths.isEmpty()) {
      String named =
          paths.stream()
              .limit(NAMED_MAX)
              .map(path -> path.substring(KEY_SPACE.length()))
              .collect(Collectors.joining(", "));
      String more = paths.size() > NAMED_MAX ? " and " + (paths.size() - NAMED_MAX) + " more" : "";
      throw new RefusedFileException(
          "the data directory has keys of etcd's v2 API, which Kvorum does not serve: "
              + named
              + more
              + ". Move the applications that use them to the v3 API, and then pass --drop-v2-keys"
              + " to continue without these keys");
    }
  }

  private void readSnapshot(Path snap, String newestCommitted) throws IOException {
    Optional<Path> newest;
    try (Stream<Path> files = CheckedFiles.isDirectory(snap) ? Files.list(snap) : Stream.empty()) {
      newest =
          files
              .filter(file ->
                  file.toString().endsWith(".snap")
                      && file.compareTo(snap.resolve(newestCommitted)) <= 0)
              .max(Comparator.naturalOrder());
    }
    if (newest.isEmpty()) {
      return;
    }
    long bytesMax = (Runtime.getRuntime().maxMemory() / 4) >> 20 << 20;
    try (InputStream in =
        new LimitedInput(Files.newInputStream(newest.get()), newest.get().toString(), bytesMax)) {
      // The file holds a checksum and a Raft snapshot, whose data is the v2 store as JSON.
      // Each parser copies its input, and a third copy would not fit the heap.
      ByteString snapshot = new ProtoFields(UnknownFieldSet.parseFrom(in)).bytes(2);
      ByteString store = ProtoFields.parse(snapshot).bytes(1);
      if (!store.isEmpty()) {
        readNode(new JsonReader(new InputStreamReader(store.newInput(), UTF_8)));
      }
    } catch (LimitedInput.TooLargeException tooLarge) {
      throw new RefusedFileException(
          tooLarge.getMessage()
              + ", a quarter of the heap; give the process more memory, or pass --drop-v2-keys if"
              + " no application uses etcd's v2 API");
    } catch (IOException | IllegalStateException unreadable) {
      throw new RefusedFileException(
          newest.get()
              + " cannot be read, and may have keys of etcd's v2 API; pass --drop-v2-keys if no"
              + " application uses that API");
    }
  }

  /** Reads the store or one of its nodes. The reader limits the depth. */
  private void readNode(JsonReader json) throws IOException {
    String path = "";
    boolean directory = false;
    json.beginObject();
    while (json.hasNext()) {
      String field = json.nextName();
      if (field.equals("Root")) {
        readNode(json);
      } else if (field.equals("Path")) {
        path = json.nextString();
      } else if (field.equals("Children") && json.peek() == JsonToken.BEGIN_OBJECT) {
        directory = true;
        json.beginObject();
        while (json.hasNext()) {
          var _ = json.nextName();
          readNode(json);
        }
        json.endObject();
      } else {
        json.skipValue();
      }
    }
    json.endObject();
    if (!directory) {
      add(path);
    }
  }

  private void apply(ByteString entry, boolean committed) {
    ProtoFields request;
    try {
      request = ProtoFields.parse(entry);
    } catch (InvalidProtocolBufferException malformed) {
      return; // EtcdEntryTranslator refuses such an entry unless the database has applied it.
    }
    String method = request.bytes(METHOD).toStringUtf8();
    String path = request.bytes(PATH).toStringUtf8();
    boolean conditional =
        !request.bytes(PREVIOUS_VALUE).isEmpty() || request.number(PREVIOUS_INDEX) != 0;
    if (method.equals("PUT") && request.number(DIRECTORY) == 0) {
      add(path);
    } else if (method.equals("POST")) {
      add(path + "/*"); // etcd chooses the name when it applies the request.
    } else if (method.equals("DELETE") && committed && !conditional && !path.equals(KEY_SPACE)) {
      paths.remove(path);
      if (request.number(RECURSIVE) != 0) {
        paths.subSet(path + '/', path + (char) ('/' + 1)).clear();
      }
    }
  }

  private void add(String path) {
    if (path.startsWith(KEY_SPACE + "/")) {
      paths.add(path);
    }
  }
}
