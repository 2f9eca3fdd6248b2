package io.kvorum.server.backup.repository;

import java.util.stream.Stream;

/** The content-addressed objects of a repository. */
public enum Kind {
  /** One sealed segment. */
  SEGMENT("segments"),
  /** One chunk of the committed log. */
  LOG("log"),
  /** The small state of a full backup: leases, users, members, alarms. */
  STATE("state");

  private final String folder;

  Kind(String folder) {
    this.folder = folder;
  }

  /** Whether an object's name is that of content: other programs may keep theirs beside a repository. */
  public static boolean isContent(String name) {
    int slash = name.indexOf('/');
    return slash > 0 && ObjectNames.isHex(name.substring(slash + 1)) && Stream.of(values()).anyMatch(kind -> kind.folder.equals(name.substring(0, slash)));
  }

  String prefix() {
    return folder + "/";
  }

  String object(String hex) {
    return folder + "/" + hex;
  }
}
