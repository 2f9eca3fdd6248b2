package io.kvorum.operator.injection.pod;

import io.kvorum.operator.crd.KvorumClusterSpec;

/** The version of the agent's image. An agent does not start with a flag that it does not know. */
record AgentVersion(String text) {
  boolean isBefore04() {
    return KvorumClusterSpec.isBefore04(text);
  }

  boolean isBefore06() {
    return text.matches("0[.][1-5][.].*");
  }

  boolean isBefore07() {
    return text.matches("0[.][1-6][.].*");
  }

  /** Returns the warning for a feature of 0.4.0 that an older agent does not have. */
  String ignores(String feature) {
    return feature
        + " is ignored, because it needs an agent of version 0.4.0 or later, and the cluster has"
        + " version "
        + text
        + "; upgrade the cluster, and then restart the workload";
  }
}
