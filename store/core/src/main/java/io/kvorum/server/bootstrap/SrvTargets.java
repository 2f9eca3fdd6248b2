package io.kvorum.server.bootstrap;

import java.io.IOException;
import java.util.List;

/** Looks up SRV records for the commands that take --discovery-srv. */
public final class SrvTargets {
  private SrvTargets() {}

  /** Returns the targets as HOST:PORT. A host has no final dot, like its name in certificates. */
  public static List<String> of(String name) throws IOException {
    return new DnsLookup("")
        .targets(name).stream()
            .map(target -> target.host().replaceFirst("\\.$", "") + ":" + target.port())
            .toList();
  }
}
