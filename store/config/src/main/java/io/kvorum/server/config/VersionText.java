package io.kvorum.server.config;

import io.kvorum.server.base.Version;

/** The output of {@code --version}. */
public final class VersionText {
  private VersionText() {}

  /** Lets the launcher print the version without loading the server's classes. */
  public static void main(String[] args) {
    System.out.print(text());
  }

  public static String text() {
    return """
    etcd Version: %s
    Git SHA: kvorum-%s
    Go Version: none (Java %s)
    Go OS/Arch: linux/%s
    Kvorum Version: %s
    """
        .formatted(
            Version.ETCD,
            Version.kvorum(),
            Runtime.version().feature(),
            System.getProperty("os.arch").replace("aarch64", "arm64"),
            Version.kvorum());
  }
}
