package io.kvorum.server.rehearsal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.client.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A running etcd, as Linux shows it in {@code /proc}. */
record EtcdProcess(ProcessHandle handle) {
  private static final Pattern SERVICE =
      Pattern.compile(".*:/system\\.slice/(?:.*/)?(.+)\\.service");

  // The columns of /proc/net/tcp, and the state of a listening socket.
  private static final int LOCAL_ADDRESS = 1;
  private static final int STATE = 3;
  private static final int INODE = 9;
  private static final String LISTENS = "0A";

  /**
   * Returns the process that has a database of etcd open. If there are several, the unit and then
   * the endpoint decide.
   */
  static Optional<EtcdProcess> find(Optional<String> unit, Address endpoint) throws IOException {
    List<EtcdProcess> found =
        ProcessHandle.allProcesses()
            .map(EtcdProcess::new)
            .filter(each -> each.openFiles().anyMatch(file -> file.endsWith("/member/snap/db")))
            .toList();
    found = preferring(found, each -> unit.isPresent() && each.unit().equals(unit));
    if (found.size() > 1 && !endpoint.isSocket()) {
      Pattern address = socketAddress(endpoint.authority());
      found = preferring(found, each -> each.listensAt(address));
    }
    return found.size() == 1 ? Optional.of(found.getFirst()) : Optional.empty();
  }

  private static List<EtcdProcess> preferring(List<EtcdProcess> all, Predicate<EtcdProcess> test) {
    List<EtcdProcess> preferred = all.stream().filter(test).toList();
    return preferred.isEmpty() ? all : preferred;
  }

  /** Matches HOST:PORT as {@code /proc/net/tcp} writes it, and that port on all addresses. */
  private static Pattern socketAddress(String authority) throws IOException {
    int colon = authority.lastIndexOf(':');
    StringBuilder hosts = new StringBuilder("0+");
    for (InetAddress host : InetAddress.getAllByName(authority.substring(0, colon))) {
      // An IPv6 socket shows an IPv4 address with this prefix.
      hosts.append("|(0{16}(FFFF0000|0000FFFF))?");
      ByteBuffer words = ByteBuffer.wrap(host.getAddress()).order(ByteOrder.nativeOrder());
      while (words.hasRemaining()) {
        hosts.append("%08X".formatted(words.getInt()));
      }
    }
    int port = Integer.parseInt(authority.substring(colon + 1));
    return Pattern.compile("(%s):%04X".formatted(hosts, port));
  }

  private boolean listensAt(Pattern address) {
    return (text("net/tcp") + text("net/tcp6"))
        .lines()
        .map(line -> line.strip().split("\\s+", -1))
        .filter(row -> row[STATE].equals(LISTENS) && address.matcher(row[LOCAL_ADDRESS]).matches())
        .anyMatch(row -> openFiles().anyMatch(("socket:[" + row[INODE] + "]")::equals));
  }

  private Stream<String> openFiles() {
    List<String> files = new ArrayList<>();
    String[] descriptors = path("fd").toFile().list();
    for (String descriptor : descriptors == null ? new String[0] : descriptors) {
      try {
        files.add(Files.readSymbolicLink(path("fd").resolve(descriptor)).toString());
      } catch (IOException closed) {
        // The process has closed it meanwhile.
      }
    }
    return files.stream();
  }

  /** Returns nothing if the process has ended, or the kernel lacks the file. */
  private String text(String file) {
    try {
      return new String(Files.readAllBytes(path(file)), UTF_8);
    } catch (IOException absent) {
      return "";
    }
  }

  Path path(String file) {
    return Path.of("/proc", Long.toString(handle.pid()), file);
  }

  List<String> flags() throws IOException {
    return strings("cmdline").stream().skip(1).toList();
  }

  Map<String, String> environment() throws IOException {
    Map<String, String> variables = new HashMap<>();
    for (String variable : strings("environ")) {
      int equals = variable.indexOf('=');
      if (equals > 0) {
        variables.putIfAbsent(variable.substring(0, equals), variable.substring(equals + 1));
      }
    }
    return variables;
  }

  /** A zero byte ends each string, also an empty one. */
  private List<String> strings(String file) throws IOException {
    List<String> all = List.of(new String(Files.readAllBytes(path(file)), UTF_8).split("\0", -1));
    return all.subList(0, all.size() - 1);
  }

  /** Returns the name of the systemd service in which the process runs. */
  Optional<String> unit() {
    return unit(text("cgroup"));
  }

  /** systemd's hierarchy of cgroup v1 comes before the unified one, but may be mounted unused. */
  static Optional<String> unit(String cgroups) {
    return cgroups
        .lines()
        .filter(line -> line.contains(":name=systemd:") || line.startsWith("0::"))
        .filter(line -> !line.endsWith(":/"))
        .findFirst()
        .map(SERVICE::matcher)
        .filter(Matcher::matches)
        .map(match -> match.group(1));
  }

  /** Returns whether a library can be written to /tmp, and loaded from there. */
  static boolean loadsFromTmp(List<String> mounts) {
    // The last mount at a path hides the earlier ones.
    Map<String, String> options = new HashMap<>();
    mounts.stream().map(line -> line.split(" ", -1)).forEach(row -> options.put(row[1], row[3]));
    String ofTmp = options.getOrDefault("/tmp", options.getOrDefault("/", ""));
    return Stream.of(ofTmp.split(",", -1)).noneMatch(List.of("ro", "noexec")::contains);
  }

  /** Linux rounds the time of the boot down to a second, so the start seems that much earlier. */
  boolean startedBefore(Instant time) {
    return handle.info().startInstant().orElse(time).plusSeconds(2).isBefore(time);
  }
}
