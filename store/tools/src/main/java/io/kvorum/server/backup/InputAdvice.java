package io.kvorum.server.backup;

import static io.kvorum.client.ShellWords.quote;

import io.kvorum.client.ShellWords;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.cloud.Destination;
import io.kvorum.server.backup.repository.cloud.S3Options;
import io.kvorum.server.migrate.EtcdDatabase;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Says what the input of a command is, if it is not what the command reads, and which command to
 * run instead. That command comes last, so that the user can paste the rest of the line into a
 * shell.
 *
 * @param memberFlags the flags of the new member, which {@code restore} and {@code import} share
 * @param keyFile the {@code --encryption-key-file} of the command
 */
public record InputAdvice(Wanted wanted, List<String> memberFlags, Optional<Path> keyFile) {
  /** At most so many entries of a directory or an archive are examined. */
  private static final int ENTRIES_MAX = 1_000;

  /** Archives often wrap their content in a few directories with one entry each. */
  private static final int DEPTH_MAX = 8;

  private static final Pattern PART =
      Pattern.compile(
          "(?s)(.*/)(repository\\.json|backups(/[^/]+\\.json)?|(segments|log|state)(/[0-9a-f]{64})?)");

  /** What a command reads. */
  public enum Wanted {
    SNAPSHOT("an etcd snapshot"),
    REPOSITORY("a backup repository"),
    DATA_DIRECTORY("a data directory");

    private final String text;

    Wanted(String text) {
      this.text = text;
    }
  }

  /** Creates the advice for a command without an encryption key. */
  public InputAdvice(Wanted wanted, List<String> memberFlags) {
    this(wanted, memberFlags, Optional.empty());
  }

  /** Returns nothing for the right input, and for one that is unknown or cannot be examined. */
  public Optional<String> about(Path path) {
    try {
      // An absolute path cannot be mistaken for an option.
      return examine(path.toAbsolutePath().normalize());
    } catch (IOException | UncheckedIOException | IllegalArgumentException unreadable) {
      return Optional.empty();
    }
  }

  /** As {@link #about(Path)}, for a word that a command has no use for. */
  public Optional<String> aboutArgument(String argument) {
    try {
      Path path = Path.of(argument);
      return Files.isRegularFile(path) && InputKind.of(path) != InputKind.UNKNOWN
          ? about(path)
          : Optional.empty();
    } catch (IOException | IllegalArgumentException unreadable) {
      return Optional.empty();
    }
  }

  /** As {@link #about(Path)}, for the URL of an object or a prefix in a bucket. */
  public Optional<String> about(String url, S3Options options, List<String> bucketFlags) {
    String flags = bucketFlags.isEmpty() ? "" : " " + ShellWords.join(bucketFlags);
    try {
      RepositoryLocation location = RepositoryLocation.parse(url);
      if (wanted != Wanted.REPOSITORY) {
        try (ObjectStore store = Destination.parse(location.root(), options)) {
          if (store.find("repository.json").isPresent()) {
            return Optional.of(repository(url, location, flags));
          }
        }
      }
      int slash = url.lastIndexOf('/');
      try (ObjectStore store = Destination.parse(url.substring(0, slash), options);
          InputStream in = store.open(url.substring(slash + 1))) {
        InputKind kind = InputKind.of(in);
        return switch (kind) {
          case SNAPSHOT -> snapshot(url, flags);
          // Some servers represent a directory by an empty object.
          case EMPTY -> wanted == Wanted.SNAPSHOT ? failedDownload(url, kind) : Optional.empty();
          case MARKUP -> failedDownload(url, kind);
          case UNKNOWN -> Optional.empty();
          case GZIP, ZIP, ZSTD, XZ, BZIP2, LZ4, TAR ->
              Optional.of(
                  is(url, packed(kind))
                      + "; download it, and give the file to kvorum import, which says how to"
                      + " unpack it");
        };
      }
    } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException unreadable) {
      return Optional.empty();
    }
  }

  private Optional<String> examine(Path path) throws IOException {
    if (!Files.exists(path)
        || (wanted == Wanted.DATA_DIRECTORY
            && (path.endsWith("member") || Files.exists(path.resolve("member"))))) {
      return Optional.empty();
    }
    if (isRepository(path)) {
      return wanted == Wanted.REPOSITORY
          ? Optional.empty()
          : Optional.of(
              repository(path, new RepositoryLocation(path.toString(), Optional.empty()), ""));
    }
    Optional<Path> root = repositoryAround(path);
    if (root.isPresent()) {
      Optional<String> id = RepositoryLocation.parse(path.toString()).id();
      return Optional.of(
          path
              + " is inside the backup repository "
              + root.get()
              + restore(new RepositoryLocation(root.get().toString(), id), ""));
    }
    return Files.isDirectory(path) ? directory(path) : file(path);
  }

  private static boolean isRepository(Path path) throws IOException {
    Path manifests = path.resolve("backups");
    return Files.exists(path.resolve("repository.json"))
        || (Files.isDirectory(path.resolve("state"))
            && Files.isDirectory(manifests)
            && newestFirst(manifests).stream().anyMatch(file -> file.toString().endsWith(".json")));
  }

  private static Optional<Path> repositoryAround(Path path) throws IOException {
    Matcher part = PART.matcher(path.toString());
    return part.matches() && isRepository(Path.of(part.group(1)))
        ? Optional.of(Path.of(part.group(1)))
        : Optional.empty();
  }

  private Optional<String> directory(Path path) throws IOException {
    Path data = path.endsWith("member") ? path.getParent() : path;
    Path database = data.resolve("member/snap/db");
    boolean ours = Files.isDirectory(data.resolve("member/store"));
    if (ours) {
      Path snapshot = Path.of(data.getFileName() + ".exported.db").toAbsolutePath();
      return Optional.of(
          is(path, "the data directory of a Kvorum member")
              + "; a member can start on it. To create another cluster from it, stop its member and run: kvorum export %s %s && %s"
                  .formatted(quote(data), quote(snapshot), importCommand(snapshot)));
    }
    if (EtcdDatabase.isPlaceholder(database)) {
      return file(database);
    }
    if (Files.exists(database)) {
      return Optional.of(
          is(path, "the data directory of an etcd member")
              + "; a Kvorum member converts it when it starts on it. To create another cluster from"
              + " it, stop etcd cleanly and run: "
              + importCommand(database)
              + " --skip-hash-check");
    }
    Optional<String> inside = newestInside(path, DEPTH_MAX);
    if (inside.isPresent()) {
      return Optional.of(is(path, "a directory") + ", but it contains " + inside.get());
    }
    return wanted == Wanted.SNAPSHOT
        ? Optional.of(is(path, "a directory") + "; name a file from etcdctl snapshot save")
        : Optional.empty();
  }

  /** Finds backups in a directory of snapshots, or in an archive that was unpacked. */
  private Optional<String> newestInside(Path directory, int depth) throws IOException {
    List<Path> entries = newestFirst(directory);
    for (Path entry : entries) {
      if (isRepository(entry)) {
        return Optional.of(
            "the backup repository "
                + entry
                + restore(new RepositoryLocation(entry.toString(), Optional.empty()), ""));
      }
      if (Files.isDirectory(entry.resolve("member"))) {
        return Optional.of(
            "the data directory " + entry + "; to see how to use it, run: " + importCommand(entry));
      }
      InputKind kind = Files.isReadable(entry) ? InputKind.of(entry) : InputKind.UNKNOWN;
      if (kind == InputKind.SNAPSHOT) {
        return Optional.of("the snapshot " + entry + importing(entry));
      }
      if (!List.of(InputKind.EMPTY, InputKind.MARKUP, InputKind.UNKNOWN).contains(kind)) {
        return Optional.of(packed(kind) + ", " + entry + unpack(entry, kind));
      }
    }
    return depth > 1 && entries.size() == 1 && Files.isDirectory(entries.getFirst())
        ? newestInside(entries.getFirst(), depth - 1)
        : Optional.empty();
  }

  private static List<Path> newestFirst(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .limit(ENTRIES_MAX)
          .sorted(
              Comparator.comparingLong((Path entry) -> entry.toFile().lastModified()).reversed())
          .toList();
    }
  }

  private Optional<String> file(Path path) throws IOException {
    if (EtcdDatabase.isPlaceholder(path)) {
      return Optional.of(path + " is " + EtcdDatabase.PLACEHOLDER);
    }
    InputKind kind = InputKind.of(path);
    return switch (kind) {
      case SNAPSHOT -> snapshot(path, "");
      case EMPTY, MARKUP -> failedDownload(path, kind);
      case GZIP, ZIP, ZSTD, XZ, BZIP2, LZ4, TAR ->
          Optional.of(is(path, packed(kind)) + unpack(path, kind));
      case UNKNOWN ->
          wanted == Wanted.SNAPSHOT
              ? Optional.empty()
              : Optional.of(is(path, "a file") + ", which is a directory");
    };
  }

  private Optional<String> snapshot(Object input, String flags) {
    return wanted == Wanted.SNAPSHOT
        ? Optional.empty()
        : Optional.of(is(input, "an etcd snapshot") + importing(input) + flags);
  }

  private Optional<String> failedDownload(Object input, InputKind kind) {
    return Optional.of(
        kind == InputKind.EMPTY
            ? is(input, "an empty file")
                + "; the command that wrote it has probably failed, so save or download it again"
            : is(input, "an HTML or XML page")
                + "; a download has probably saved an error page, so read the error in it and"
                + " download the file again");
  }

  private static String packed(InputKind kind) {
    return kind == InputKind.ZIP || kind == InputKind.TAR
        ? "a " + program(kind) + " archive"
        : "a file that is compressed with " + program(kind);
  }

  private static String program(InputKind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  private String unpack(Path path, InputKind kind) throws IOException {
    Path unpacked = Path.of(path.getFileName() + ".unpacked").toAbsolutePath();
    String reader = program(kind) + " -dc " + quote(path);
    if (kind == InputKind.ZIP) {
      Optional<String> entry = snapshotInZip(path);
      // unzip takes the name of an entry as a pattern.
      reader =
          entry
              .map(name ->
                  "unzip -p "
                      + quote(path)
                      + " "
                      + quote(name.replaceAll("[\\[\\]*?\\\\]|^-", "?")))
              .orElse("");
    }
    if (reader.isEmpty() || holdsTar(path, kind)) {
      String extract = kind == InputKind.ZIP ? "unzip -q %s -d %s" : "tar -xf %s -C %s";
      return "; to unpack it and see how to use its content, run: mkdir -m 700 %s && %s && %s"
          .formatted(
              quote(unpacked),
              extract.formatted(quote(path), quote(unpacked)),
              importCommand(unpacked));
    }
    return "; to unpack and import it, run: (umask 077; %s >%s) && %s"
        .formatted(reader, quote(unpacked), importCommand(unpacked));
  }

  /** k3s and RKE2 pack only the snapshot, and RKE adds the state of its cluster. */
  private static Optional<String> snapshotInZip(Path path) {
    try (ZipFile zip = new ZipFile(path.toFile())) {
      for (ZipEntry entry : zip.stream().limit(ENTRIES_MAX).toList()) {
        try (InputStream in = zip.getInputStream(entry)) {
          if (!entry.getName().endsWith("member/snap/db")
              && InputKind.of(in) == InputKind.SNAPSHOT) {
            return Optional.of(entry.getName());
          }
        }
      }
      return Optional.empty();
    } catch (IOException damaged) {
      // unzip explains what is wrong with the archive.
      return Optional.empty();
    }
  }

  /** The JDK can look only into gzip, so the name decides for the other formats. */
  private static boolean holdsTar(Path path, InputKind kind) {
    if (kind == InputKind.GZIP) {
      try (InputStream file = Files.newInputStream(path);
          InputStream in = new GZIPInputStream(file)) {
        return InputKind.of(in) == InputKind.TAR;
      } catch (IOException damaged) {
        return false;
      }
    }
    return kind == InputKind.TAR || path.toString().matches("(?s).*\\.(tar\\.\\w+|txz|tbz2?|tzst)");
  }

  private String repository(Object input, RepositoryLocation location, String flags) {
    return is(input, "a Kvorum backup") + restore(location, flags);
  }

  private String restore(RepositoryLocation location, String flags) {
    return "; to create a data directory from it, run: kvorum restore --destination "
        + quote(location.root())
        + location.id().map(id -> " --id=" + id).orElse(" --latest")
        + member()
        + flags
        + keyFile.map(file -> " --encryption-key-file=" + quote(file)).orElse("");
  }

  private String importing(Object snapshot) {
    return "; to create a data directory from it, run: " + importCommand(snapshot);
  }

  private String importCommand(Object snapshot) {
    return "kvorum import " + quote(snapshot) + member();
  }

  private String member() {
    return memberFlags.isEmpty() ? "" : " " + ShellWords.join(memberFlags);
  }

  private String is(Object input, String what) {
    return input + " is " + what + ", not " + wanted.text;
  }
}
