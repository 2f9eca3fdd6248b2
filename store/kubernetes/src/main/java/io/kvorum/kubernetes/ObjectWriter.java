package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.UndoPlan.Action;
import io.kvorum.kubernetes.UndoPlan.Step;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Carries out an {@link UndoPlan}, with one revision for each write. Each phase can be repeated, so
 * a later run finishes an interrupted one.
 *
 * <ol>
 *   <li>It deletes the replacements of owners, which would adopt the restored dependents.
 *   <li>It writes each object. One whose owner comes later has no owner references yet, so that it
 *       is not collected. A volume has the policy Retain, so that it is not erased.
 *   <li>It adds the owner references.
 *   <li>It waits, and then looks for objects that have not stayed. Encrypted ones get a second try.
 *   <li>It gives each volume its own policy back, if the volume is bound to its claim.
 * </ol>
 */
public final class ObjectWriter {
  private static final int ATTEMPTS_MAX = 16;
  private static final Duration SECOND = Duration.ofSeconds(1);

  /** The keys of an API server, and the passing of time. */
  public interface Store {
    /** Returns null if the key is absent. */
    KeyValue get(ByteString key) throws IOException, InterruptedException;

    /** Returns false if a comparison has failed, or if the outcome is unknown. */
    boolean commit(TxnRequest txn) throws IOException, InterruptedException;

    void pause(Duration time) throws InterruptedException;
  }

  private final Store store;
  private final long base;
  private final List<Step> findings = new ArrayList<>();
  private long secondsLeft;

  /**
   * Prepares one run.
   *
   * @param base the revision of the preview
   * @param patience how long to wait in all for the pods behind webhooks and APIServices
   */
  public ObjectWriter(Store store, long base, Duration patience) {
    this.store = store;
    this.base = base;
    secondsLeft = patience.toSeconds();
  }

  /** Returns the objects that did not end as planned. */
  public List<Step> run(UndoPlan plan, Duration watch) throws IOException, InterruptedException {
    List<Step> restored = new ArrayList<>();
    for (Step step : plan.steps()) {
      if (step.action() == Action.EXISTS && isOfEarlierRun(step)) {
        restored.add(step);
      }
    }
    Set<ByteString> owners = new HashSet<>();
    plan.writes().forEach(step -> owners.addAll(step.owners()));
    for (Step step : plan.writes().reversed()) {
      if (step.action() == Action.REPLACE && owners.contains(step.wanted().key())) {
        deleteReplacement(step);
      }
    }
    Set<ByteString> coming = new HashSet<>();
    plan.writes().forEach(step -> coming.add(step.wanted().key()));
    Set<ByteString> awaited = new HashSet<>();
    for (Step step : plan.writes()) {
      if (awaited.contains(step.wanted().key())) {
        // The caches of the owners' controllers must have the dependents first.
        store.pause(SECOND);
        awaited.clear();
      }
      awaited.addAll(step.owners());
      if (write(step, step.owners().stream().anyMatch(coming::contains))) {
        restored.add(step);
        coming.remove(step.wanted().key());
      }
    }
    for (Step step : restored) {
      attach(step, coming);
    }
    store.pause(watch);
    if (rewriteCollected(restored)) {
      store.pause(watch);
    }
    for (Step step : restored) {
      verify(step);
    }
    for (Step step : restored) {
      restorePolicy(step);
    }
    return findings;
  }

  private boolean isOfEarlierRun(Step step) {
    ObjectVersion live = step.live().orElseThrow();
    return live.pair().getCreateRevision() > base && isIncarnation(step, live);
  }

  private static boolean isIncarnation(Step step, ObjectVersion found) {
    return found.object().uid().equals(step.wanted().object().uid());
  }

  private Optional<ObjectVersion> read(ObjectVersion near, ByteString key)
      throws IOException, InterruptedException {
    return Optional.ofNullable(store.get(key)).map(pair -> ObjectVersion.of(near.registry(), pair));
  }

  private boolean write(Step step, boolean hideOwners) throws IOException, InterruptedException {
    ObjectVersion it = step.wanted();
    if (step.action() == Action.CHANGE) {
      return true;
    } else if (step.action() == Action.CANCEL) {
      return edit(step, live -> cancelled(prepared(live, hideOwners)))
          || fail(step, Action.CONFLICT, "its deletion has finished meanwhile");
    } else if (TypeRules.of(it).stage() == TypeRules.Stage.API_EXTENSION && !awaitBackends(it)) {
      return fail(step, Action.UNSAFE, "no pod of its Service is ready, so it would stop requests");
    }
    ByteString value = prepared(it, hideOwners).pair().getValue();
    long replaced = step.live().map(live -> live.pair().getCreateRevision()).orElse(0L);
    // Its controller would make another default ServiceAccount between a deletion and a creation.
    boolean inPlace = TypeRules.of(it).stage() == TypeRules.Stage.DEFAULT_ACCOUNT;
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (ByteString key : it.name().requiredKeys(it.registry())) {
        if (read(it, key).filter(found -> !found.object().isDeleting()).isEmpty()) {
          return fail(step, Action.UNSAFE, "its namespace or CRD is missing or being deleted");
        }
        txn.addCompareBuilder().setKey(key).setResult(Compare.CompareResult.GREATER).setVersion(0);
      }
      if (step.action() == Action.REPLACE && !inPlace) {
        deleteReplacement(step);
      }
      ObjectVersion now = read(it, it.key()).orElse(null);
      boolean replacement = now != null && now.pair().getCreateRevision() == replaced;
      if (replacement && !inPlace) {
        continue;
      } else if (now != null && !replacement) {
        // The response to an earlier attempt may have been lost.
        boolean same =
            it.object().isReadable()
                ? isIncarnation(step, now)
                : value.equals(now.pair().getValue());
        return same || fail(step, Action.CONFLICT, "");
      }
      txn.addSuccessBuilder().getRequestPutBuilder().setKey(it.key()).setValue(value);
      if (commit(txn, it.key(), replacement ? now.pair().getModRevision() : 0)) {
        return true;
      }
    }
    throw tooBusy(it);
  }

  /** The garbage collector must see a deletion, or it keeps the replacement's dependents. */
  private void deleteReplacement(Step step) throws IOException, InterruptedException {
    KeyValue replacement = step.live().orElseThrow().pair();
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    var guard = txn.addCompareBuilder().setTarget(Compare.CompareTarget.CREATE);
    guard.setKey(replacement.getKey()).setCreateRevision(replacement.getCreateRevision());
    txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(replacement.getKey());
    store.commit(txn.build());
  }

  private static ObjectVersion prepared(ObjectVersion it, boolean hideOwners) {
    ObjectVersion result = hideOwners ? it.withoutOwners() : it;
    return it.is("persistentvolumes")
        ? result.withValue(result.object().with(TypeRules.RECLAIM_POLICY, "Retain"))
        : result;
  }

  private static ObjectVersion cancelled(ObjectVersion it) {
    ObjectVersion result = it.withValue(it.object().without("metadata.deletionTimestamp"));
    return result.withValue(result.object().without("metadata.deletionGracePeriodSeconds"));
  }

  private boolean awaitBackends(ObjectVersion it) throws IOException, InterruptedException {
    for (ObjectName service : TypeRules.backends(it)) {
      ByteString key = it.key("services/endpoints/" + service.namespace() + "/" + service.name());
      while (read(it, key)
          .filter(found -> !found.text("subsets.addresses.ip").isEmpty())
          .isEmpty()) {
        if (secondsLeft-- <= 0) {
          return false;
        }
        store.pause(SECOND);
      }
    }
    return true;
  }

  /** A reference to an owner that has failed to come would have the object collected. */
  private void attach(Step step, Set<ByteString> absent) throws IOException, InterruptedException {
    StoredObject saved = step.wanted().object();
    if (!absent.containsAll(step.owners())) {
      edit(
          step,
          live ->
              live.object().owners().containsAll(saved.owners())
                  ? live
                  : live.withOwnersOf(step.wanted()));
    }
  }

  /** An encrypted object may have preceded its owner, which is back by now. */
  private boolean rewriteCollected(List<Step> restored) throws IOException, InterruptedException {
    boolean any = false;
    for (Step step : List.copyOf(restored)) {
      ObjectVersion it = step.wanted();
      if (!it.object().isReadable() && !it.isContainer() && read(it, it.key()).isEmpty()) {
        any = true;
        if (!write(step, false)) {
          restored.remove(step);
        }
      }
    }
    return any;
  }

  private void verify(Step step) throws IOException, InterruptedException {
    ObjectVersion it = step.wanted();
    ObjectVersion now = read(it, it.key()).orElse(null);
    if (TypeRules.of(it).routine() && (!it.isCustom() || now != null)) {
      if (now == null || !isIncarnation(step, now)) {
        fail(step, Action.REMOVED, "its controller has deleted or replaced it");
      }
    } else if (now == null || now.object().isDeleting()) {
      fail(step, Action.LOST, "it was deleted again");
    } else if (!isIncarnation(step, now) || wasRecreated(step, now)) {
      fail(step, Action.LOST, "it was replaced");
    } else if (it.isContainer() && !now.object().isReadable() && now.pair().getVersion() > 1) {
      fail(step, Action.EXISTS, "it has changed, which may be another deletion; check it");
    }
  }

  /** The first version of a key is that of its creator, so this needs no UID. */
  private static boolean wasRecreated(Step step, ObjectVersion now) {
    return !now.object().isReadable()
        && now.pair().getVersion() == 1
        && !now.pair().getValue().equals(step.wanted().pair().getValue());
  }

  private void restorePolicy(Step step) throws IOException, InterruptedException {
    ObjectVersion it = step.wanted();
    if (!it.is("persistentvolumes") || TypeRules.isRetained(it)) {
      return;
    }
    String name = it.text("spec.claimRef.namespace") + "/" + it.text("spec.claimRef.name");
    boolean claimed =
        read(it, it.key("persistentvolumeclaims/" + name))
            .map(ObjectVersion::object)
            .filter(claim -> claim.uid().equals(it.text("spec.claimRef.uid")))
            .filter(claim -> !claim.isDeleting())
            .isPresent();
    // The controller trusts its cache, which may lack the claim, unless the volume is Bound.
    edit(
        step,
        live ->
            (claimed && live.text("status.phase").equals("Bound"))
                    || live.text("spec.claimRef.uid").isEmpty()
                ? live.withValue(live.object().withFieldOf(TypeRules.RECLAIM_POLICY, it.object()))
                : live);
  }

  /** Changes the live object, which controllers change too. Returns false if it is gone. */
  private boolean edit(Step step, UnaryOperator<ObjectVersion> change)
      throws IOException, InterruptedException {
    ByteString key = step.wanted().key();
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      ObjectVersion live = read(step.wanted(), key).orElse(null);
      if (live == null || !isIncarnation(step, live)) {
        return false;
      }
      ByteString value = change.apply(live).pair().getValue();
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      txn.addSuccessBuilder().getRequestPutBuilder().setKey(key).setValue(value);
      if (value.equals(live.pair().getValue()) || commit(txn, key, live.pair().getModRevision())) {
        return true;
      }
    }
    throw tooBusy(step.wanted());
  }

  private boolean commit(TxnRequest.Builder txn, ByteString key, long revision)
      throws IOException, InterruptedException {
    var guard = txn.addCompareBuilder().setTarget(Compare.CompareTarget.MOD);
    guard.setKey(key).setModRevision(revision);
    return store.commit(txn.build());
  }

  private boolean fail(Step step, Action outcome, String reason) {
    findings.add(step.became(outcome, reason));
    return false;
  }

  private static IOException tooBusy(ObjectVersion it) {
    String name = it.object().summary().orElse("an object");
    return new IOException(
        ATTEMPTS_MAX + " attempts to write " + name + " failed; repeat the undo");
  }
}
