package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands on values in the formats of kube-apiserver. */
class UndoKubernetesTest {
  private static final String DELETING = field(9, "\b\1");
  private static final String CRD =
      "apiextensions.k8s.io/customresourcedefinitions/widgets.example.com";
  private static final String CLUSTER_IP = field(2, (char) 0x92 + "\1\b10.0.0.7");
  private static final String ENCRYPTED = "k8s:enc:aescbc:v1:key1:ciphertext";
  private static final String WIDGET =
      "{'apiVersion':'example.com/v1','kind':'Widget','metadata':{'name':'w','uid':'u'}}"
          .replace('\'', '"');

  /** Only the metadata of other kinds is read. */
  private static final Map<String, String> KINDS =
      Map.of(
          "persistentvolumes",
          "PersistentVolume",
          "persistentvolumeclaims",
          "PersistentVolumeClaim",
          "services",
          "Service");

  @TempDir Path temp;
  private UndoWorld world;

  @BeforeEach
  void start() throws Exception {
    world = new UndoWorld(temp.resolve("member"));
    world.kubernetesFlags += " --controller-manager-restarted";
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
      world.delete("/k/");
      world.run(mirror).output();
      assertThat(copy.run("history /k/ --prefix").output().lines().skip(1))
          .map(line -> line.substring(0, 8))
          .hasSize(22)
          .doesNotHaveDuplicates();
    }
  }

  @Test
  void delGivesEachObjectItsOwnRevisionAndOtherKeysOne() throws Exception {
    world.put("/k/0", "plain");
    world.put("/l/a", "plain");
    world.put("/l/b", "plain");
    long before = putSixObjects();
    assertThat(world.run("del /k/ --prefix --prev-kv").output())
        .startsWith("7\n/k/0\nplain\n")
        .contains(ENCRYPTED);
    assertThat(world.run("del /l/ --prefix").output()).isEqualTo("2\n");
    assertThat(putSixObjects()).isEqualTo(before + 7 + 1 + 6);
    assertThat(world.run("del /k/ --prefix --atomic").output()).isEqualTo("6\n");
    assertThat(world.put("next", "")).isEqualTo(before + 7 + 1 + 6 + 2);
  }

  @Test
  void delIsAtomicForAnApplicationsCopiesOfObjects() throws Exception {
    world.put("/copies/other-name", WIDGET);
    world.put("/copies/other-name-2", object("ConfigMap", "c", "", ""));
    long before = world.put("/copies/w", WIDGET.replace("}}", ",\"resourceVersion\":\"7\"}}"));
    CommandRun run = world.run("del /copies/ --prefix");
    assertThat(run.output()).isEqualTo("3\n");
    assertThat(run.err()).isEmpty();
    assertThat(world.put("next", "")).isEqualTo(before + 2);

    world.put("/k/widgets/a/w", WIDGET);
    before = world.put("/k/widgets/b/w", WIDGET);
    assertThat(world.run("del /k/ --prefix").error(0)).contains("not atomic");
    assertThat(world.put("next", "")).isEqualTo(before + 3);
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
    String data = field(2, field(1, "password") + field(2, "hunter2"));
    world.put("/k/s", object("Secret", "db\033", field(3, "shop"), data));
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

  @Test
  void aDiffShowsTheChangedFieldsAndLinesAlsoFromABackup() throws Exception {
    world.put("/k/text", "a\nb\nc\nd");
    world.put("/k/w", WIDGET);
    long good = world.put("/k/c", object("ConfigMap", "c", "", entry(2, "mode", "slow")));
    world.put("/k/text", "a\nc\n\033\nd");
    world.put("/k/w", WIDGET.replace("}}", "},\"spec\":{\"sizes\":[1.50]}}"));
    world.put("/k/c", object("ConfigMap", "c", "", entry(2, "mode", "fast")));
    String history = "history /k/ --prefix --rev=" + (good + 1);
    assertThat(diff(history)).isEmpty();
    assertThat(diff("undo /k/c --diff --rev=" + good))
        .containsExactly("- data.mode: 'fast'", "+ data.mode: 'slow'");
    var changes =
        List.of(
            "- 'b'",
            "+ '\\x1b'",
            "+ spec.sizes[0]: '1.50'",
            "- data.mode: 'slow'",
            "+ data.mode: 'fast'");
    assertThat(diff(history + " --diff")).isEqualTo(changes);
    world.run("backup --destination=" + temp.resolve("backups")).output();
    world.compact();
    assertThat(diff(history + " --diff --from-backup=" + temp.resolve("backups")))
        .isEqualTo(changes);
  }

  @Test
  void theValuesOfSecretsAppearOnlyOnRequest() throws Exception {
    String applied = entry(12, "kubectl.kubernetes.io/last-applied-configuration", "hunter2");
    world.put("/k/secrets/s", object("Secret", "s", applied, entry(2, "pin", "hunter2")));
    world.put(
        "/k/manifest",
        "{\"apiVersion\":\"v1\",\"stringData\":{\"a\":\"hunter2\"},\"kind\":\"Secret\"}");
    long good = world.put("/registry/secrets/shop/other-format", "hunter2");
    world.delete("/");
    for (String command :
        List.of(
            "history / --prefix",
            "undo / --prefix --rev=" + good,
            "undo --kubernetes secret/s --etcd-prefix=/k")) {
      for (String flags : List.of("", " -w json", " --diff", " --diff -w json")) {
        assertThat(world.run(command + flags).output())
            .doesNotContain("hunter2", "aHVudGVy", "\"value\"");
      }
      assertThat(diff(command + " --diff"))
          .contains("+ data.pin: (hidden)", "+ metadata.name: 's'");
      assertThat(world.run(command + " --diff --show-secrets").output())
          .contains("+ data.pin: \"aHVudGVyMg==\"", "configuration: \"hunter2\"")
          .doesNotContain("--show-secrets");
    }
    assertThat(world.run("history / --prefix -w json").error(0)).contains("add --show-secrets");
    CommandRun whole = world.run("history / --prefix -w json --show-secrets");
    assertThat(whole.output()).contains("\"value\":\"aHVudGVyMg==\"");
    assertThat(whole.err()).isEmpty();
  }

  private static String entry(int number, String key, String value) {
    return field(number, field(1, key) + field(2, value));
  }

  private List<String> diff(String command) throws Exception {
    var lines = world.run(command).output().lines().filter(line -> line.matches(" {4}[-+(].*"));
    return lines.map(line -> line.strip().replace('"', '\'')).toList();
  }

  private void put(String key, String metadata, String rest) {
    String kind = KINDS.getOrDefault(key.replaceFirst("/.*", ""), "Kind");
    String value = object(kind, key.replaceFirst(".*/", ""), metadata, rest);
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("/registry/" + key));
    world.kv.put(put.setValue(ByteString.copyFrom(value, StandardCharsets.ISO_8859_1)).build());
  }

  private static String controller(String kind, String name, String uid) {
    return field(13, field(1, kind) + field(3, name) + field(4, uid) + "0\1");
  }

  /** Deletes as Kubernetes does: it marks the container, empties it, and then removes it. */
  private void deleteContainer(String key, String content) {
    put(key, DELETING, "");
    created(0).stream()
        .filter(it -> it.contains(content))
        .forEach(it -> world.delete("/registry/" + it));
    put(key, DELETING, "");
    world.delete("/registry/" + key);
  }

  private List<String> created(long after) {
    return world.pairs("/registry/", 0).stream()
        .filter(pair -> pair.getModRevision() > after)
        .sorted(Comparator.comparingLong(KeyValue::getModRevision))
        .map(pair -> pair.getKey().toStringUtf8().replace("/registry/", ""))
        .toList();
  }

  private void createShop() {
    put(CRD, "", "");
    put("namespaces/shop", "", "");
    put("serviceaccounts/shop/default", "", "");
    put("deployments/shop/web", "", "");
    put("replicasets/shop/web-1", controller("Deployment", "web", "web"), "");
    put("events/shop/e", "", "");
    put("persistentvolumes/pv", "", field(2, field(4, field(4, "data")) + field(5, "Retain")));
    put("persistentvolumeclaims/shop/data", "", field(2, field(3, "pv")));
    put("services/specs/shop/front", "", CLUSTER_IP);
    put("configmaps/shop/owned", controller("Widget", "w", "u"), "");
    world.put("/registry/example.com/widgets/shop/w", WIDGET);
    world.put("/registry/secrets/shop/s", ENCRYPTED);
  }

  @Test
  void aNamespaceComesBackInOrderAfterACompactionAndAnInterruption() throws Exception {
    String backUp = "backup --destination=" + temp.resolve("backups");
    world.run(backUp).output();
    createShop();
    put("configmaps/other/shop", "", "");
    deleteContainer("namespaces/shop", "/shop/");
    world.delete("/registry/configmaps/other/shop");
    world.compact();
    long before = world.put("/registry/secrets/other/new", ENCRYPTED);
    String undo = "undo --kubernetes namespace/shop --scratch=" + temp;
    assertThat(world.run(undo).error(1)).contains("--from-backup");
    undo += " --from-backup=" + temp.resolve("backups");
    assertThat(world.run(undo).output()).contains("9 to create", "shop/s (unread");

    // The proxy cannot serve the WAL.
    world.run(backUp + " --type=delta").output();
    world.interveneOnce(txn -> {
      world.kv.txn(txn);
      put("serviceaccounts/shop/default", "", field(2, "updated"));
      throw Status.ABORTED.asRuntimeException();
    });
    String preview = world.run(undo).output();
    world.runPrinted(preview).error(1);
    world.compact();
    world.runPrinted(preview).output();
    assertThat(created(before - 1))
        .containsExactly(
            "secrets/other/new",
            "serviceaccounts/shop/default",
            "namespaces/shop",
            "persistentvolumeclaims/shop/data",
            "services/specs/shop/front",
            "example.com/widgets/shop/w",
            "secrets/shop/s",
            "deployments/shop/web",
            "configmaps/shop/owned",
            "replicasets/shop/web-1");
    assertThat(world.values("/registry/namespaces/", 0).values())
        .containsExactly(object("Kind", "shop", "", ""));
  }

  @Test
  void aRetypedCommandFindsItsPlanAfterTheDeletionIsCompacted() throws Exception {
    createShop();
    deleteContainer("namespaces/shop", "/shop/");
    long before = world.put("other", "");
    world.interveneOnce(txn -> {
      world.kv.txn(txn);
      throw Status.ABORTED.asRuntimeException();
    });
    String undo = "undo --apply --scratch=" + temp + " --kubernetes namespace/";
    world.run(undo + "shop").error(1);
    world.compact();
    assertThat(world.run(undo + "shoq").error(1)).contains("no finished deletion");
    assertThat(created(before)).hasSize(1);
    world.run(undo + "shop").output();
    assertThat(created(before)).hasSize(9);
  }

  @Test
  void aContinuedRunChecksAgainWhatIsSafeAndKeepsWhatItLeavesOut() throws Exception {
    createShop();
    deleteContainer("namespaces/shop", "/shop/");
    world.interveneOnce(txn -> {
      throw Status.ABORTED.asRuntimeException();
    });
    String preview = world.run("undo --kubernetes ns/shop --scratch=" + temp).output();
    world.runPrinted(preview).error(1);
    put("services/specs/other/new", "", CLUSTER_IP);
    world.compact();
    CommandRun continued = world.runPrinted(preview);
    assertThat(continued.error(3)).contains("the changes stay in");
    assertThat(continued.out()).contains("front (another Service");
    assertThat(created(0))
        .contains("deployments/shop/web")
        .doesNotContain("services/specs/shop/front");
    long freed = world.delete("/registry/services/specs/other/").getHeader().getRevision();
    world.runPrinted(preview).output();
    assertThat(created(freed)).containsExactly("services/specs/shop/front");
  }

  @Test
  void aContinuedRunWritesNothingIntoANamespaceThatWasDeletedAgain() throws Exception {
    createShop();
    deleteContainer("namespaces/shop", "/shop/");
    world.interveneOnce(txn -> {
      throw Status.ABORTED.asRuntimeException();
    });
    String preview = world.run("undo --kubernetes ns/shop --scratch=" + temp).output();
    world.runPrinted(preview).error(1);
    deleteContainer("namespaces/shop", "/shop/");
    world.runPrinted(preview).error(3);
    assertThat(created(0)).noneMatch(key -> key.contains("shop"));
  }

  @Test
  void thePreviewNamesEarlierDeletionsInTheSelection() throws Exception {
    createShop();
    world.delete("/registry/events/");
    deleteContainer("namespaces/shop", "/shop/");
    String undo = "undo --kubernetes ns/shop";
    assertThat(world.run(undo).error(0)).doesNotContain("earlier");
    put("namespaces/shop", "", "");
    deleteContainer("namespaces/shop", "/shop/");
    CommandRun second = world.run(undo);
    assertThat(second.output()).contains("1 to create");
    assertThat(second.err()).contains("earlier");
    String advised = second.err().replaceFirst("(?s).*( --rev=\\d+).*", "$1");
    assertThat(world.run(undo + advised).output()).contains("9 to create");
  }

  @Test
  void anObjectThatIsNotGoneIsNotTakenForATypingError() throws Exception {
    createShop();
    assertThat(world.run("undo --kubernetes ns/shop").error(1)).contains("shop exists");
    put("namespaces/shop", DELETING, "");
    assertThat(world.run("undo --kubernetes ns/shop").error(1)).contains("finalizers");
  }

  @Test
  void whatExistsOrCannotComeBackSafelyIsNamedAndLeftOut() throws Exception {
    createShop();
    deleteContainer("namespaces/shop", "/shop/");
    world.delete("/registry/persistentvolumes/");
    world.delete("/registry/" + CRD);
    put("services/specs/other/new", "", CLUSTER_IP);
    long before = world.put("/registry/secrets/shop/s", ENCRYPTED + "newer");
    CommandRun run = world.run("undo --kubernetes ns/shop --apply");
    run.error(3);
    assertThat(run.out())
        .contains(
            "replaced /registry/secrets/shop/s",
            "data (its volume is gone",
            "front (another Service",
            "w (its namespace or CRD",
            "owned (its owner is gone");
    assertThat(created(before))
        .containsExactly(
            "serviceaccounts/shop/default",
            "namespaces/shop",
            "deployments/shop/web",
            "replicasets/shop/web-1");
  }

  @Test
  void encryptedObjectsAreOrderedByTypeAndSurviveAnInterruption() throws Exception {
    List<String> order =
        List.of(
            "namespaces/shop",
            "example.com/widgets/shop/w",
            "serviceaccounts/shop/ci",
            "services/specs/shop/web",
            "secrets/shop/token",
            "deployments/shop/web",
            "endpointslices/shop/web-1",
            "statefulsets/shop/db",
            "pods/shop/web-debug");
    List<String> remade =
        List.of(
            "replicasets/shop/web-5d9c7b",
            "pods/shop/web-5d9c7b-x2x4z",
            "pods/shop/db-0",
            "controllerrevisions/shop/db-7f6d58",
            "endpointslices/shop/web-k8w2p");
    order.forEach(key -> world.put("/registry/" + key, ENCRYPTED));
    remade.forEach(key -> world.put("/registry/" + key, ENCRYPTED));
    long good = world.delete("/registry/").getHeader().getRevision() - 1;
    long before = world.put("/registry/" + CRD, ENCRYPTED);
    world.interveneOnce(txn -> {
      world.kv.txn(txn);
      world.put("/registry/namespaces/shop", ENCRYPTED + "updated");
      throw Status.ABORTED.asRuntimeException();
    });
    String preview =
        world.run("undo --kubernetes ns/shop --scratch=" + temp + " --rev=" + good).output();
    world.runPrinted(preview).error(1);
    assertThat(world.runPrinted(preview).output()).contains("exists /registry/namespaces/shop");
    assertThat(created(before)).isEqualTo(order);
  }

  @Test
  void aCrdAndOneObjectComeBackAlone() throws Exception {
    createShop();
    deleteContainer(CRD, "/widgets/");
    world.delete("/registry/deployments/");
    long before = world.delete("/registry/services/").getHeader().getRevision();
    world.run("undo --kubernetes crd/widgets.example.com --apply").output();
    world.run("undo --kubernetes Service/shop/front --apply").output();
    assertThat(world.run("undo --kubernetes deploy/shop/web").output()).contains("1 to create");
    assertThat(created(before))
        .containsExactly(CRD, "example.com/widgets/shop/w", "services/specs/shop/front");
  }

  @Test
  void anEncryptedNamespaceNeedsAPreviewAndAnEncryptedOwnerComesFirst() throws Exception {
    createShop();
    world.put("/registry/example.com/widgets/shop/w", ENCRYPTED);
    world.put("/registry/example.com/widgets/other/w", ENCRYPTED);
    long good = world.put("/registry/namespaces/shop", ENCRYPTED);
    List.of("configmaps/", "example.com/widgets/shop/", "namespaces/")
        .forEach(key -> world.delete("/registry/" + key));
    assertThat(world.run("undo --kubernetes ns/shop --apply").error(2))
        .contains("encrypted", "--rev");
    world.run("undo --kubernetes ns/shop --apply --rev=" + good).output();
    assertThat(created(good))
        .containsExactly("namespaces/shop", "example.com/widgets/shop/w", "configmaps/shop/owned");
  }

  @Test
  void theUserChoosesWhichChangeBeganTheDeletionOfAnEncryptedNamespace() throws Exception {
    String shop = "/registry/namespaces/shop";
    createShop();
    world.put(shop, ENCRYPTED + "labelled");
    world.put("/registry/pods/shop/bare", ENCRYPTED);
    long good = world.put("/registry/secrets/shop/s", ENCRYPTED + "rotated");
    world.put(shop, ENCRYPTED + "marked");
    world.delete("/registry/pods/");
    long second = world.put(shop, ENCRYPTED + "without pods");
    world.put("/registry/secrets/other/new", ENCRYPTED);
    world.put("/registry/secrets/shop/s", ENCRYPTED + "marked");
    world.put(shop, ENCRYPTED + "with finalizers");
    world.delete("/registry/secrets/shop/");
    world.delete(shop);

    CommandRun undecided = world.run("undo --kubernetes ns/shop --scratch=" + temp);

    assertThat(undecided.error(3)).contains("is an estimate");
    assertThat(undecided.out()).doesNotContain("--apply");
    List<String> choices = UndoWorld.choices(undecided.out());
    assertThat(choices).hasSize(2).last().asString().contains("--rev=" + (second - 1) + " ");
    CommandRun preview = world.runPrinted(choices.getFirst());
    assertThat(preview.output()).contains("Source: revision " + good + " ");
    world.runPrinted(preview.output()).output();
    assertThat(world.values("/registry/", 0))
        .containsAllEntriesOf(world.values("/registry/", good));
  }

  @Test
  void aRunStopsWritingIntoANamespaceThatIsDeletedMeanwhile() throws Exception {
    createShop();
    deleteContainer("namespaces/shop", "/shop/");
    world.intervene(txn -> {
      if (created(0).contains("namespaces/shop")) {
        deleteContainer("namespaces/shop", "/shop/");
      }
      return world.kv.txn(txn);
    });

    CommandRun run = world.run("undo --kubernetes ns/shop --apply --scratch=" + temp);

    assertThat(run.error(3)).contains("7 of the keys");
    assertThat(created(0)).noneMatch(key -> key.contains("shop"));
    assertThat(run.out())
        .contains("web (its namespace or CRD", "Partly done")
        .doesNotContain("Done");
  }

  @Test
  void aRunIsIncompleteIfAnotherDeletionOfItsNamespaceHasBegun() throws Exception {
    createShop();
    deleteContainer("namespaces/shop", "/shop/");
    world.intervene(txn -> {
      if (created(0).contains("namespaces/shop")) {
        put("namespaces/shop", DELETING, "");
      }
      return world.kv.txn(txn);
    });

    CommandRun run = world.run("undo --kubernetes ns/shop --apply --scratch=" + temp);

    run.error(3);
    assertThat(run.out()).contains("lost /registry/namespaces/shop (it was deleted again");
  }

  @Test
  void aCustomResourceIsFoundByItsShortName() throws Exception {
    createShop();
    String spec =
        "},'spec':{'group':'example.com','names':{'plural':'widgets','shortNames':['ds','wg']}}}";
    String crd = WIDGET.replace("}}", spec.replace('\'', '"'));
    world.put("/registry/" + CRD, crd);
    world.delete("/registry/example.com/");
    assertThat(world.run("undo --kubernetes wg/shop/w").output()).contains("1 to create");

    world.put("/registry/" + CRD.replace(".com", ".org"), crd.replace(".com", ".org"));

    assertThat(world.run("undo --kubernetes wg/shop/w").error(2)).contains("TYPE.GROUP");
    assertThat(world.run("undo --kubernetes ds.example.com/shop/w").output())
        .contains("1 to create");
  }

  @Test
  void anInterruptedDelStillPrintsTheValuesThatItHasDeleted() throws Exception {
    world.put("/k/a/w", WIDGET);
    world.put("/k/failing", WIDGET);
    world.intervene(world.kv::txn);

    CommandRun run = world.run("del /k/ --prefix --prev-kv");

    assertThat(run.error(1)).contains("stopped after 1 keys");
    assertThat(run.out()).isEqualTo("1\n/k/a/w\n" + WIDGET + "\n");
  }

  @Test
  void anEncryptedNamespaceThatIsDeletedAgainGetsAWarningAndItsFirstState() throws Exception {
    String shop = "/registry/namespaces/shop";
    world.put(shop, ENCRYPTED);
    long good = world.put("/registry/secrets/shop/s", ENCRYPTED);
    world.put(shop, ENCRYPTED + "marked");
    world.delete("/registry/");
    world.intervene(txn -> {
      if (!created(0).isEmpty()) {
        world.put(shop, ENCRYPTED + "marked");
      }
      return world.kv.txn(txn);
    });
    String undo = "undo --kubernetes ns/shop --scratch=" + temp;

    String warnings = world.runPrinted(world.run(undo).output()).error(0);
    world.delete("/registry/");

    assertThat(warnings + world.run(undo).error(0))
        .contains("may be another deletion", "preview with --rev=" + good + "\n");
  }
}
