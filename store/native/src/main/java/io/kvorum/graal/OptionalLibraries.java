package io.kvorum.graal;

import io.quarkus.deployment.annotations.BuildStep;
import io.quarkus.deployment.builditem.nativeimage.NativeImageAllowIncompleteClasspathBuildItem;

/**
 * A Quarkus build step that turns {@code --link-at-build-time} off, which no setting can do.
 * Chronicle, gRPC and the S3 client refer to optional libraries such as JNA, and must be able to
 * find them missing at run time, as they do on a JVM.
 */
public final class OptionalLibraries {
  @BuildStep
  @SuppressWarnings("deprecation") // Quarkus has no replacement.
  NativeImageAllowIncompleteClasspathBuildItem linkAtRunTime() {
    return new NativeImageAllowIncompleteClasspathBuildItem("kvorum");
  }
}
