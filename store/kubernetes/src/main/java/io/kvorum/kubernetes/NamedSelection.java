package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.kubernetes.TypeRules.Stage;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Selects a named object at one revision, with its content and with all that it owns. */
public final class NamedSelection {
  private static final Duration ACCIDENT_MAX = Duration.ofMinutes(5);

  private NamedSelection() {}

  /** Reads an earlier version of an object. */
  public interface Versions {
    /** Returns null if the key did not exist then. */
    KeyValue at(ByteString key, long revision) throws IOException, InterruptedException;
  }

  /**
   * Returns the revision at which the root was read, or the last one before its deletion began.
   *
   * @param chosen whether the user has chosen the revision
   */
  public static long beforeDeletion(
      ObjectSelection selection, long revision, boolean chosen, Versions versions)
      throws IOException, InterruptedException {
    ObjectVersion root = ObjectVersion.of(selection.registry(), selection.root());
    if (root.isContainer() && !chosen && !root.object().isReadable()) {
      throw new IllegalArgumentException(
          "the object is encrypted, so the start of its deletion is unknown; preview it with"
              + " kvorum undo --kubernetes, and for a CRD, give --time or --rev");
    }
    return beforeMark(root, revision, versions);
  }

  private static long beforeMark(ObjectVersion it, long revision, Versions versions)
      throws IOException, InterruptedException {
    KeyValue pair = it.pair();
    while (pair != null && ObjectVersion.of(it.registry(), pair).isMarked()) {
      revision = pair.getModRevision() - 1;
      pair = versions.at(it.key(), revision);
    }
    return revision;
  }

  /**
   * Reads the revision twice, and returns each object as it was before its own deletion began.
   *
   * @param time that of the revision; an object that was marked long before it stays deleted
   */
  public static KeyStream of(
      ObjectSelection root,
      long revision,
      Instant time,
      ObjectSelection.States states,
      Versions versions)
      throws IOException, InterruptedException {
    ObjectVersion named = ObjectVersion.of(root.registry(), root.root());
    Map<ByteString, String> uids = new HashMap<>();
    Map<String, List<ByteString>> dependents = new HashMap<>();
    List<ByteString> open = new ArrayList<>();
    KeyStream all = states.at(revision);
    for (KeyValue pair; (pair = all.next()) != null; ) {
      ObjectVersion it = ObjectVersion.of(root.registry(), pair);
      boolean inside = it.key().equals(named.key()) || it.containers().contains(named.key());
      if (TypeRules.of(it).stage() != Stage.REMADE && (inside || !it.object().owners().isEmpty())) {
        uids.put(it.key(), it.object().uid());
        for (StoredObject.Owner owner : it.object().owners()) {
          dependents.computeIfAbsent(owner.uid(), _ -> new ArrayList<>()).add(it.key());
        }
        if (inside) {
          open.add(it.key());
        }
      }
    }
    Set<ByteString> selected = new HashSet<>();
    while (!open.isEmpty()) {
      ByteString key = open.removeLast();
      if (selected.add(key)) {
        open.addAll(dependents.getOrDefault(uids.get(key), List.of()));
      }
    }
    // Reading an earlier version may end the stream of a backup, so that comes last.
    Deque<ObjectVersion> marked = new ArrayDeque<>();
    KeyStream again = states.at(revision);
    return () -> {
      while (!selected.isEmpty()) {
        KeyValue pair = again.next();
        if (selected.remove(pair.getKey())) {
          ObjectVersion it = ObjectVersion.of(root.registry(), pair);
          String began = it.text("metadata.deletionTimestamp");
          if (!it.isMarked()) {
            return pair;
          } else if (began.isEmpty() || Instant.parse(began).plus(ACCIDENT_MAX).isAfter(time)) {
            marked.add(it);
          }
        }
      }
      ObjectVersion it = marked.poll();
      return it == null ? null : versions.at(it.key(), beforeMark(it, revision, versions));
    };
  }
}
