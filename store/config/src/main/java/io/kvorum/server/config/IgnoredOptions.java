package io.kvorum.server.config;

import io.kvorum.server.config.Parsed.Notice;
import java.util.Set;

/** The warnings about options that a user gave and that change nothing. They omit the values. */
final class IgnoredOptions {
  private IgnoredOptions() {}

  /** Returns the warning for a flag, a variable or a key that Kvorum accepts and does not use. */
  static Notice withoutEffect(String name) {
    return name.equals("config")
        ? Notice.warn(
            "ignoring --config, as etcd does; use --config-file to load a configuration file")
        : Notice.warn("ignoring an option that has no effect in Kvorum", "option", name);
  }

  /** Returns the warning for a flag or a variable beside a configuration file. */
  static Notice besideFile(String given, String name, String file) {
    boolean hasKey = !Set.of("config", "config-file", "version").contains(name);
    return Notice.warn(
        "ignoring %s, because a configuration file is used%s"
            .formatted(given, hasKey ? "; set " + name + " in the file instead" : ""),
        "path",
        file);
  }
}
