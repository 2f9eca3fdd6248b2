package io.kvorum.operator.plugin;

import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.runtime.local.LocalFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/** Of a cluster of this machine. */
final class LocalObjects implements Objects {
  private final LocalFolder folder;
  private final Path data;

  LocalObjects(Path data) {
    this.data = data;
    try {
      this.folder = LocalFolder.open(data);
    } catch (IOException e) {
      throw new PluginException(data + " is not a data directory of kvorum up");
    }
  }

  @Override
  public List<KvorumCluster> clusters() {
    return read(folder::clusters);
  }

  @Override
  public Optional<KvorumCluster> cluster(String name) {
    return clusters().stream().filter(cluster -> cluster.getMetadata().getName().equals(name)).findFirst();
  }

  @Override
  public Optional<String> doubt(KvorumCluster cluster) {
    return read(folder::isInUse) ? Optional.empty() : OperatorCheck.warning("kvorum up does not run in " + data + "; start it again");
  }

  @Override
  public Optional<KvorumOperation> operation(String name) {
    return read(() -> folder.operation(name));
  }

  @Override
  public List<KvorumOperation> operations() {
    return read(folder::operations);
  }

  @Override
  public boolean deleteUnchanged(KvorumOperation operation) {
    return read(() -> folder.withdraw(operation.getMetadata().getName()));
  }

  @Override
  public void create(KvorumOperation operation) {
    read(
        () -> {
          folder.ask(operation);
          return null;
        });
  }

  @Override
  public List<KvorumBackup> backups(String cluster) {
    return List.of();
  }

  @Override
  public Optional<KvorumBackup> backup(String name) {
    refuseBackups();
    return Optional.empty();
  }

  @Override
  public void create(KvorumBackup backup) {
    refuseBackups();
  }

  /** There are no Jobs and no schedule here, and no other place for a backup than this machine's own disk: the store's command does the same in the open. */
  @Override
  public void refuseBackups() {
    throw new PluginException(
        "kvorum up cannot take or restore backups; do it with these commands:"
            + " kvorum backup --endpoints=URL,... --destination=DIRECTORY, then kvorum restore --destination=DIRECTORY --latest --data-dir=NEW");
  }

  @Override
  public KubernetesApi api() {
    throw new PluginException("logs and report are for Kubernetes; the members of kvorum up write their logs to the files in " + data.resolve("logs"));
  }

  @Override
  public void close() {
    // Files are open during a call alone.
  }

  private static <T> T read(Callable<T> what) {
    try {
      return what.call();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }
}
