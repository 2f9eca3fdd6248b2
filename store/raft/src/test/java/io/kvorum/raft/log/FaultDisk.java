package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** A disk in memory that can lose what was not forced, fill up and fail. */
public final class FaultDisk implements Disk {
  private static final int SECTOR_BYTES = 512;

  private static final class Node {
    byte[] now = new byte[0];
    byte[] durable = new byte[0];
    final List<long[]> unforced = new ArrayList<>();
    long unreadableAt = -1;
  }

  /** Runs each task at once. It drops retries, because a simulated disk fails only when its process dies. */
  private static final class InlineWorker extends ScheduledThreadPoolExecutor {
    InlineWorker() {
      super(0);
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
      return null;
    }
  }

  private final Map<String, Node> names = new HashMap<>();
  private final Map<String, Node> durableNames = new HashMap<>();
  private final List<Runnable> unsyncedNameChanges = new ArrayList<>();
  private boolean dead;
  private boolean failForces;
  private long room = Long.MAX_VALUE;
  private Path fullDirectory;
  private int forces;
  private boolean allocates;
  private long writtenBytes;
  private long changesLeft = Long.MAX_VALUE;
  private boolean ignoresForces;
  private boolean singleThreaded;

  /** Makes a log do its background work on the calling thread. */
  synchronized FaultDisk singleThreaded() {
    singleThreaded = true;
    return this;
  }

  @Override
  public synchronized ScheduledThreadPoolExecutor newWorker() {
    return singleThreaded ? new InlineWorker() : Disk.super.newWorker();
  }

  /** Alternates the order, because either fsync may end first. */
  @Override
  public void overlap(Sync first, Sync second) throws IOException {
    boolean swapped = forces() % 2 == 0;
    Disk.super.overlap(swapped ? second : first, swapped ? first : second);
  }

  /** Makes every call fail after this many further writes, fsyncs and changes of names. */
  synchronized void stopAfter(int changes) {
    changesLeft = changes;
  }

  synchronized boolean isStopped() {
    return dead;
  }

  /** Undoes {@link #stopAfter}. The page cache stays, as it does when only a process dies. */
  synchronized void resume() {
    dead = false;
    changesLeft = Long.MAX_VALUE;
  }

  /** Whether an fsync of a file succeeds without making anything durable. */
  synchronized void ignoreForces(boolean ignore) {
    ignoresForces = ignore;
  }

  /** Replaces the content of a file durably, also while it is open. */
  synchronized void damage(Path file, UnaryOperator<byte[]> change) {
    Node node = names.get(file.toString());
    node.now = change.apply(node.now);
    node.durable = node.now.clone();
    node.unforced.clear();
  }

  /** Makes each read of this byte fail until it is written again. */
  synchronized void failReads(Path file, long offset) {
    names.get(file.toString()).unreadableAt = offset;
  }

  public synchronized void failForces(boolean fail) {
    failForces = fail;
  }

  /** Bytes that may still be allocated. */
  public synchronized void room(long bytes) {
    room = bytes;
  }

  /** Lets no file be created in this directory, as on a volume without free inodes. */
  synchronized void refuseFilesIn(Path directory) {
    fullDirectory = directory;
  }

  /** Whether {@link #allocate} works. The room is taken when the file gets its size. */
  synchronized FaultDisk allocating(boolean works) {
    allocates = works;
    return this;
  }

  @Override
  public synchronized boolean allocate(Path file, long bytes) {
    return allocates;
  }

  synchronized long writtenBytes() {
    return writtenBytes;
  }

  synchronized int forces() {
    return forces;
  }

  /** Stops this disk and returns what a power loss leaves: forced bytes, and any of the sectors and name changes that were not. */
  public synchronized FaultDisk crash(Random random) {
    dead = true;
    int kept = unsyncedNameChanges.isEmpty() ? 0 : random.nextInt(unsyncedNameChanges.size() + 1);
    unsyncedNameChanges.subList(0, kept).forEach(Runnable::run);
    FaultDisk after = new FaultDisk();
    Map<Node, Node> copies = new HashMap<>();
    durableNames.forEach(
        (name, node) -> {
          Node copy = copies.computeIfAbsent(node, n -> survive(n, random));
          after.names.put(name, copy);
          after.durableNames.put(name, copy);
        });
    return after;
  }

  private static Node survive(Node node, Random random) {
    Node copy = new Node();
    copy.durable = node.durable.clone();
    copy.unreadableAt = node.unreadableAt;
    int odds = random.nextInt(5);
    for (long[] range : node.unforced) {
      for (long at = range[0]; at < range[1]; at = (at / SECTOR_BYTES + 1) * SECTOR_BYTES) {
        int end = (int) Math.min(range[1], (at / SECTOR_BYTES + 1) * SECTOR_BYTES);
        if (random.nextInt(4) < odds) {
          copy.durable = Arrays.copyOf(copy.durable, Math.max(copy.durable.length, end));
          System.arraycopy(node.now, (int) at, copy.durable, (int) at, end - (int) at);
        }
      }
    }
    copy.now = copy.durable.clone();
    return copy;
  }

  private void checkChange() throws IOException {
    dead |= changesLeft-- <= 0;
    check();
  }

  private void check() throws IOException {
    if (dead) {
      throw new IOException("the machine is off");
    }
  }

  @Override
  public void createDirectory(Path directory) {}

  @Override
  public synchronized List<String> list(Path directory) throws IOException {
    check();
    return names.keySet().stream().map(Path::of).filter(p -> directory.equals(p.getParent())).map(p -> p.getFileName().toString()).toList();
  }

  @Override
  public synchronized DiskFile create(Path file) throws IOException {
    checkChange();
    if (fullDirectory != null && fullDirectory.equals(file.getParent())) {
      throw new FileSystemException(file.toString(), null, "No space left on device");
    }
    Node node = new Node();
    names.put(file.toString(), node);
    unsyncedNameChanges.add(() -> durableNames.put(file.toString(), node));
    return new Handle(node, true);
  }

  @Override
  public synchronized DiskFile open(Path file, boolean writable) throws IOException {
    check();
    Node node = names.get(file.toString());
    if (node == null) {
      throw new java.nio.file.NoSuchFileException(file.toString());
    }
    return new Handle(node, writable);
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    checkChange();
    Node node = names.remove(from.toString());
    names.put(to.toString(), node);
    unsyncedNameChanges.add(
        () -> {
          durableNames.remove(from.toString());
          durableNames.put(to.toString(), node);
        });
  }

  @Override
  public synchronized void delete(Path file) throws IOException {
    checkChange();
    Node node = names.remove(file.toString());
    if (node != null) {
      room += room == Long.MAX_VALUE ? 0 : node.now.length;
    }
    unsyncedNameChanges.add(() -> durableNames.remove(file.toString()));
  }

  @Override
  public synchronized void syncDirectory(Path directory) throws IOException {
    checkChange();
    unsyncedNameChanges.forEach(Runnable::run);
    unsyncedNameChanges.clear();
  }

  private final class Handle implements DiskFile {
    private final Node node;
    private final boolean writable;

    Handle(Node node, boolean writable) {
      this.node = node;
      this.writable = writable;
    }

    @Override
    public long size() {
      synchronized (FaultDisk.this) {
        return node.now.length;
      }
    }

    @Override
    public void write(ByteBuffer bytes, long position) throws IOException {
      synchronized (FaultDisk.this) {
        checkChange();
        if (!writable) {
          throw new IOException("opened for reading");
        }
        int end = (int) position + bytes.remaining();
        int growth = Math.max(0, end - node.now.length);
        if (growth > room) {
          throw new IOException("No space left on device");
        }
        room -= room == Long.MAX_VALUE ? 0 : growth;
        node.now = growth == 0 ? node.now : Arrays.copyOf(node.now, end);
        if (position <= node.unreadableAt && node.unreadableAt < end) {
          node.unreadableAt = -1;
        }
        writtenBytes += bytes.remaining();
        bytes.get(node.now, (int) position, bytes.remaining());
        node.unforced.add(new long[] {position, end});
      }
    }

    @Override
    public int read(ByteBuffer into, long position) throws IOException {
      synchronized (FaultDisk.this) {
        check();
        int n = (int) Math.max(0, Math.min(into.remaining(), node.now.length - position));
        if (position <= node.unreadableAt && node.unreadableAt < position + n) {
          throw new IOException("Input/output error");
        }
        into.put(node.now, (int) Math.min(position, node.now.length), n);
        return n;
      }
    }

    @Override
    public void force() throws IOException {
      synchronized (FaultDisk.this) {
        checkChange();
        if (ignoresForces) {
          return;
        }
        if (failForces) {
          throw new IOException("Input/output error");
        }
        forces++;
        if (node.durable.length != node.now.length) {
          node.durable = node.now.clone();
        } else {
          node.unforced.forEach(range -> System.arraycopy(node.now, (int) range[0], node.durable, (int) range[0], (int) (range[1] - range[0])));
        }
        node.unforced.clear();
      }
    }

    @Override
    public void close() {}
  }
}
