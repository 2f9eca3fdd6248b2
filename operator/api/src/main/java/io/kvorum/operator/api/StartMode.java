package io.kvorum.operator.api;

/** How a pod starts. */
public enum StartMode {
  /** A new cluster of one member, on an empty volume. */
  NEW,
  /** A member of an existing cluster. */
  EXISTING,
  /** Alone, from the data it has, with a forced membership of one and a new cluster token. */
  FORCE_NEW_CLUSTER
}
