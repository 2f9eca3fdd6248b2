package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Shows a member that was started as etcd under that name. The kernel calls it java, and in an
 * image its command line begins with the interpreter. kube-bench needs the name in both places.
 */
final class ProcessName {
  private static final Log LOG = Log.of(ProcessName.class);
  private static final byte[] ETCD = "etcd".getBytes(ISO_8859_1);

  /** The position of arg_start in /proc/self/stat, among the fields after the name. */
  private static final int ARG_START = 45;

  private ProcessName() {}

  static void becomeEtcd() {
    try {
      Files.write(Path.of("/proc/self/comm"), ETCD);
      String first = Files.readString(Path.of("/proc/self/cmdline"), ISO_8859_1).split("\0")[0];
      if (first.endsWith("etcd") || first.length() < ETCD.length) {
        return;
      }
      // This overwrites argv[0] in place, as setproctitle does.
      String stat = Files.readString(Path.of("/proc/self/stat"), ISO_8859_1);
      try (RandomAccessFile memory = new RandomAccessFile("/proc/self/mem", "rw")) {
        memory.seek(
            Long.parseLong(stat.substring(stat.lastIndexOf(')') + 2).split(" ")[ARG_START]));
        memory.write(Arrays.copyOf(ETCD, first.length()));
      }
    } catch (IOException | RuntimeException noLinux) {
      LOG.debug("cannot name this process etcd", "error", noLinux.toString());
    }
  }
}
