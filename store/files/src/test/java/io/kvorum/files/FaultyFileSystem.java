package io.kvorum.files;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.StreamSupport;

/**
 * The default file system, with a hook before each call that can fail. It sees the calls on the
 * paths that derive from {@link #wrap}, but neither those through {@link java.io.File} nor accesses
 * to a mapping.
 */
public final class FaultyFileSystem extends FileSystem {
  public static final String EIO = "Input/output error";
  public static final String EMFILE = "Too many open files";
  public static final String ENOSPC = "No space left on device";

  /** Any thread may call it. If it throws, the call fails without an effect. */
  @FunctionalInterface
  public interface Hook {
    /**
     * @param file a path of the default file system
     */
    void before(String call, Path file) throws IOException;
  }

  /**
   * Fails the call with the given number, counted from 0, with the C library's text of an error.
   */
  public static final class FailOnce implements Hook {
    private final AtomicInteger callsLeft;
    private final String error;
    private volatile String failed;

    public FailOnce(int number, String error) {
      this.callsLeft = new AtomicInteger(number);
      this.error = error;
    }

    @Override
    public void before(String call, Path file) throws IOException {
      if (callsLeft.getAndDecrement() == 0) {
        failed = call + " " + file;
        throw new FileSystemException(file.toString(), null, error);
      }
    }

    /** Describes the call that has failed. It is empty if there were fewer calls. */
    public Optional<String> failed() {
      return Optional.ofNullable(failed);
    }
  }

  private final FileSystem system = FileSystems.getDefault();
  private final FileSystemProvider files = system.provider();
  private final Provider provider = new Provider();
  private final Hook hook;
  private long totalBytes;

  public FaultyFileSystem(Hook hook) {
    this.hook = hook;
  }

  /** Makes {@link File#getTotalSpace} report this size. Call it before {@link #wrap}. */
  public FaultyFileSystem withSize(long bytes) {
    totalBytes = bytes;
    return this;
  }

  public Path wrap(Path path) {
    return (Path)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Path.class},
            new Wrapped(this, real(path)));
  }

  private static Path real(Path path) {
    return Proxy.isProxyClass(path.getClass())
        ? ((Wrapped) Proxy.getInvocationHandler(path)).path()
        : path;
  }

  private record Wrapped(FaultyFileSystem owner, Path path) implements InvocationHandler {
    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
      switch (method.getName()) {
        case "getFileSystem" -> {
          return owner;
        }
        case "iterator", "spliterator", "forEach" -> {
          return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        case "toFile" -> {
          if (owner.totalBytes > 0) {
            return new File(path.toString()) {
              @Override
              public long getTotalSpace() {
                return owner.totalBytes;
              }
            };
          }
        }
        case "toRealPath" -> owner.hook.before("realpath", path);
        default -> {}
      }
      if (arguments != null && arguments[0] instanceof Path other) {
        arguments[0] = real(other);
      }
      try {
        Object result = method.invoke(path, arguments);
        return result instanceof Path derived ? owner.wrap(derived) : result;
      } catch (InvocationTargetException thrown) {
        throw thrown.getCause();
      }
    }
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public void close() {}

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public String getSeparator() {
    return system.getSeparator();
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    return system.getFileStores();
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return system.supportedFileAttributeViews();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    return system.getUserPrincipalLookupService();
  }

  @Override
  public WatchService newWatchService() throws IOException {
    return system.newWatchService();
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of(getPath("/"));
  }

  @Override
  public Path getPath(String first, String... more) {
    return wrap(system.getPath(first, more));
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    return system.getPathMatcher(pattern);
  }

  private final class Provider extends FileSystemProvider {
    @Override
    public String getScheme() {
      return "faulty";
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
      return FaultyFileSystem.this;
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
      return FaultyFileSystem.this;
    }

    @Override
    public Path getPath(URI uri) {
      return wrap(files.getPath(uri));
    }

    @Override
    public SeekableByteChannel newByteChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      return newFileChannel(path, options, attributes);
    }

    @Override
    public FileChannel newFileChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      hook.before("open", real(path));
      return new FaultyChannel(
          files.newFileChannel(real(path), options, attributes), real(path), hook);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(
        Path path, DirectoryStream.Filter<? super Path> filter) throws IOException {
      hook.before("opendir", real(path));
      DirectoryStream<Path> entries =
          files.newDirectoryStream(
              real(path),
              entry -> {
                hook.before("readdir", real(path));
                return filter.accept(wrap(entry));
              });
      return new DirectoryStream<>() {
        @Override
        public Iterator<Path> iterator() {
          return StreamSupport.stream(entries.spliterator(), false)
              .map(entry -> wrap(entry))
              .iterator();
        }

        @Override
        public void close() throws IOException {
          entries.close();
        }
      };
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
      hook.before("mkdir", real(path));
      files.createDirectory(real(path), attributes);
    }

    @Override
    public void createLink(Path path, Path existing) throws IOException {
      hook.before("link", real(path));
      files.createLink(real(path), real(existing));
    }

    @Override
    public void createSymbolicLink(Path path, Path target, FileAttribute<?>... attributes)
        throws IOException {
      hook.before("symlink", real(path));
      files.createSymbolicLink(real(path), real(target), attributes);
    }

    @Override
    public Path readSymbolicLink(Path path) throws IOException {
      hook.before("readlink", real(path));
      return wrap(files.readSymbolicLink(real(path)));
    }

    @Override
    public void delete(Path path) throws IOException {
      hook.before("delete", real(path));
      files.delete(real(path));
    }

    @Override
    public void copy(Path path, Path target, CopyOption... options) throws IOException {
      hook.before("copy", real(path));
      files.copy(real(path), real(target), options);
    }

    @Override
    public void move(Path path, Path target, CopyOption... options) throws IOException {
      hook.before("rename", real(path));
      files.move(real(path), real(target), options);
    }

    @Override
    public boolean isSameFile(Path path, Path other) throws IOException {
      hook.before("stat", real(path));
      return files.isSameFile(real(path), real(other));
    }

    @Override
    public boolean isHidden(Path path) throws IOException {
      hook.before("stat", real(path));
      return files.isHidden(real(path));
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
      hook.before("statfs", real(path));
      return files.getFileStore(real(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
      hook.before("stat", real(path));
      files.checkAccess(real(path), modes);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(
        Path path, Class<A> type, LinkOption... options) throws IOException {
      hook.before("stat", real(path));
      return files.readAttributes(real(path), type, options);
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options)
        throws IOException {
      hook.before("stat", real(path));
      return files.readAttributes(real(path), names, options);
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options)
        throws IOException {
      hook.before("setattr", real(path));
      files.setAttribute(real(path), name, value, options);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(
        Path path, Class<V> type, LinkOption... options) {
      return files.getFileAttributeView(real(path), type, options);
    }
  }
}
