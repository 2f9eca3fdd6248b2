package io.kvorum.operator.cluster.engine;

import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.RevisionRecord;
import java.util.Optional;

/** Keeps a cluster's {@link RevisionRecord}. All answers are as of the last observation. */
public interface RevisionStore {
  /** Returns the revision that the spec asks for. */
  Revision wanted();

  /** Returns the template hash of a pod that is built from this revision. */
  String templateHash(Revision revision);

  /** Whether the member's pod has the wanted labels, annotations and pull policy. */
  boolean hasUnhashedSettings(String member);

  Optional<RevisionRecord> read();

  /** Stores the record if it has changed. The runtime builds pods and files from it afterwards. */
  void write(RevisionRecord record);
}
