package io.kvorum.operator.shared.objects;

/** Which data the clusters of this installation may be restored from. */
public enum RestoreSources {
  ANY,

  /** Only a KvorumBackup of a cluster with the same name. */
  OWN
}
