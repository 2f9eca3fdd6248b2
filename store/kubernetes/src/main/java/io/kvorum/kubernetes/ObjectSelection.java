package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A Kubernetes object, namespace or CRD with its content.
 *
 * @param registry the API server's prefix, with its last slash
 * @param root a version of the object
 */
public record ObjectSelection(ByteString registry, KeyValue root) {
  /** Reads all keys of earlier revisions. */
  public interface States {
    KeyStream at(long revision) throws IOException, InterruptedException;
  }

  /** Finds the object that a person has named among all keys of a revision. */
  public static ObjectSelection find(
      ByteString registry, ObjectName wanted, KeyStream state, long revision)
      throws IOException, InterruptedException {
    List<KeyValue> found = new ArrayList<>();
    for (KeyValue pair; (pair = state.next()) != null; ) {
      if (wanted.means(ObjectName.of(registry, pair))) {
        found.add(pair);
      }
    }
    if (found.size() != 1) {
      throw new IllegalArgumentException(
          found.isEmpty()
              ? "revision " + revision + " has no such object; check its name and the time"
              : "several groups have that type; give TYPE.GROUP, or TYPE.core");
    }
    return new ObjectSelection(registry, found.get(0));
  }

  public boolean isEncryptedNamespace() {
    return ObjectName.of(registry, root).is("namespaces")
        && !StoredObject.of(root.getValue()).isReadable();
  }

  /**
   * Estimates the last revision before the deletion began without reading a value. Kubernetes
   * creates nothing in a namespace that is being deleted, so this finds the end of the last version
   * that saw a creation. The first version saw its own, which ends the search.
   */
  public long estimateBeforeDeletion(long revision, States states)
      throws IOException, InterruptedException {
    long created = 0;
    long changed = revision + 1;
    while (created < changed) {
      revision = changed - 1;
      changed = 0;
      KeyStream objects = narrow(states.at(revision));
      for (KeyValue pair; (pair = objects.next()) != null; ) {
        created = Math.max(created, pair.getCreateRevision());
        changed = pair.getKey().equals(root.getKey()) ? pair.getModRevision() : changed;
      }
    }
    return revision;
  }

  /** Narrows all keys of a revision to the selection. */
  private KeyStream narrow(KeyStream state) {
    ObjectName wanted = ObjectName.of(registry, root);
    return () -> {
      for (KeyValue pair; (pair = state.next()) != null; ) {
        ObjectName name = ObjectName.of(registry, pair);
        if (name.equals(wanted) || name.containers().contains(wanted)) {
          return pair;
        }
      }
      return null;
    };
  }
}
