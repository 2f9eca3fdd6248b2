package io.kvorum.operator.api;

/** How a member starts. */
public enum StartMode {
  /** A new cluster of one member, on an empty volume. */
  NEW,
  /** A member of an existing cluster. */
  EXISTING,
  /** A new cluster of one member that keeps its data and gets a new cluster token. */
  FORCE_NEW_CLUSTER
}
