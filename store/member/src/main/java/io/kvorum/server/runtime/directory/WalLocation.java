package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Chooses the WAL directory. For etcd, {@code member/wal} is the default of {@code --wal-dir}, so
 * naming it or not makes no difference, and a link or a mount point there moves the WAL.
 */
public final class WalLocation {
  private WalLocation() {}

  /** Returns null if the WAL is in its default place, {@code member/log}. */
  public static Path of(ServerConfig config) throws IOException {
    Path member = config.dataDir().resolve("member");
    Path etcdDefault = member.resolve("wal");
    Path named = config.walDir();
    if (named != null
        && !named.toAbsolutePath().normalize().equals(etcdDefault.toAbsolutePath().normalize())) {
      return named;
    }
    if (Directories.hasLog(member.resolve("log")) && !Directories.hasLog(etcdDefault)) {
      return null;
    }
    boolean used =
        CheckedFiles.isDirectory(etcdDefault)
            && (CheckedFiles.isSymbolicLink(etcdDefault)
                || MountPoints.contains(etcdDefault)
                || Directories.hasLog(etcdDefault)
                || CheckedFiles.exists(etcdDefault.resolve(EtcdDirectoryGuard.WAL_GUARD)));
    return named != null || used ? etcdDefault : null;
  }
}
