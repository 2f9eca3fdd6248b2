package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.kvorum.client.KubernetesObject;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Finds a deleted object, namespace or CRD, and its content, as it was before its deletion. */
record ObjectSelection(ObjectName wanted, KeyRange registry, SavedStore past) {
  /** Returns the revision before the object's last deletion. */
  long lastAlive() throws IOException, InterruptedException {
    long deleted = past.lastDeletion(pair -> wanted.means(ObjectName.of(registry, pair)));
    if (deleted == 0) {
      throw new IOException(
          "no finished deletion of that object was found; check its name, or look further back with"
              + " --from-backup, --time or --rev");
    }
    return deleted - 1;
  }

  /**
   * Narrows a state to the selection. If the object was being deleted then, it goes further back.
   *
   * @param chosen whether the user has chosen the state
   */
  Source select(Source state, boolean chosen) throws IOException, InterruptedException {
    List<KeyValue> found = new ArrayList<>();
    for (KeyValue pair; (pair = state.keys().next()) != null; ) {
      if (wanted.means(ObjectName.of(registry, pair))) {
        found.add(pair);
      }
    }
    if (found.size() != 1) {
      throw new IllegalArgumentException(
          found.isEmpty()
              ? "revision " + state.revision() + " has no such object; check its name and the time"
              : "several groups have that type; give TYPE.GROUP, or TYPE.core");
    }
    KeyValue root = found.getFirst();
    ObjectName name = ObjectName.of(registry, root);
    boolean container = name.is("namespaces") || name.resource().equals(ObjectName.CRDS);
    if (container && !chosen && !new KubernetesObject(root.getValue()).isReadable()) {
      throw new IllegalArgumentException(
          "the object is encrypted, so the start of its deletion is unknown; give --time or --rev");
    }
    long revision = state.revision();
    while (root != null && new KubernetesObject(root.getValue()).isDeleting()) {
      revision = root.getModRevision() - 1;
      root = past.at(new KeyRange(root.getKey(), ByteString.EMPTY), revision).keys().next();
    }
    Source all = past.at(registry, revision);
    return new Source(all.name(), revision, all.timeMillis(), () -> next(all.keys(), name));
  }

  private KeyValue next(Source.Keys keys, ObjectName root)
      throws IOException, InterruptedException {
    for (KeyValue pair; (pair = keys.next()) != null; ) {
      ObjectName name = ObjectName.of(registry, pair);
      if (name.equals(root) || name.containers().contains(root)) {
        return pair;
      }
    }
    return null;
  }
}
