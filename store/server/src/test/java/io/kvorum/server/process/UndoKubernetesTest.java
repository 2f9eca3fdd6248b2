package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.mvccpb.KeyValue;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands on values in the formats of kube-apiserver. */
class UndoKubernetesTest {
  private static final String DELETING = field(9, "\b\1");
  private static final String ENCRYPTED = "k8s:enc:aescbc:v1:key1:ciphertext";
  private static final String WIDGET =
      "{'apiVersion':'example.com/v1','kind':'Widget','metadata':{'name':'w','uid':'u'}}"
          .replace('\'', '"');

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

  /** Encodes a short protobuf field. */
  private static String field(int number, String content) {
    return "" + (char) (number << 3 | 2) + (char) content.length() + content;
  }

  private static String object(String kind, String name, String metadata, String rest) {
    String raw = field(1, field(1, name) + field(5, name) + metadata) + rest;
    return "k8s\0" + field(1, field(1, "v1") + field(2, kind)) + field(2, raw);
  }

  private long putSixObjects() {
    long revision = 0;
    for (String value : List.of(object("ConfigMap", "c", "", ""), WIDGET, ENCRYPTED)) {
      world.put("/k/a" + revision, value);
      revision = world.put("/k/b" + revision, value);
    }
    return revision;
  }

  @Test
  void undoGivesEachObjectItsOwnRevision() throws Exception {
    long good = putSixObjects();
    long deleted = world.delete("/k/").getHeader().getRevision();
    String done = world.run("undo /k/ --prefix --apply --rev=" + good).output();
    assertThat(world.pairs("/k/", 0))
        .map(KeyValue::getModRevision)
        .hasSize(6)
        .doesNotHaveDuplicates();
    world.runPrinted(done).output();
    assertThat(world.pairs("/k/", 0)).isEmpty();
    assertThat(world.put("next", "")).isEqualTo(deleted + 6 + 6 + 1);
  }

  @Test
  void mirrorGivesEachObjectItsOwnRevision() throws Exception {
    try (UndoWorld copy = new UndoWorld(temp.resolve("copy"))) {
      String mirror = "mirror --until-caught-up --destination=" + copy.member.url;
      putSixObjects();
      world.run(mirror).output();
      assertThat(copy.pairs("/k/", 0))
          .map(KeyValue::getModRevision)
          .hasSize(6)
          .doesNotHaveDuplicates();
      putSixObjects();
      world.delete("/k/a0");
      world.delete("/k/b0");
      world.run(mirror).output();
      assertThat(copy.run("history /k/ --prefix").output().lines().skip(1))
          .map(line -> line.substring(0, 8))
          .hasSize(14)
          .doesNotHaveDuplicates();
    }
  }

  @Test
  void manifestsThatAnApplicationStoresStayAtomic() throws Exception {
    world.put("m/a", WIDGET.replace("uid", "other"));
    long good = world.put("m/b", WIDGET.substring(0, 40));
    world.delete("m/");
    assertThat(world.run("undo m/ --prefix --rev=" + good).output()).contains("(atomic)");
  }

  @Test
  void objectsAreNamedWithoutTheirData() throws Exception {
    putSixObjects();
    world.put("/k/s", object("Secret", "db\033", field(3, "shop"), field(2, "hunter2")));
    long marked = world.put("/k/n", object("Namespace", "shop", DELETING, ""));
    world.delete("/k/");
    CommandRun preview = world.run("undo /k/ --prefix --rev=" + marked);
    for (String output : List.of(world.run("history /k/ --prefix").output(), preview.output())) {
      assertThat(output)
          .contains("Secret shop/db?", "Widget w", "Namespace shop, being deleted", "Encrypted by")
          .doesNotContain("hunter2");
    }
    assertThat(preview.err()).contains("Kubernetes will delete");
  }
}
