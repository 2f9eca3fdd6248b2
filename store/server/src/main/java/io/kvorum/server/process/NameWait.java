package io.kvorum.server.process;

import java.io.PrintStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Waits until a DNS name has an address. The store chart's hook uses it to wait for a ready member,
 * because the images have no shell. The hook's Job sets the deadline.
 */
final class NameWait {
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private NameWait() {}

  /** Returns the exit code. */
  static int run(List<String> arguments, PrintStream err) {
    if (arguments.size() != 1 || arguments.getFirst().startsWith("-")) {
      err.println("Usage: kvorum await-name NAME");
      return 2;
    }
    // The JVM would otherwise repeat a negative response for ten seconds.
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
    String name = arguments.getFirst();
    err.println("Waiting until " + name + " has an address.");
    while (!hasAddress(name)) {
      LockSupport.parkNanos(PAUSE.toNanos());
    }
    return 0;
  }

  private static boolean hasAddress(String name) {
    try {
      return InetAddress.getAllByName(name).length > 0;
    } catch (UnknownHostException notYet) {
      return false;
    }
  }
}
