package io.kvorum.server.process;

import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.migrate.EtcdDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Refuses to create an empty cluster when a mistake in the path has missed etcd's data. Data counts
 * if it is inside or around the data directory, or if it is nearby and belongs to this peer URL. A
 * place that cannot be read is skipped, because most neighbours belong to other programs.
 */
final class EmptyStartGuard {
  private static final String OVERRIDE = "KVORUM_START_EMPTY";

  /** At most so many entries of a directory are examined. */
  private static final int ENTRIES_MAX = 1_000;

  private static final int PLACES_MAX = 50_000;
  private static final String DEFAULT_PEER_URL = "http://localhost:2380";

  /** A conversion keeps etcd's files in member/etcd, and somebody may have renamed member. */
  private static final List<String> DATABASES =
      List.of("member/snap/db", "member/etcd/snap/db", "snap/db", "etcd/snap/db");

  private EmptyStartGuard() {}

  /**
   * Returns why the member must not start. One that joins or follows a cluster gets its data there.
   */
  static Optional<String> refusal(ServerConfig config, Map<String, String> environment) {
    Path data = config.dataDir().toAbsolutePath().normalize();
    if (config.cluster().existing()
        || config.standby().hasSource()
        || "true".equals(environment.get(OVERRIDE))
        || !Files.notExists(data.resolve("member/genesis"))
        || Files.exists(data.resolve("member/genesis.copy"))
        || holdsData(data.resolve("member/snap/db"))) {
      return Optional.empty();
    }
    List<Path> around = Stream.iterate(data, path -> path != null, Path::getParent).toList();
    Stream<Path> nested =
        Stream.concat(
            around.stream(), Stream.concat(withChildren(data), Stream.ofNullable(config.walDir())));
    List<String> urls = config.cluster().advertisePeerUrls();
    Stream<Path> roots = around.stream().limit(3);
    // Unrelated members share the default URL, so only another one justifies a wider search.
    if (!urls.contains(DEFAULT_PEER_URL)) {
      roots =
          roots.flatMap(root -> root.getParent() == null ? Stream.of(root) : withChildren(root));
    }
    Stream<Path> nearby =
        Stream.concat(Stream.of(Path.of("."), Path.of("/var/lib/etcd")), roots)
            .flatMap(EmptyStartGuard::withChildren)
            .limit(PLACES_MAX);
    return databases(nested)
        .findFirst()
        .or(() -> databases(nearby).filter(file -> EtcdDatabase.belongsTo(file, urls)).findFirst())
        .map(found ->
            ("this member would start an empty cluster in %s, although etcd's data is in %s. To"
                    + " use that data, set the data directory to the one that contains member."
                    + " To start empty, set the environment variable %s=true")
                .formatted(data, found, OVERRIDE));
  }

  private static Stream<Path> databases(Stream<Path> directories) {
    return directories
        .flatMap(directory -> DATABASES.stream().map(directory::resolve))
        .filter(EmptyStartGuard::holdsData);
  }

  private static boolean holdsData(Path database) {
    return Files.isRegularFile(database) && EtcdDatabase.holdsData(database);
  }

  private static Stream<Path> withChildren(Path directory) {
    try (Stream<Path> children = Files.list(directory)) {
      return Stream.concat(Stream.of(directory), children.limit(ENTRIES_MAX)).toList().stream();
    } catch (IOException | UncheckedIOException unreadable) {
      return Stream.of(directory);
    }
  }
}
