package io.kvorum.mvcc;

/** A step whose duration grows with the size of the data. All steps count bytes. */
public enum WorkStep {
  PREPARE("preparing"),
  DOWNLOAD("downloading"),
  CHECK_DIGEST("checking the digest"),
  IMPORT("importing"),
  REBUILD("rebuilding segments"),
  OPEN("opening segments"),
  VERIFY("verifying segments"),
  INDEX("building the index"),
  APPLY("applying the log"),
  HASH("hashing");

  private final String description;

  WorkStep(String description) {
    this.description = description;
  }

  public String description() {
    return description;
  }
}
