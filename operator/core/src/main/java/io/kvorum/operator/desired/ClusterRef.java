package io.kvorum.operator.desired;

/** Names a KvorumCluster. */
public record ClusterRef(String namespace, String name) {
  @Override
  public String toString() {
    return namespace + "/" + name;
  }
}
