package io.kvorum.server.process;

import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Refuses an empty start in the image while there is data where another image would have used it.
 * etcd's image works in /var/lib/etcd, so its default and relative data directories are there.
 * Bitnami's scripts set ETCD_DATA_DIR, and read a mounted configuration file without being told.
 *
 * @param root the root of the file system
 */
record ImageDataGuard(Path root, Map<String, String> environment) {
  private static final List<String> WORKING_DIRECTORIES =
      List.of("var/lib/etcd", "var/etcd", "opt/bitnami/etcd", "");
  private static final List<String> USUAL_DATA_DIRECTORIES =
      List.of("var/lib/etcd", "var/etcd/data", "etcd-data");
  private static final String BITNAMI_DATA = "bitnami/etcd/data";
  private static final String BITNAMI_CONFIG = "opt/bitnami/etcd/conf/etcd.yaml";

  /** The last one is Kvorum's, which a converted directory has. */
  private static final List<String> DATA_FILES =
      List.of("member/snap", "member/wal", "member/genesis");

  /**
   * Returns why the member must not start. It changes nothing.
   *
   * @param imageDefault whether the image has chosen the data directory, and not the user
   */
  Optional<String> refusal(String name, Path dataDir, boolean imageDefault) {
    if (environment.getOrDefault(ImageCommand.DATA_DIR, "").isEmpty()) {
      return Optional.empty();
    }
    String otherwise =
        " To use "
            + dataDir.toAbsolutePath()
            + " regardless, pass that path as --data-dir, or as data-dir in a configuration file";
    List<Path> others = otherPlaces(name, dataDir, imageDefault);
    try {
      if (others.isEmpty() || holdsData(dataDir)) {
        return Optional.empty();
      }
      for (Path other : others) {
        if (holdsData(other)) {
          return Optional.of(
              "this member would start empty, although "
                  + other
                  + " holds a member's data. Set the data directory to that path."
                  + otherwise);
        }
      }
      Path config = root.resolve(BITNAMI_CONFIG);
      return imageDefault && CheckedFiles.exists(config)
          ? Optional.of(
              "this member would start empty, because only Bitnami's image reads "
                  + config
                  + " by itself. Pass it as --config-file."
                  + otherwise)
          : Optional.empty();
    } catch (IOException unknown) {
      return Optional.of(
          "cannot check for existing data ("
              + unknown
              + "). Run the container as the user that owns the volume."
              + otherwise);
    }
  }

  private List<Path> otherPlaces(String name, Path dataDir, boolean imageDefault) {
    Path etcdDefault = Path.of(name + ".etcd");
    Path given = imageDefault ? etcdDefault : dataDir;
    List<Path> places = new ArrayList<>();
    if (!given.isAbsolute()) {
      WORKING_DIRECTORIES.forEach(directory -> places.add(root.resolve(directory).resolve(given)));
    }
    if (given.equals(etcdDefault)) {
      USUAL_DATA_DIRECTORIES.forEach(directory -> places.add(root.resolve(directory)));
    }
    // Some versions of Bitnami's scripts overwrite the variable.
    if (given.equals(etcdDefault)
        || given.equals(Path.of(environment.getOrDefault("ETCD_DATA_DIR", "")))) {
      places.add(root.resolve(BITNAMI_DATA));
    }
    return places;
  }

  private static boolean holdsData(Path directory) throws IOException {
    for (String file : DATA_FILES) {
      if (CheckedFiles.exists(directory.resolve(file))) {
        return true;
      }
    }
    return false;
  }
}
