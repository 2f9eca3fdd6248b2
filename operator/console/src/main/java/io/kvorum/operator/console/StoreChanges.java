package io.kvorum.operator.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.registration.BlockingCalls;
import io.kvorum.client.registration.InstanceAdmin;
import io.kvorum.kubernetes.ObjectWriter;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.kubernetes.UndoPlan;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmResponse;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Changes keys and instances, and disarms alarms for a caller who is already authorized. */
final class StoreChanges {
  private static final Logger LOG = Logger.getLogger(StoreChanges.class.getName());
  private static final int LOGGED_KEY_BYTES = 256;

  /** How long the objects of an undo must stay. */
  private static final Duration WATCH = Duration.ofSeconds(3);

  private final StoreSession store;
  private final Caller caller;
  private final ClusterRef cluster;

  /** The store's revision after a change. */
  record Changed(String revision) {}

  StoreChanges(StoreSession store, Caller caller, ClusterRef cluster) {
    this.store = store;
    this.caller = caller;
    this.cluster = cluster;
  }

  /**
   * Creates a key, or replaces its value and keeps its lease.
   *
   * @param body has {@code key} and {@code value} in base64url, and {@code revision}: the key's mod
   *     revision as the caller saw it, or 0 if the key must not exist. A new key may have a {@code
   *     lease}.
   */
  Changed put(JsonNode body) {
    ByteString key = key(body);
    long revision = revision(body);
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(key)
            .setValue(bytes(body, "value"))
            .setLease(ApiRequest.id("lease", body.path("lease").asText("0")))
            .setIgnoreLease(revision != 0);
    return ifUnchanged(
        key,
        revision,
        txn(RequestOp.newBuilder().setRequestPut(put)),
        revision == 0 ? "created" : "edited");
  }

  /** Deletes one key. The body has {@code key} and {@code revision}, as for {@link #put}. */
  Changed delete(JsonNode body) {
    ByteString key = key(body);
    long revision = revision(body);
    if (revision == 0) {
      throw ConsoleException.badRequest("\"revision\" must be the mod revision of the key");
    }
    return ifUnchanged(
        key,
        revision,
        txn(
            RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))),
        "deleted");
  }

  /**
   * Brings back a Kubernetes object, and returns the keys that were not written or have not stayed.
   *
   * @param body has {@code key}, the {@code revision} of its deletion and the preview's {@code
   *     hash}
   */
  List<Responses.Bytes> undo(JsonNode body) {
    ObjectUndo plan = ObjectUndo.plan(store, key(body), revision(body));
    if (!plan.hash().equals(body.path("hash").asText())) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_CONFLICT,
          "nothing was changed, because the objects differ from the preview; check the new one");
    }
    List<UndoPlan.Step> findings;
    try {
      // Nothing tells an interrupted run from a finished one, whose objects must stay as they are.
      var writer = new ObjectWriter(new ObjectStore(), Long.MAX_VALUE, Duration.ZERO);
      findings =
          writer.run(plan.plan(), WATCH).stream()
              .filter(step -> step.action() != UndoPlan.Action.REMOVED)
              .toList();
    } catch (IOException busy) {
      throw new ConsoleException(HttpURLConnection.HTTP_CONFLICT, busy.getMessage());
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new ConsoleException(HttpURLConnection.HTTP_UNAVAILABLE, "the console is stopping");
    }
    KeyValue root = new ObjectStore().get(key(body));
    if (!findings.isEmpty() && root != null && StoredObject.of(root.getValue()).isDeleting()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_CONFLICT,
          "Kubernetes is deleting it again; stop what deletes it, and repeat this once it is gone");
    }
    return findings.stream().map(step -> KeyValues.bytes(step.wanted().key())).toList();
  }

  private final class ObjectStore implements ObjectWriter.Store {
    @Override
    public KeyValue get(ByteString key) {
      var request = RangeRequest.newBuilder().setKey(key).build();
      var found = store.read(KVGrpc.getRangeMethod(), request).getKvsList();
      return found.isEmpty() ? null : found.getFirst();
    }

    @Override
    public boolean commit(TxnRequest txn) {
      boolean written = send(KVGrpc.getTxnMethod(), txn).getSucceeded();
      if (written) {
        log("brought back", txn.getSuccess(0).getRequestPut().getKey());
      }
      return written;
    }

    @Override
    public void pause(Duration time) throws InterruptedException {
      Thread.sleep(time);
    }
  }

  /**
   * Drains, restores or reweights a service instance.
   *
   * @param body has {@code key} in base64url and {@code action}: {@code drain} with {@code reason}
   *     and {@code force}, {@code restore}, {@code weight} with {@code weight}, or {@code
   *     reset-weight}
   */
  Changed override(JsonNode body) {
    ByteString key = key(body);
    String action = body.path("action").asText();
    InstanceAdmin admin =
        new InstanceAdmin(new SessionCalls(), InstanceAdmin.RETENTION, new SecureRandom());
    int weight = body.path("weight").isInt() ? body.path("weight").intValue() : 0;
    InstanceAdmin.Result result;
    try {
      result =
          switch (action) {
            case "drain" ->
                admin.drain(key, body.path("reason").asText(""), body.path("force").booleanValue());
            case "restore" -> admin.restore(key);
            case "weight" -> admin.setWeight(key, weight);
            case "reset-weight" -> admin.resetWeight(key);
            default ->
                throw ConsoleException.badRequest(
                    "\"action\" must be drain, restore, weight or reset-weight");
          };
    } catch (IllegalArgumentException wrong) {
      throw ConsoleException.badRequest(wrong.getMessage());
    }
    if (result.refusal().isPresent()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_CONFLICT,
          "the instance was not changed, because " + result.refusal().get().text());
    }
    String name = TextFormat.escapeBytes(KeyValues.truncate(key, LOGGED_KEY_BYTES));
    log(
        "changed the instance \""
            + name
            + "\" ("
            + action
            + (action.equals("weight") ? " " + weight : "")
            + ")");
    return new Changed(Long.toString(result.state().revision()));
  }

  private final class SessionCalls implements BlockingCalls {
    @Override
    public <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
      return store.read(method, request);
    }

    @Override
    public <Q, A> A write(MethodDescriptor<Q, A> method, Q request) {
      return send(method, request);
    }
  }

  /** Disarms one alarm. The body has {@code alarm}, and the {@code member}'s hexadecimal id. */
  Changed disarm(JsonNode body) {
    AlarmType alarm =
        switch (body.path("alarm").asText()) {
          case "NOSPACE" -> AlarmType.NOSPACE;
          case "CORRUPT" -> AlarmType.CORRUPT;
          default -> throw ConsoleException.badRequest("\"alarm\" must be NOSPACE or CORRUPT");
        };
    long member = ApiRequest.id("member", body.path("member").asText());
    AlarmResponse response =
        send(
            MaintenanceGrpc.getAlarmMethod(),
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setAlarm(alarm)
                .setMemberID(member)
                .build());
    log("disarmed the " + alarm + " alarm of member " + Long.toHexString(member));
    return new Changed(Long.toString(response.getHeader().getRevision()));
  }

  private static TxnRequest.Builder txn(RequestOp.Builder change) {
    return TxnRequest.newBuilder().addSuccess(change);
  }

  private Changed ifUnchanged(ByteString key, long revision, TxnRequest.Builder txn, String verb) {
    TxnResponse response =
        send(
            KVGrpc.getTxnMethod(),
            txn.addCompare(
                    Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.MOD)
                        .setResult(Compare.CompareResult.EQUAL)
                        .setModRevision(revision))
                .build());
    if (!response.getSucceeded()) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_CONFLICT,
          revision == 0
              ? "nothing was changed, because the key already exists"
              : "nothing was changed, because the key was changed or deleted after revision "
                  + revision);
    }
    log(verb, key);
    return new Changed(Long.toString(response.getHeader().getRevision()));
  }

  private <Q, A> A send(MethodDescriptor<Q, A> method, Q request) {
    try {
      return store.write(method, request);
    } catch (StatusRuntimeException e) {
      if (Calls.isUnreachable(e.getStatus())) {
        throw new ConsoleException(
            HttpURLConnection.HTTP_UNAVAILABLE,
            "the store did not confirm the change, but may have applied it; check before you try"
                + " again: "
                + Calls.reason(e.getStatus()));
      }
      throw e;
    }
  }

  private void log(String verb, ByteString key) {
    String name = TextFormat.escapeBytes(KeyValues.truncate(key, LOGGED_KEY_BYTES));
    log(verb + " the key \"" + name + "\"");
  }

  /** This is the only record of the person if the store's audit log is off. */
  private void log(String change) {
    LOG.log(
        Level.INFO,
        "console user {0} {1} in cluster {2}",
        new Object[] {caller.name(), change, cluster});
  }

  private static ByteString key(JsonNode body) {
    ByteString key = bytes(body, "key");
    if (key.isEmpty()) {
      throw ConsoleException.badRequest("\"key\" must not be empty");
    }
    return key;
  }

  private static ByteString bytes(JsonNode body, String name) {
    try {
      if (body.path(name).isTextual()) {
        return ByteString.copyFrom(Base64.getUrlDecoder().decode(body.path(name).asText()));
      }
    } catch (IllegalArgumentException e) {
      // The error below covers this case too.
    }
    throw ConsoleException.badRequest("\"" + name + "\" must be base64url");
  }

  private static long revision(JsonNode body) {
    String text = body.path("revision").asText();
    if (!text.matches("[0-9]{1,18}")) {
      throw ConsoleException.badRequest(
          "\"revision\" must be the mod revision of the key, or 0 for a new key");
    }
    return Long.parseLong(text);
  }
}
