package io.kvorum.server.backup.repository;

import io.kvorum.client.ShellWords;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FailPoint;
import io.kvorum.files.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Objects as files of a folder, for example of a mounted volume.
 *
 * <p>Writing: 1. a temporary file in {@code .partial}; 2. force it; 3. rename it to its name; 4. force the directory, and each directory above that was made for it. A crash before 3 leaves a
 * temporary file that {@link #removePartial} finds; after 3 the object is whole, and it is durable once 4 is done.
 */
public final class FolderStore implements ObjectStore {
  private static final String PARTIAL = ".partial";
  private static final String TEMPORARY = "put-";
  private static final int BUFFER_BYTES = 256 << 10;

  private final Path root;
  private final FailPoint failPoint;

  /**
   * @param root made at the first write if it is not there
   * @param failPoint told the names of {@link BackupFailPoints}
   */
  public FolderStore(Path root, FailPoint failPoint) {
    this.root = root.toAbsolutePath().normalize();
    this.failPoint = failPoint;
  }

  @Override
  public Optional<StoredObject> find(String name) throws IOException {
    return stat(name, file(name));
  }

  private Optional<StoredObject> stat(String name, Path file) throws IOException {
    try {
      BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      if (attributes.isSymbolicLink()) {
        // A broken link counts as a damaged object. If it were absent, the data that it names would be collected.
        attributes = CheckedFiles.attributes(file).orElse(attributes);
      }
      return attributes.isRegularFile() || attributes.isSymbolicLink() ? Optional.of(stored(name, attributes)) : Optional.empty();
    } catch (NoSuchFileException e) {
      requireMounted(name);
      return Optional.empty();
    } catch (IOException e) {
      throw unavailable(name, e);
    }
  }

  /** A file is not proven to be absent if its directory is a link that leads nowhere. */
  private void requireMounted(String name) throws BackupException {
    try {
      hasDirectory(file(name).getParent());
    } catch (IOException e) {
      throw unavailable(name, e);
    }
  }

  /** Returns false only if nothing has that name. */
  private static boolean hasDirectory(Path directory) throws IOException {
    if (!CheckedFiles.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    if (!CheckedFiles.isDirectory(directory)) {
      throw new IOException(directory + " is a file or a broken link; mount the missing volume, or put the directory back");
    }
    return true;
  }

  @Override
  public InputStream open(String name) throws IOException {
    try {
      return Files.newInputStream(file(name));
    } catch (NoSuchFileException e) {
      requireMounted(name);
      throw CheckedFiles.isSymbolicLink(file(name)) ? new ContentCorruptException(name, "a symbolic link whose target is missing") : notFound(name);
    } catch (IOException e) {
      throw unavailable(name, e);
    }
  }

  @Override
  public void put(String name, Content content) throws IOException {
    Path target = file(name);
    try {
      Path partial = root.resolve(PARTIAL);
      makeDirectories(partial);
      makeDirectories(target.getParent());
      Path temporary = Files.createTempFile(partial, TEMPORARY, null);
      try {
        keepOwner(temporary);
        failPoint.reached(BackupFailPoints.FOLDER_BEFORE_WRITE);
        write(temporary, content);
        failPoint.reached(BackupFailPoints.FOLDER_BEFORE_RENAME);
        Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      } catch (IOException e) {
        Files.deleteIfExists(temporary);
        throw e;
      }
      failPoint.reached(BackupFailPoints.FOLDER_BEFORE_DIRECTORY_SYNC);
      force(target.getParent());
      failPoint.reached(BackupFailPoints.FOLDER_AFTER_DIRECTORY_SYNC);
    } catch (BackupException e) {
      throw e;
    } catch (IOException e) {
      throw unavailable(name, e);
    }
  }

  /** Gives what root has created to the owner of the repository, who could not read it otherwise. */
  private void keepOwner(Path created) throws IOException {
    Path model = CheckedFiles.exists(file(RepositoryFile.NAME)) ? file(RepositoryFile.NAME) : root;
    if (created.startsWith(root) && (int) Files.getAttribute(created, "unix:uid") == 0 && (int) Files.getAttribute(model, "unix:uid") != 0) {
      try {
        for (String id : List.of("unix:gid", "unix:uid")) {
          Files.setAttribute(created, id, Files.getAttribute(model, id), LinkOption.NOFOLLOW_LINKS);
        }
      } catch (FileSystemException refused) {
        // Root may lack CAP_CHOWN. The backup matters more, and the owner's next error names the remedy.
      }
    }
  }

  /** Sets the time of an object, if it exists. This needs no free space. Returns false if that is refused, as it is to all but the file's owner. */
  boolean touch(String name, Instant time) throws IOException {
    try {
      Files.setLastModifiedTime(file(name), FileTime.from(time));
    } catch (NoSuchFileException missing) {
      // A broken backup can be deleted too.
    } catch (FileSystemException refused) {
      return false;
    }
    return true;
  }

  /** Gives an object the present time. On a share whose files all belong to root, only a write does that, so its first byte is written again. */
  void renew(String name, Instant now) throws IOException {
    if (touch(name, now)) {
      return;
    }
    try (FileChannel channel = FileChannel.open(file(name), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer first = ByteBuffer.allocate(1);
      channel.read(first, 0);
      channel.write(first.flip(), 0);
      channel.force(true);
    } catch (IOException e) {
      throw unavailable(name, e);
    }
  }

  private void write(Path temporary, Content content) throws IOException {
    try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE);
        InputStream in = content.open()) {
      byte[] buffer = new byte[BUFFER_BYTES];
      long written = 0;
      for (int n = in.readNBytes(buffer, 0, buffer.length); n > 0; n = in.readNBytes(buffer, 0, buffer.length)) {
        ByteBuffer bytes = ByteBuffer.wrap(buffer, 0, n);
        while (bytes.hasRemaining()) {
          channel.write(bytes);
        }
        written += n;
      }
      if (written != content.bytes()) {
        throw new IOException("the content has " + written + " bytes instead of " + content.bytes());
      }
      failPoint.reached(BackupFailPoints.FOLDER_BEFORE_SYNC);
      channel.force(true);
    }
  }

  @Override
  public List<StoredObject> list(String prefix) throws IOException {
    int slash = prefix.lastIndexOf('/');
    Path start = slash < 0 ? root : file(prefix.substring(0, slash));
    List<StoredObject> found = new ArrayList<>();
    try {
      if (hasDirectory(start)) {
        Files.walkFileTree(start, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, new Lister(prefix, found));
      }
    } catch (IOException e) {
      throw unavailable(prefix, e);
    }
    found.sort(Comparator.comparing(StoredObject::name));
    return found;
  }

  /** Collects the files whose names begin with the prefix; one that goes while the walk is on is not there. */
  private final class Lister extends SimpleFileVisitor<Path> {
    private final String prefix;
    private final List<StoredObject> found;

    Lister(String prefix, List<StoredObject> found) {
      this.prefix = prefix;
      this.found = found;
    }

    @Override
    public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
      return directory.equals(root.resolve(PARTIAL)) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
      String name = root.relativize(file).toString();
      if (attributes.isRegularFile() && name.startsWith(prefix)) {
        found.add(stored(name, attributes));
      } else if (attributes.isSymbolicLink() && name.startsWith(prefix)) {
        // The walk shows the link itself after any failure to follow it.
        if (CheckedFiles.isDirectory(file)) {
          throw new IOException("the link " + file + " could not be followed; run the command again");
        }
        stat(name, file).ifPresent(found::add);
      }
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
      if (failure instanceof FileSystemLoopException || (failure instanceof NoSuchFileException && !CheckedFiles.exists(file))) {
        return FileVisitResult.CONTINUE;
      }
      throw failure;
    }
  }

  @Override
  public void delete(String name) throws IOException {
    Path file = file(name);
    try {
      failPoint.reached(BackupFailPoints.FOLDER_BEFORE_DELETE);
      if (Files.deleteIfExists(file)) {
        force(file.getParent());
      }
    } catch (IOException e) {
      throw unavailable(name, e);
    }
  }

  @Override
  public int removePartial(Instant before) throws IOException {
    Path partial = root.resolve(PARTIAL);
    int removed = 0;
    try {
      for (Path file : CheckedFiles.list(partial)) {
        if (file.getFileName().toString().startsWith(TEMPORARY) && Files.getLastModifiedTime(file).toInstant().isBefore(before) && Files.deleteIfExists(file)) {
          removed++;
        }
      }
    } catch (NoSuchFileException e) {
      // The write has ended meanwhile; the next run goes on.
      return removed;
    } catch (IOException e) {
      throw unavailable(PARTIAL, e);
    }
    return removed;
  }

  @Override
  public String uri(String name) {
    // toUri() escapes the path, and appends a slash to an existing directory.
    return root.toUri().toString().replaceFirst("/?$", "/") + name;
  }

  @Override
  public void close() {}

  private Path file(String name) {
    return root.resolve(ObjectNames.object(name));
  }

  private static StoredObject stored(String name, BasicFileAttributes attributes) {
    return new StoredObject(name, attributes.size(), attributes.lastModifiedTime().toInstant());
  }

  /** Each directory that is made is durable in the one above it. */
  private void makeDirectories(Path directory) throws IOException {
    if (CheckedFiles.isDirectory(directory)) {
      return;
    }
    Path parent = directory.getParent();
    if (parent != null) {
      makeDirectories(parent);
    }
    try {
      keepOwner(Files.createDirectory(directory));
    } catch (FileAlreadyExistsException e) {
      if (!CheckedFiles.isDirectory(directory)) {
        throw e;
      }
    }
    if (parent != null) {
      force(parent);
    }
  }

  private static void force(Path fileOrDirectory) throws IOException {
    try (FileChannel channel = FileChannel.open(fileOrDirectory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  private BackupException notFound(String name) {
    return new BackupException(BackupException.Reason.NOT_FOUND, uri(name) + ": no such object");
  }

  private BackupException unavailable(String name, IOException cause) {
    return new BackupException(BackupException.Reason.DESTINATION_UNAVAILABLE, root.resolve(name) + ": " + describe(cause), cause);
  }

  private String describe(IOException failure) {
    return switch (failure) {
      case AccessDeniedException denied -> FileErrorText.reason(denied) + " for " + denied.getFile() + ownerAdvice();
      case FileAlreadyExistsException file -> file.getFile() + " is not a directory";
      case FileSystemException other when other.getReason() != null -> other.getMessage() + (FileErrors.isDiskFull(other) ? "" : "; check the volume, and run the command again");
      default -> FileErrorText.reason(failure);
    };
  }

  /** It never advises taking the directory from another user, whose timer would stop. */
  private String ownerAdvice() {
    String user = System.getProperty("user.name");
    try {
      String owner = Files.getOwner(root).getName();
      return owner.equals(user) || owner.equals("root")
          ? "; if this user takes the backups, run as root: " + ShellWords.join(List.of("chown", "-R", user, root + "/"))
          : "; run the command as the user " + owner;
    } catch (IOException noDirectory) {
      return "";
    }
  }
}
