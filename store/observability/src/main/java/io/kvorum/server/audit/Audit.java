package io.kvorum.server.audit;

import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.server.apply.ChangeListener;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.config.AuditSettings;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.watch.WatchGuard;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A member's audit log, with the hooks that feed it. */
public final class Audit implements AutoCloseable {
  /** The queue takes at most this fraction of the heap, and at most 64 MiB. */
  private static final int HEAP_SHARE = 32;

  private static final long QUEUE_BYTES_MAX = 64L << 20;

  private final AuditLog log;
  private final Ledger ledger;
  private final RevokedKeys revoked = new RevokedKeys();

  private Audit(AuditLog log, Ledger ledger) {
    this.log = log;
    this.ledger = ledger;
  }

  /** Opens the output and starts writing. */
  public static Audit open(AuditSettings settings, String member, Ledger ledger, Duties duties)
      throws IOException {
    long queueBytes = Math.min(QUEUE_BYTES_MAX, Runtime.getRuntime().maxMemory() / HEAP_SHARE);
    AuditLog log =
        AuditLog.start(
            member,
            AuditOutput.open(settings),
            ledger,
            queueBytes,
            settings.refusesChanges(),
            System::nanoTime);
    duties.every("audit-report", 1_000, log::report);
    return new Audit(log, ledger);
  }

  /** Tests the output. A pipe is not opened, because closing it would end its reader. */
  public static void check(AuditSettings settings) throws IOException {
    Path path = Path.of(settings.path());
    if (!Files.exists(path) || Files.isRegularFile(path) || Files.isDirectory(path)) {
      AuditOutput.open(settings).close();
    } else if (!Files.isWritable(path)) {
      throw new AccessDeniedException(settings.path());
    }
  }

  /**
   * Returns the interceptor that records calls. It must run before all that can refuse one.
   *
   * @param metrics receives the audit log's sources
   */
  public ServerInterceptor interceptor(AccessInterceptor access, List<MetricSource> metrics) {
    metrics.add(log);
    return new AuditInterceptor(log, revoked, ledger, access::user);
  }

  /** Returns the listener that the state machine must tell about revoked leases. */
  public ChangeListener listener() {
    return revoked;
  }

  /** Records the proposals that a member makes without a client. */
  public Proposals recording(Proposals own) {
    return new AuditedProposals(own, log, revoked);
  }

  /** Records the watches that a guard denies. It does nothing if no interceptor is installed. */
  public static WatchGuard recordingDenials(WatchGuard guard) {
    return request -> {
      Status status = guard.check(request);
      if (Outcome.isDenial(status)) {
        AuditInterceptor.watchDenied(request, status);
      }
      return status;
    };
  }

  @Override
  public void close() {
    log.close();
  }
}
