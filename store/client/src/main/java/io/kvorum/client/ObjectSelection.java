package io.kvorum.client;

import com.google.protobuf.ByteString;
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
  /** Reads earlier versions of the object. */
  public interface Versions {
    /** Returns null if it did not exist then. */
    KeyValue at(long revision) throws IOException, InterruptedException;
  }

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

  /**
   * Returns the revision at which the root was read, or the last one before its deletion began.
   *
   * @param chosen whether the user has chosen the revision
   */
  public long beforeDeletion(long revision, boolean chosen, Versions versions)
      throws IOException, InterruptedException {
    boolean container = ObjectName.of(registry, root).isContainer();
    if (container && !chosen && !new KubernetesObject(root.getValue()).isReadable()) {
      throw new IllegalArgumentException(
          "the object is encrypted, so the start of its deletion is unknown; preview it with"
              + " kvorum undo --kubernetes, and for a CRD, give --time or --rev");
    }
    for (KeyValue pair = root;
        pair != null && new KubernetesObject(pair.getValue()).isDeleting(); ) {
      revision = pair.getModRevision() - 1;
      pair = versions.at(revision);
    }
    return revision;
  }

  public boolean isEncryptedNamespace() {
    return ObjectName.of(registry, root).is("namespaces")
        && !new KubernetesObject(root.getValue()).isReadable();
  }

  /**
   * Estimates {@link #beforeDeletion} without reading a value. Kubernetes creates nothing in a
   * namespace that is being deleted, so this finds the end of the last version that saw a creation.
   * The first version saw its own, which ends the search.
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
  public KeyStream narrow(KeyStream state) {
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
