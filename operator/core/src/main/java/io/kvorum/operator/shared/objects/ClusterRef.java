package io.kvorum.operator.shared.objects;

/** Names a KvorumCluster. */
public record ClusterRef(String namespace, String name) {
  @Override
  public String toString() {
    return namespace + "/" + name;
  }
}
