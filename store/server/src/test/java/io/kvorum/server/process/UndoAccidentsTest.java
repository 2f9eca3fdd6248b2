package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.base.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plays the part of Kubernetes in accidents, and undoes them with the printed commands. */
class UndoAccidentsTest {
  private static final String MARKED = ",'deletionTimestamp':'2099-01-01T00:00:00Z'";
  private static final String ENCRYPTED = "k8s:enc:aesgcm:v1:key1:text";
  private static final String LEASE = "leases/kube-system/kube-controller-manager";
  private static final String CLAIM = "persistentvolumeclaims/shop/data-db-0";
  private static final String WEBHOOK = "validatingwebhookconfigurations/w";
  private static final String VOLUME = "persistentvolumes/pv";
  private static final String CRD = "apiextensions.k8s.io/customresourcedefinitions/dbs.a.io";

  @TempDir Path temp;
  private UndoWorld world;

  @BeforeEach
  void start() throws Exception {
    world = new UndoWorld(temp.resolve("member"));
    world.kubernetesFlags += " --scratch=" + temp;
    put("namespaces/shop", "", "");
    lead("first", 1);
  }

  @AfterEach
  void stop() throws Exception {
    world.close();
  }

  private static String name(String key) {
    return key.replaceFirst(".*/", "");
  }

  /** The UID is the name, unless the metadata has one. */
  private long put(String key, String metadata, String rest) {
    String uid = metadata.contains("'UID'") ? "" : ",'uid':'" + name(key) + "'";
    String version = key.startsWith("a.io/") ? "a.io/v1" : "v1";
    version = key.equals(CRD) ? "apiextensions.k8s.io/v1beta1" : version;
    String json =
        "{'apiVersion':'%s','kind':'Kind','metadata':{'name':'%s'%s%s}%s}"
            .formatted(version, name(key), uid, metadata.replace("'UID'", "'uid'"), rest);
    return world.put("/registry/" + key, json.replace('\'', '"'));
  }

  private static String ownedBy(String... names) {
    List<String> references = new ArrayList<>();
    for (String name : names) {
      references.add(
          "{'apiVersion':'v1','kind':'Kind','name':'%s','uid':'%s','controller':%s}"
              .formatted(name, name, references.isEmpty()));
    }
    return ",'ownerReferences':[" + String.join(",", references) + "]";
  }

  private void lead(String holder, int second) {
    String spec = ",'spec':{'holderIdentity':'%s','acquireTime':'2027-01-01T00:00:0%dZ'}";
    put(LEASE, "", spec.formatted(holder, second));
  }

  private void volume(String metadata, String policy, String phase) {
    String claim = "'claimRef':{'namespace':'shop','name':'data-db-0','uid':'data-db-0'}";
    String rest = ",'spec':{%s,'persistentVolumeReclaimPolicy':'%s'},'status':{'phase':'%s'}";
    put(VOLUME, metadata, rest.formatted(claim, policy, phase));
  }

  private void claim(String metadata) {
    put(CLAIM, metadata, ",'spec':{'volumeName':'pv'}");
  }

  private void statefulSet() {
    String templates = "'volumeClaimTemplates':[{'metadata':{'name':'data'}}]";
    put("statefulsets/shop/db", "", ",'spec':{" + templates + "},'status':{'replicas':1}");
  }

  private void delete(String... keys) {
    for (String key : keys) {
      assertThat(world.delete("/registry/" + key).getDeleted()).as(key).isPositive();
    }
  }

  private String value(String key) {
    return world.values("/registry/" + key, 0).get("/registry/" + key);
  }

  private Map<String, String> objects() {
    Map<String, String> all = world.values("/registry/", 0);
    all.remove("/registry/" + LEASE);
    return all;
  }

  private CommandRun preview() throws Exception {
    return world.runPrinted(world.run("deleted --since=2h").output());
  }

  private CommandRun undo() throws Exception {
    return world.runPrinted(preview().output());
  }

  /** Records each put of the following commands as its key and its value. */
  private List<String> recordWrites() {
    List<String> writes = new CopyOnWriteArrayList<>();
    world.intervene(txn -> {
      var put = txn.getSuccess(0).getRequestPut();
      writes.add(name(put.getKey().toStringUtf8()) + " " + put.getValue().toStringUtf8());
      return world.kv.txn(txn);
    });
    return writes;
  }

  @Test
  void aGroupComesBackFromBeforeItsMarksAndAnEarlierDeletionStays() throws Exception {
    put("namespaces/bank", "", "");
    put("secrets/shop/leaked", "", "");
    put("secrets/shop/password", "", ",'data':{'a':'old'}");
    put("clusterroles/reader", "", "");
    put("deployments/bank/web", "", "");
    put("replicasets/bank/web-1", ownedBy("web"), "");
    put("pods/bank/web-1-a", ownedBy("web-1"), "");
    delete("pods/bank/web-1-a", "secrets/shop/leaked");
    put("secrets/shop/password", "", ",'data':{'a':'new'}");
    put("secrets/shop/sh.helm.release.v1.a.v2", ",'labels':{'status':'deployed'}", "");
    Map<String, String> before = objects();
    put("secrets/shop/sh.helm.release.v1.a.v2", ",'labels':{'status':'uninstalling'}", "");
    put("deployments/bank/web", MARKED, "");
    delete("clusterroles/", "secrets/shop/password", "replicasets/", "deployments/", "secrets/");

    assertThat(world.run("deleted --since=2h").output().lines().filter(it -> !it.startsWith(" ")))
        .map(line -> line.replaceFirst("\\S+  ", ""))
        .containsExactly(
            "1 secrets in shop",
            "1 clusterroles, 1 deployments, 1 replicasets, 2 secrets in bank, shop");
    assertThat(undo().output()).contains("watching them for 1ms", "Done.");
    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aGroupIsMarkedWhileAllItsObjectsAreBack() throws Exception {
    put("configmaps/shop/a", "", "");
    world.put("/registry/secrets/shop/b", ENCRYPTED);
    delete("configmaps/", "secrets/");
    lead("second", 2);
    world.run("undo --kubernetes configmap/shop/a --apply").output();
    assertThat(world.run("deleted").output()).doesNotContain("undone");

    undo().output();

    assertThat(world.run("deleted").output()).contains("1 secrets in shop (undone)");
    assertThat(world.run("deleted -w json").output()).contains("\"undone\":true");
    delete("secrets/");
    assertThat(world.run("deleted").output()).doesNotContain("undone");
  }

  @Test
  void anEncryptedObjectThatPrecededItsOwnerIsWrittenOnceMore() throws Exception {
    put("deployments/shop/web", "", "");
    world.put("/registry/secrets/shop/owned", ENCRYPTED);
    Map<String, String> before = objects();
    world.put("/registry/secrets/shop/orphan", ENCRYPTED + "2");
    delete("deployments/", "secrets/");
    lead("second", 2);
    world.intervene(txn -> {
      var response = world.kv.txn(txn);
      boolean hasOwner = value("deployments/shop/web") != null;
      world.delete("/registry/secrets/shop/" + (hasOwner ? "orphan" : ""));
      return response;
    });

    CommandRun run = undo();

    run.error(3);
    assertThat(run.out().lines().filter(line -> line.startsWith("lost")))
        .singleElement()
        .asString()
        .contains("shop/orphan");
    assertThat(objects()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 12, 16})
  void aGroupLeavesOutAnUpdatedEncryptedObjectWhateverItsSize(int added) throws Exception {
    world.put("/registry/secrets/shop/held", ENCRYPTED + "alive");
    world.put("/registry/secrets/shop/rotated", ENCRYPTED + "older");
    world.put("/registry/secrets/shop/rotated", ENCRYPTED + "newer" + "+".repeat(added));
    world.put("/registry/secrets/shop/untouched", ENCRYPTED);
    Map<String, String> before = objects();
    world.put("/registry/secrets/shop/held", ENCRYPTED + "dying" + "+".repeat(added));
    delete("secrets/");
    CommandRun preview = preview();
    preview.error(3);

    CommandRun run = world.runPrinted(preview.out());

    run.error(3);
    assertThat(run.out()).contains("unsafe /registry/secrets/shop/held").doesNotContain("Done");
    assertThat(world.values("/registry/secrets/", 0))
        .containsOnlyKeys("/registry/secrets/shop/untouched");
    List<String> choices = UndoWorld.choices(preview.out());
    assertThat(choices).hasSize(4);
    for (String choice : List.of(choices.getFirst(), choices.getLast())) {
      world.runPrinted(world.runPrinted(choice).output()).output();
    }
    assertThat(objects()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUpdatedEncryptedObjectNeedsARevisionEvenIfItsUpdateIsCompacted(boolean compacted)
      throws Exception {
    long good = world.put("/registry/secrets/shop/held", ENCRYPTED);
    world.put("/registry/secrets/shop/held", ENCRYPTED + "updated");
    if (compacted) {
      world.compact();
    }
    long last = world.put("~", "");
    delete("secrets/");

    CommandRun run = world.run("undo --kubernetes secret/shop/held --apply");

    run.error(3);
    assertThat(value("secrets/shop/held")).isNull();
    assertThat(UndoWorld.choices(run.out()))
        .satisfiesExactly(
            earlier -> assertThat(earlier).contains("secrets/shop/held", "--rev=" + good + " "),
            later -> assertThat(later).contains("secrets/shop/held", "--rev=" + last + " "));
  }

  @Test
  void theCommandThatReplacesAnEncryptedObjectChoosesNoVersion() throws Exception {
    world.put("/registry/secrets/shop/held", ENCRYPTED);
    world.put("/registry/secrets/shop/held", ENCRYPTED + "updated");
    delete("secrets/");
    world.put("/registry/secrets/shop/held", ENCRYPTED + "replacement");
    CommandRun preview = world.run("undo --kubernetes secret/shop/held");
    preview.error(3);

    CommandRun replacing = world.runPrinted(preview.out());

    replacing.error(3);
    assertThat(UndoWorld.choices(replacing.out()))
        .hasSize(2)
        .allMatch(command -> command.contains("--replace"));
  }

  @Test
  void anEncryptedObjectComesBackAsItWasWhenTheDeletionOfItsNamespaceBegan() throws Exception {
    world.put("/registry/secrets/shop/held", ENCRYPTED + "first");
    world.put("/registry/secrets/shop/held", ENCRYPTED + "other");
    Map<String, String> before = objects();
    put("namespaces/shop", MARKED, "");
    world.put("/registry/secrets/shop/held", ENCRYPTED + "marked, with two finalizers");
    world.put("/registry/secrets/shop/held", ENCRYPTED + "marked, with one");
    delete("secrets/", "namespaces/");

    undo().output();

    assertThat(objects()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUninstallIsOneGroupWithoutItsHooksAndTheirChanges(boolean encrypted) throws Exception {
    String member = ",'annotations':{'meta.helm.sh/release-name':'a'}";
    put("deployments/shop/web", member, ",'spec':{'replicas':3}");
    release("pending-install", encrypted);
    release("deployed", encrypted);
    Map<String, String> before = objects();
    release("uninstalling", encrypted);
    put("clusterrolebindings/cleanup", ",'annotations':{'helm.sh/hook':'pre-delete'}", "");
    put("deployments/shop/web", member, ",'spec':{'replicas':0}");
    long later = System.currentTimeMillis() + 7_000;
    Await.until("the hook has outlasted a group", 30, () -> System.currentTimeMillis() > later);
    release("uninstalling", encrypted);
    delete("clusterrolebindings/", "deployments/", "secrets/");
    lead("second", 2);

    undo().output();

    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aClaimComesBackAlthoughItIsAnnotatedAsAHook() throws Exception {
    volume("", "Retain", "Bound");
    claim(",'annotations':{'helm.sh/hook-delete-policy':'hook-succeeded'}");
    delete(CLAIM);

    assertThat(undo().output()).contains("create /registry/" + CLAIM);
  }

  @Test
  void theHistoryMayBeginInTheMiddleOfAnUninstall() throws Exception {
    put("configmaps/shop/a", "", "");
    release("uninstalling", false);
    world.compact();
    release("uninstalling", false);
    delete("configmaps/");

    assertThat(world.run("deleted").output()).contains("1 configmaps in shop");
  }

  private void release(String status, boolean encrypted) {
    String key = "secrets/shop/sh.helm.release.v1.a.v1";
    if (encrypted) {
      world.put("/registry/" + key, ENCRYPTED + status);
    } else {
      put(key, ",'labels':{'status':'" + status + "'}", "");
    }
  }

  @Test
  void anEncryptedObjectWithAPossibleOwnerNeedsANewLeader() throws Exception {
    put("deployments/shop/web", "", "");
    world.put("/registry/secrets/shop/s", ENCRYPTED);
    delete("deployments/", "secrets/");

    assertThat(undo().error(1)).contains("no restart of kube-controller-manager");
    assertThat(world.run("undo --kubernetes secret/shop/s --apply").output()).contains("Done");
  }

  @Test
  void nothingComesBackThatClaimsWhatAnotherObjectHas() throws Exception {
    String disk =
        ",'spec':{'csi':{'driver':'d','volumeHandle':'%s'},'accessModes':['%s'],"
            + "'persistentVolumeReclaimPolicy':'%s'}";
    put("persistentvolumes/disk", "", disk.formatted("1", "ReadWriteOnce", "Retain"));
    put("persistentvolumes/erased", "", disk.formatted("2", "ReadWriteMany", "Delete"));
    put("persistentvolumes/shared", "", disk.formatted("2", "ReadWriteMany", "Retain"));
    put("persistentvolumes/ebs", "", ",'spec':{'awsElasticBlockStore':{'volumeID':'aws://z/v'}}");
    put("priorityclasses/old", "", ",'globalDefault':true");
    delete("persistentvolumes/", "priorityclasses/");
    put("persistentvolumes/rescue", "", disk.formatted("1", "ReadWriteOnce", "Retain"));
    put("persistentvolumes/other", "", disk.formatted("2", "ReadWriteMany", "Retain"));
    put(
        "persistentvolumes/csi",
        "",
        ",'spec':{'csi':{'driver':'ebs.csi.aws.com','volumeHandle':'v'}}");
    put("priorityclasses/new", "", ",'globalDefault':true");

    CommandRun preview = preview();

    preview.error(3);
    assertThat(preview.out())
        .contains(
            "unsafe /registry/persistentvolumes/disk (another PV has its disk d 1: rescue",
            "unsafe /registry/persistentvolumes/erased (another PV has its disk d 2: other",
            "unsafe /registry/persistentvolumes/ebs (another PV has its disk v: csi",
            "create /registry/persistentvolumes/shared",
            "unsafe /registry/priorityclasses/old (another PriorityClass is the default: new");
  }

  @Test
  void aSurvivorThatHasLostItsOwnerIsNamedAndLeftAlone() throws Exception {
    put("configmaps/shop/a", "", "");
    put("secrets/shop/s", ownedBy("a"), "");
    put("configmaps/shop/a", MARKED, "");
    put("secrets/shop/s", "", "");
    delete("configmaps/");
    CommandRun preview = preview();

    assertThat(preview.error(0)).contains("/registry/secrets/shop/s has survived");
    world.runPrinted(preview.out()).output();
    assertThat(value("secrets/shop/s")).doesNotContain("ownerReferences");
  }

  @Test
  void theLinesNameAJobThatRunsAgainAndAFinalizerThatHoldsADeletion() throws Exception {
    put("jobs/shop/done", "", ",'status':{'conditions':[{'type':'Complete'}]}");
    put("jobs/shop/running", "", "");
    put("configmaps/shop/held", "", "");
    put("configmaps/shop/held", MARKED + ",'finalizers':['a.io/cleanup']", "");
    delete("jobs/");

    CommandRun preview = preview();

    preview.error(3);
    assertThat(preview.out())
        .contains("done (Kind done)", "running (it runs again", "finalizers a.io/cleanup");
  }

  @Test
  void aWebhookComesBackOnlyWhenItsServiceHasAReadyPod() throws Exception {
    String service = "'clientConfig':{'service':{'namespace':'shop','name':'hook'}}";
    put("services/specs/shop/hook", "", "");
    put(WEBHOOK, "", ",'webhooks':[{'failurePolicy':'Fail'," + service + "}]");
    delete("services/", WEBHOOK);
    CommandRun run = undo();
    Await.until("the Service is back", 30, () -> value("services/specs/shop/hook") != null);
    long later = System.currentTimeMillis() + 2_000;
    Await.until("undo has looked twice", 30, () -> System.currentTimeMillis() > later);
    assertThat(value(WEBHOOK)).isNull();

    put("services/endpoints/shop/hook", "", ",'subsets':[{'addresses':[{'ip':'10.0.0.1'}]}]");

    assertThat(run.output()).contains("Done.");
    assertThat(value(WEBHOOK)).isNotNull();
  }

  @Test
  void aGroupComesBackFromBackupsAndCanBeNarrowed() throws Exception {
    String backups = temp.resolve("backups").toString();
    world.run("backup --destination=" + backups).output();
    put("namespaces/bank", "", "");
    put("secrets/shop/a", "", "");
    put("secrets/bank/b", "", "");
    delete("secrets/shop/", "secrets/bank/");
    world.compact();
    assertThat(world.run("deleted --since=2h").error(0)).contains("--from-backup");

    String listed = world.run("deleted --since=2h --from-backup=" + backups).output();
    world
        .runPrinted(world.runPrinted(listed.stripTrailing() + " --only-namespace=bank").output())
        .output();

    assertThat(world.values("/registry/secrets/", 0)).containsOnlyKeys("/registry/secrets/bank/b");
  }

  @Test
  void aClaimPrecedesItsOwnerWithoutTheReferenceAndOnlyAfterANewLeader() throws Exception {
    volume("", "Retain", "Bound");
    statefulSet();
    claim(ownedBy("db"));
    put("controllerrevisions/shop/db-1", ownedBy("db"), "");
    Map<String, String> before = objects();
    lead("too early", 2);
    delete("statefulsets/", "controllerrevisions/", CLAIM);
    List<String> writes = recordWrites();

    String preview = preview().output();
    assertThat(preview).contains("\n  kubectl -n kube-system patch lease");
    lead("too early", 3);
    assertThat(world.runPrinted(preview).error(1)).contains("nothing was written");
    assertThat(writes).isEmpty();
    lead("second", 4);
    world.runPrinted(preview).output();

    assertThat(writes)
        .map(write -> write.split(" ")[0] + (write.contains("ownerReferences") ? " owned" : ""))
        .containsExactly("data-db-0", "db-1", "db", "data-db-0 owned", "db-1 owned");
    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void anInterruptedRunStillAddsTheReferences() throws Exception {
    put("deployments/shop/web", "", "");
    put("replicasets/shop/web-1", ownedBy("web"), "");
    Map<String, String> before = objects();
    delete("deployments/", "replicasets/");
    interruptAfter("deployments/shop/web");
    String preview = preview().output();
    world.runPrinted(preview).error(1);
    world.compact();

    world.runPrinted(preview).output();

    assertThat(objects()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"secrets/shop/s", "configmaps/shop/a"})
  void aNewPreviewAlsoAddsTheReferencesOfAnInterruptedRun(String last) throws Exception {
    put("configmaps/shop/a", "", "");
    put("secrets/shop/s", ownedBy("a"), "");
    Map<String, String> before = objects();
    delete("configmaps/", "secrets/");
    lead("second", 2);
    interruptAfter(last);
    undo().error(1);

    assertThat(undo().output()).contains("change /registry/secrets/shop/s", "Done.");

    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aContinuedRunNeedsNoSecondRestartToAddTheReferences() throws Exception {
    put("configmaps/shop/a", "", "");
    put("secrets/shop/s", ownedBy("a"), "");
    Map<String, String> before = objects();
    delete("configmaps/", "secrets/");
    lead("second", 2);
    interruptAfter("configmaps/shop/a");
    String preview = preview().output();
    world.runPrinted(preview).error(1);
    world.compact();

    world.runPrinted(preview).output();

    assertThat(objects()).isEqualTo(before);
  }

  private void interruptAfter(String key) {
    world.intervene(txn -> {
      if (value(key) != null) {
        world.onTxn = world.kv::txn;
        throw Status.ABORTED.asRuntimeException();
      }
      return world.kv.txn(txn);
    });
  }

  @Test
  void aRepeatedUndoLeavesAReferenceThatSomebodyHasRemoved() throws Exception {
    put("configmaps/shop/a", "", "");
    put("secrets/shop/s", ownedBy("a"), "");
    delete("configmaps/", "secrets/");
    lead("second", 2);
    undo().output();
    put("secrets/shop/s", "", "");

    assertThat(preview().output()).contains("0 to change", "s (it lacks its former owners");
  }

  @Test
  void thePreviewListsWhatTheCollectorTakesWithAReplacement() throws Exception {
    put("deployments/shop/web", "", "");
    delete("deployments/");
    put("deployments/shop/web", ",'UID':'new'", "");
    put("secrets/shop/child", ownedBy("new"), "");
    put("configmaps/shop/grandchild", ownedBy("child"), "");
    put("configmaps/shop/shared", ownedBy("new", "shop"), "");

    String preview = world.run("undo --kubernetes deploy/shop/web --replace").output();

    assertThat(preview.lines().filter(line -> line.startsWith("delete ")))
        .map(line -> line.split(" ")[1])
        .containsOnly("/registry/secrets/shop/child", "/registry/configmaps/shop/grandchild");
    assertThat(world.runPrinted(preview).output()).contains("2 to delete", "kvorum deleted");
  }

  @Test
  void anObjectGetsBothOwnersBack() throws Exception {
    put("configmaps/shop/a", "", "");
    put("configmaps/shop/b", "", "");
    put("secrets/shop/s", ownedBy("a", "b"), "");
    Map<String, String> before = objects();
    delete("configmaps/shop/a");
    put("secrets/shop/s", ownedBy("b"), "");
    delete("configmaps/shop/b", "secrets/shop/s");
    lead("second", 2);

    undo().output();

    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aVolumeGetsItsPolicyBackOnlyWithItsClaim() throws Exception {
    volume("", "Delete", "Bound");
    claim("");
    Map<String, String> before = objects();
    delete(VOLUME, CLAIM);
    List<String> writes = recordWrites();

    world.run("undo --kubernetes pv/pv --apply").output();
    assertThat(value(VOLUME)).contains("Retain");
    delete(VOLUME);
    undo().output();

    assertThat(writes)
        .map(write -> write.split(" ")[0] + (write.contains("Delete") ? " Delete" : ""))
        .containsExactly("pv", "pv", "data-db-0", "pv Delete");
    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aClaimThatAScaleDownHasDeletedComesBackWithoutItsPod() throws Exception {
    volume("", "Retain", "Bound");
    claim("");
    Map<String, String> before = objects();
    claim(ownedBy("db-0").replace("Kind", "Pod"));
    put("persistentvolumeclaims/shop/db-0-scratch", ownedBy("db-0").replace("Kind", "Pod"), "");
    delete("persistentvolumeclaims/");

    assertThat(undo().output()).contains("set their PVs to Retain");

    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void nothingComesBackThatWouldGetAnEmptyVolume() throws Exception {
    put(CRD, "", ",'spec':{'versions':[{'name':'v1'}]}");
    put("a.io/dbs/shop/cluster", "", "");
    volume("", "Delete", "Bound");
    statefulSet();
    claim(ownedBy("cluster"));
    put("secrets/shop/other", "", "");
    delete("a.io/", "statefulsets/", "secrets/", CLAIM);
    volume("", "Delete", "Released");
    delete(VOLUME);
    CommandRun preview = preview();
    preview.error(3);

    CommandRun run = world.runPrinted(preview.out());

    run.error(3);
    assertThat(run.out())
        .contains(
            "pv (Kubernetes has reclaimed it",
            "data-db-0 (its volume is gone",
            "db (it would get an empty PVC data-db-0",
            "cluster (it would get an empty PVC");
    assertThat(objects()).hasSize(3).containsKey("/registry/secrets/shop/other");
  }

  @Test
  void thePendingDeletionOfAClaimAndItsVolumeIsCancelled() throws Exception {
    volume("", "Delete", "Bound");
    claim("");
    Map<String, String> before = objects();
    claim(MARKED);
    volume(MARKED, "Delete", "Bound");
    assertThat(undo().output()).contains("cancel /registry/" + CLAIM, "cancel /registry/" + VOLUME);
    assertThat(objects()).isEqualTo(before);

    claim(MARKED);
    world.compact();
    world.runPrinted(world.run("undo --kubernetes pvc/shop/data-db-0").output()).output();
    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aReplacementIsShownAndGoesOnlyOnRequest() throws Exception {
    put("secrets/shop/password", "", ",'data':{'a':'real'}");
    String real = value("secrets/shop/password");
    delete("secrets/");
    put("secrets/shop/password", ",'UID':'second'", "");
    delete("secrets/");
    put("secrets/shop/password", ",'UID':'third'", "");
    String undo = "undo --kubernetes secret/shop/password";

    String earlier =
        world.run(undo).error(3).replaceFirst("(?s).*UID password.*( --rev=\\d+).*", "$1");
    CommandRun shown = world.run(undo + earlier + " --apply");
    shown.error(3);
    assertThat(shown.out()).contains("replaced /registry/secrets/shop/password", "UID third");
    assertThat(value("secrets/shop/password")).contains("third");
    world.runPrinted(world.runPrinted(shown.out()).output()).output();

    assertThat(world.pairs("/registry/secrets/", 0)).map(KeyValue::getVersion).containsExactly(1L);
    assertThat(value("secrets/shop/password")).isEqualTo(real);
  }

  @Test
  void aReplacedOwnerIsGoneBeforeItCouldAdoptWhatComesBack() throws Exception {
    put("deployments/shop/web", "", "");
    put("replicasets/shop/web-1", ownedBy("web"), "");
    Map<String, String> before = objects();
    delete("deployments/", "replicasets/");
    put("deployments/shop/web", ",'UID':'new'", "");
    put("replicasets/shop/web-1", ",'UID':'new-1'" + ownedBy("new"), "");
    world.intervene(txn -> {
      if (txn.getSuccess(0).hasRequestPut()) {
        assertThat(String.valueOf(value("deployments/shop/web"))).doesNotContain("new");
      }
      return world.kv.txn(txn);
    });

    world.run("undo --kubernetes deploy/shop/web --replace --apply").output();

    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aStatefulSetIsNotReplacedWithoutItsClaim() throws Exception {
    statefulSet();
    claim("");
    delete("statefulsets/", CLAIM);
    put("statefulsets/shop/db", ",'UID':'new'", "");
    volume("", "Delete", "Bound");
    claim(",'UID':'new-claim'");
    Map<String, String> before = objects();

    world.runPrinted(world.run("deleted").output().stripTrailing() + " --replace --apply").error(3);

    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aReplacementThatHoldsAVolumeStays() throws Exception {
    statefulSet();
    delete("statefulsets/");
    put("statefulsets/shop/db", ",'UID':'new'", "");
    volume("", "Delete", "Bound");
    claim(ownedBy("new"));

    CommandRun run = world.run("undo --kubernetes sts/shop/db --replace --apply");

    run.error(3);
    assertThat(run.out()).contains("set the PV pv to Retain first");
    assertThat(value("statefulsets/shop/db")).contains("new");
  }

  @Test
  void nothingIsWrittenThatTheApiServerCannotReadOrThatStopsRequests() throws Exception {
    String service = "'clientConfig':{'service':{'namespace':'shop','name':'hook'}}";
    put(CRD, "", ",'spec':{'versions':[{'name':'v2'}]}");
    put("a.io/dbs/shop/old", "", "");
    put(WEBHOOK, "", ",'webhooks':[{'failurePolicy':'Fail'," + service + "}]");
    put("volumeattachments/a", "", "");
    world.put("/registry/secrets/shop/old", ENCRYPTED);
    delete("a.io/", "validatingwebhookconfigurations/", "volumeattachments/", "secrets/");
    world.put("/registry/secrets/shop/new", "k8s:enc:aesgcm:v1:key2:text");
    Map<String, String> before = objects();

    CommandRun run = world.runPrinted(world.run("deleted").output().stripTrailing() + " --apply");

    run.error(3);
    assertThat(run.out())
        .contains("add that version to its CRD", "its Service is gone", "k8s:enc:aesgcm:v1:key1:");
    assertThat(objects()).isEqualTo(before);
  }

  @Test
  void aPolicyBindingComesBackOnlyWithItsParameters() throws Exception {
    String spec =
        ",'spec':{'paramRef':{'namespace':'shop','name':'%s','parameterNotFoundAction':'Deny'}}";
    put("configmaps/shop/there", "", "");
    put("validatingadmissionpolicybindings/a", "", spec.formatted("there"));
    put("validatingadmissionpolicybindings/b", "", spec.formatted("gone"));
    delete("validatingadmissionpolicybindings/");

    world.runPrinted(world.run("deleted").output().stripTrailing() + " --apply").error(3);

    assertThat(world.values("/registry/validating", 0))
        .containsOnlyKeys("/registry/validatingadmissionpolicybindings/a");
  }

  @Test
  void theOnlyCrdComesBackButNoObjectThatItCannotConvert() throws Exception {
    String service = "{'webhookClientConfig':{'service':{'namespace':'shop','name':'hook'}}}";
    put(CRD, "", ",'spec':{'versions':[{'name':'v1'},{'name':'v2'}],'conversion':" + service + "}");
    put("a.io/dbs/shop/db", "", "");
    delete("a.io/", CRD);

    CommandRun run = world.runPrinted(world.run("deleted").output().stripTrailing() + " --apply");

    run.error(3);
    assertThat(run.out()).contains("create /registry/" + CRD, "conversion webhook is gone");
  }

  @Test
  void anObjectThatDoesNotStayIsNamedButNotOneThatControllersRemake() throws Exception {
    put("secrets/shop/a", "", "");
    put("secrets/shop/b", "", "");
    put("deployments/shop/web", "", "");
    put("replicasets/shop/web-1", ownedBy("web"), "");
    put("pods/shop/p", ownedBy("web-1"), "");
    put("configmaps/shop/of-pod", ownedBy("p").replace("Kind", "Pod"), "");
    put("namespaces/shop", MARKED, "");
    delete("secrets/", "deployments/", "replicasets/", "pods/", "configmaps/", "namespaces/");
    world.intervene(txn -> {
      var response = world.kv.txn(txn);
      if (value("deployments/shop/web") != null) {
        delete("secrets/", "replicasets/");
        put("secrets/shop/b", ",'UID':'other'", "");
      }
      return response;
    });

    CommandRun run = undo();

    run.error(3);
    assertThat(run.out())
        .contains("Partly done", "removed /registry/replicasets/shop/web-1")
        .doesNotContain("unsafe");
    assertThat(run.out().lines().filter(line -> line.startsWith("lost")))
        .containsExactly(
            "lost /registry/secrets/shop/a (it was deleted again; Kind a)",
            "lost /registry/secrets/shop/b (it was replaced; Kind b)");
  }
}
