package io.kvorum.server.runtime.directory;

import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.random.RandomGenerator;

/**
 * Says which data directory a WAL belongs to. Equal flags give equal cluster and member ids, so the
 * marker and the WAL's identity file also share a random id, which is new for each history. Earlier
 * releases ignore the file, and keep the id in the marker.
 */
public record WalIdentity(Path member, Path log) {
  static final String NAME = "kvorum-identity";
  private static final String PAIR = "wal-id";
  private static final String LAST_USER = "member-directory";
  private static final List<String> IDS = List.of("cluster-id", "member-id");

  static boolean isOwn(String fileName) {
    return fileName.startsWith(NAME);
  }

  boolean exists() throws IOException {
    return file().exists();
  }

  /**
   * Refuses the WAL of another data directory, and changes nothing.
   *
   * @return false if one of the two has no random id, so that only their content can tell more
   */
  boolean verify() throws IOException, DataDirectory.RefusedException {
    Properties own = new MarkerFile(member).read();
    Properties found = read();
    boolean started = new MemberMarker(member).hasStarted();
    if (found.isEmpty() || (!started && !Directories.hasLog(log))) {
      return false;
    }
    boolean sameIds = IDS.stream().allMatch(key -> Objects.equals(own.get(key), found.get(key)));
    if (own.containsKey(PAIR) ? !own.get(PAIR).equals(found.get(PAIR)) : !(sameIds && started)) {
      throw foreign(
          sameIds
              ? log.resolve(NAME)
                  + " names the same member, but another history, such as the one before a restore"
              : log.resolve(NAME)
                  + " names "
                  + describe(found)
                  + ", and "
                  + member.resolve(MarkerFile.NAME)
                  + " names "
                  + describe(own));
    }
    return own.containsKey(PAIR);
  }

  /** Refuses to end the history of a WAL that the original of this data directory still needs. */
  void requireNoOtherOwner() throws IOException, DataDirectory.RefusedException {
    Path other =
        log.resolve(URLDecoder.decode(read().getProperty(LAST_USER, ""), StandardCharsets.UTF_8));
    // A directory that this user cannot read belongs to somebody who has another WAL.
    if (!Files.isReadable(other.resolve(MarkerFile.NAME)) || Files.isSameFile(other, member)) {
      return;
    }
    Path itsLog =
        Objects.requireNonNullElse(new MemberMarker(other).knownLog(), other.resolve("log"));
    if (DirectoryLock.inode(itsLog).equals(DirectoryLock.inode(log))) {
      throw new DataDirectory.RefusedException(
          "a forced start would replace the WAL in %s, which %s has used last. Give %s its own copy of the WAL, or move the other directory away"
              .formatted(log, other.getParent(), member.getParent()));
    }
  }

  DataDirectory.RefusedException foreign(String evidence) {
    return new DataDirectory.RefusedException(
        "the WAL in %s does not belong to %s: %s. Check --data-dir, --wal-dir and their mounts. A new or restored member needs an empty WAL directory"
            .formatted(log, member.getParent(), evidence));
  }

  private static String describe(Properties ids) {
    return "member %s of cluster %s"
        .formatted(ids.getProperty("member-id", "(none)"), ids.getProperty("cluster-id", "(none)"));
  }

  /** Gives a verified WAL its identity, or repairs that file. The marker is written first. */
  void pair(RandomGenerator random) throws IOException, DataDirectory.RefusedException {
    Properties own = new MarkerFile(member).read();
    if (own.putIfAbsent(PAIR, Long.toHexString(random.nextLong())) == null) {
      delete();
      new MarkerFile(member).write(own);
    }
    own.keySet().removeIf(key -> !key.equals(PAIR) && !IDS.contains(key));
    own.setProperty("format", "1");
    own.setProperty(
        LAST_USER, URLEncoder.encode(member.toAbsolutePath().toString(), StandardCharsets.UTF_8));
    if (own.equals(read())) {
      var _ = file().repair();
    } else {
      file().write(own);
    }
  }

  /** Ends a history, so that {@link #pair} draws another id. */
  public void unpair() throws IOException, DataDirectory.RefusedException {
    delete();
    Properties own = new MarkerFile(member).read();
    if (own.remove(PAIR) != null) {
      new MarkerFile(member).write(own);
    }
  }

  void delete() throws IOException {
    if (exists()) {
      FirstStart.delete(log, WalIdentity::isOwn);
    }
  }

  private Properties read() throws IOException {
    try {
      return file().read();
    } catch (DataDirectory.RefusedException missingOrDamaged) {
      return new Properties();
    }
  }

  private MarkerFile file() {
    return new MarkerFile(log, NAME);
  }
}
