package io.kvorum.graal;

import io.quarkus.deployment.annotations.BuildStep;
import io.quarkus.deployment.builditem.nativeimage.NativeImageAllowIncompleteClasspathBuildItem;

/**
 * A step of Quarkus' build that takes {@code --link-at-build-time} back, which no setting does.
 * Chronicle, gRPC and the S3 client name libraries that they use only when they are there, such as
 * JNA; they find them missing at run time, as on a JVM.
 */
public final class OptionalLibraries {
  @BuildStep
  @SuppressWarnings("deprecation") // Quarkus discourages it, and has no other way
  NativeImageAllowIncompleteClasspathBuildItem linkAtRunTime() {
    return new NativeImageAllowIncompleteClasspathBuildItem("kvorum");
  }
}
