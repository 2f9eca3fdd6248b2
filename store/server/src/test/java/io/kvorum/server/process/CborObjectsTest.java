package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands on objects that kube-apiserver has stored as CBOR. */
class CborObjectsTest {
  @TempDir Path temp;
  private UndoWorld world;

  @BeforeEach
  void start() throws Exception {
    world = new UndoWorld(temp.resolve("member"));
  }

  @AfterEach
  void stop() throws Exception {
    world.close();
  }

  /** Encodes short texts as byte strings, as the API server does. */
  private static String strings(String... texts) {
    StringBuilder encoded = new StringBuilder();
    for (String text : texts) {
      encoded.append((char) (0x40 + text.length())).append(text);
    }
    return encoded.toString();
  }

  private long put(String kind, String name, String data) {
    String object =
        "\u00d9\u00d9\u00f7\u00a4"
            + strings("data", data, "kind", kind, "apiVersion", "example.com/v1", "metadata")
            + "\u00a2"
            + strings("name", name, "uid", name);
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("/k/" + name));
    put.setValue(ByteString.copyFrom(object, StandardCharsets.ISO_8859_1));
    return world.kv.put(put.build()).getHeader().getRevision();
  }

  @Test
  void historyNamesComparesAndHidesThem() throws Exception {
    put("Widget", "w", "small");
    put("Widget", "w", "large");
    put("Secret", "s", "hunter2");
    assertThat(world.run("history /k/ --prefix --diff").output())
        .contains("Widget w", "- data: \"small\"", "+ data: \"large\"", "+ data: (hidden)")
        .doesNotContain("hunter2");
  }

  @Test
  void undoGivesEachItsOwnRevision() throws Exception {
    put("Widget", "a", "");
    put("Widget", "b", "");
    long good = put("Widget", "c", "");
    world.delete("/k/");
    world.run("undo /k/ --prefix --apply --rev=" + good).output();
    assertThat(world.pairs("/k/", 0))
        .map(KeyValue::getModRevision)
        .hasSize(3)
        .doesNotHaveDuplicates();
  }
}
