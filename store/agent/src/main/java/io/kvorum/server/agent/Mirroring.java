package io.kvorum.server.agent;

import io.grpc.Channel;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.server.agent.copy.LocalCopy;
import io.kvorum.server.agent.upstream.Upstream;
import io.kvorum.server.duty.Duties;
import java.io.IOException;
import java.util.random.RandomGenerator;

/** The local copy and its settings. */
final class Mirroring implements AutoCloseable {
  private final MirrorSettings settings;
  private final LocalCopy copy;

  private Mirroring(MirrorSettings settings, LocalCopy copy) {
    this.settings = settings;
    this.copy = copy;
  }

  /**
   * Begins to copy.
   *
   * @throws IOException when the directory cannot be used
   */
  static Mirroring start(MirrorSettings settings, AgentFiles files, Channel budgeted, Upstream upstream, Duties duties, RandomGenerator random) throws IOException {
    LocalCopy.Settings copied = new LocalCopy.Settings(files::prepare, settings.prefixes(), settings.maxBytes(), settings.historyRevisions());
    LocalCopy copy = new LocalCopy(copied, files.savedCopy(), budgeted, upstream.history(), upstream::withHighestTerm, duties, random);
    copy.start();
    return new Mirroring(settings, copy);
  }

  MirrorSettings settings() {
    return settings;
  }

  LocalCopy copy() {
    return copy;
  }

  /** Whether callers are served although the cluster does not answer. */
  boolean servesCutOff() {
    if (!settings.staleReads() || !(copy.state() instanceof LocalCopy.State.CutOff)) {
      return false;
    }
    try (ReadView view = copy.store().view()) {
      return view.revision() > 0;
    } catch (StoreClosedException empty) {
      return false;
    }
  }

  @Override
  public void close() {
    copy.close();
  }
}
