package io.kvorum.operator.runtime.local;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The objects of a cluster on this machine as another process sees them: it reads all, and adds and withdraws operations. */
public final class LocalFolder {
  private final ObjectFiles<KvorumCluster> clusters;
  private final ObjectFiles<KvorumOperation> operations;
  private final Path lock;

  private LocalFolder(Path root) throws IOException {
    this.lock = root.resolve("lock");
    this.clusters = new ObjectFiles<>(root.resolve("cluster"), KvorumCluster.class);
    this.operations = new ObjectFiles<>(root.resolve("operations"), KvorumOperation.class);
  }

  /**
   * Opens the folder of a {@code kvorum up}.
   *
   * @throws NoSuchFileException when it is not one
   */
  public static LocalFolder open(Path root) throws IOException {
    if (!Files.isDirectory(root.resolve("cluster"))) {
      throw new NoSuchFileException(root.toString());
    }
    return new LocalFolder(root);
  }

  public List<KvorumCluster> clusters() throws IOException {
    return clusters.all();
  }

  /** Whether a {@code kvorum up} runs in this folder. The test holds its lock for a moment. */
  public boolean isInUse() throws IOException {
    try (FileChannel channel = FileChannel.open(lock)) {
      return channel.tryLock(0, Long.MAX_VALUE, true) == null;
    } catch (OverlappingFileLockException heldByThisProcess) {
      return true;
    } catch (NoSuchFileException neverStarted) {
      return false;
    }
  }

  public Optional<KvorumOperation> operation(String name) throws IOException {
    return operations.get(name);
  }

  public List<KvorumOperation> operations() throws IOException {
    return operations.all();
  }

  /** Deletes the operation if it has not started, and returns whether it did. */
  public boolean withdraw(String name) throws IOException {
    boolean pending = operations.get(name).filter(found -> found.known().phase() == Phase.PENDING).isPresent();
    if (pending) {
      operations.delete(name);
    }
    return pending;
  }

  /** Asks for an operation; the next pass finds it. */
  public void ask(KvorumOperation operation) throws IOException {
    // Its deadline begins now.
    if (operation.getMetadata().getCreationTimestamp() == null) {
      operation.getMetadata().setCreationTimestamp(Api.time(Instant.now()));
    }
    operations.put(operation);
  }
}
