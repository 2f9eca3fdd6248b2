package io.kvorum.server.runtime;

import io.grpc.ServerInterceptor;
import io.kvorum.server.apply.ChangeListener;
import io.kvorum.server.audit.Audit;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.config.AuditSettings;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.tracing.Tracing;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The audit log and tracing of a member. What is off adds nothing to the path of a request.
 *
 * <p>This class has no method reference to {@link Tracing}, because linking one would load it.
 */
final class Telemetry implements AutoCloseable {
  private final Optional<Audit> audit;
  private final Optional<Tracing> tracing;

  /** It is filled before the ports open, and only read afterwards. */
  private final List<MetricSource> metrics = new ArrayList<>();

  private Telemetry(Optional<Audit> audit, Optional<Tracing> tracing) {
    this.audit = audit;
    this.tracing = tracing;
  }

  static Telemetry open(ServerConfig config, Ledger ledger, Duties duties) throws StartException {
    Optional<Audit> audit = Optional.empty();
    if (config.audit().isPresent()) {
      AuditSettings settings = config.audit().get();
      try {
        audit = Optional.of(Audit.open(settings, config.name(), ledger, duties));
      } catch (IOException | InvalidPathException e) {
        throw unusable(e);
      }
    }
    return new Telemetry(
        audit,
        config.tracing().isEmpty()
            ? Optional.empty()
            : Tracing.start(config.tracing().get(), System.getenv()));
  }

  /** Refuses an audit log that {@link #open} could not open. */
  static void requireAuditLog(ServerConfig config) throws StartException {
    try {
      if (config.audit().isPresent()) {
        Audit.check(config.audit().get());
      }
    } catch (IOException | InvalidPathException e) {
      throw unusable(e);
    }
  }

  private static StartException unusable(Exception e) {
    return new StartException(
        "cannot open the audit log",
        e + "; set --audit-log-path to a file that this user can read and write, or to stdout");
  }

  /** Adds the interceptors of the features that are on. */
  void addInterceptors(Map<InterceptorOrder, ServerInterceptor> to, AccessInterceptor access) {
    audit.ifPresent(log -> to.put(InterceptorOrder.AUDIT, log.interceptor(access, metrics)));
    if (tracing.isPresent()) {
      to.put(InterceptorOrder.TRACING, tracing.get().interceptor(metrics));
    }
  }

  MetricSource metrics() {
    return out -> metrics.forEach(source -> source.collect(out));
  }

  List<ChangeListener> listeners() {
    return audit.map(log -> List.of(log.listener())).orElse(List.of());
  }

  /** Wraps the proposals that the member makes without a client. */
  Proposals ofMember(Proposals own) {
    return audit.map(log -> log.recording(own)).orElse(own);
  }

  /** Wraps the proposals that the member makes for clients. */
  Proposals ofClients(Proposals proposals) {
    return tracing.isEmpty() ? proposals : tracing.get().marking(proposals);
  }

  @Override
  public void close() {
    audit.ifPresent(Audit::close);
    if (tracing.isPresent()) {
      tracing.get().close();
    }
  }
}
