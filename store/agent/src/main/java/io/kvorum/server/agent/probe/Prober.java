package io.kvorum.server.agent.probe;

import io.kvorum.server.front.EventLoops;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Runs one probe as the kubelet's prober does, on new connections. It blocks the caller. */
final class Prober {
  /** The kubelet repeats an inconclusive probe at once, up to this many attempts in all. */
  private static final int ATTEMPTS_MAX = 3;

  /** The kubelet's gRPC client connects again after about this time, until the timeout. */
  private static final long GRPC_RECONNECT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String registeredHost;
  private final LongSupplier nanoTime;
  private final Dialer dialer;
  private final HttpProbe http;
  private final GrpcProbe grpc;

  Prober(String registeredHost, EventLoops loops, LongSupplier nanoTime) {
    this.registeredHost = registeredHost;
    this.nanoTime = nanoTime;
    this.dialer = new Dialer(loops);
    this.http = new HttpProbe(dialer);
    this.grpc = new GrpcProbe(loops);
  }

  ProbeResult run(ProbeSettings probe) throws InterruptedException {
    ProbeResult result = attempt(probe);
    for (int attempts = 1;
        attempts < ATTEMPTS_MAX && result instanceof ProbeResult.Inconclusive;
        attempts++) {
      result = attempt(probe);
    }
    return result;
  }

  private ProbeResult attempt(ProbeSettings probe) throws InterruptedException {
    Deadline deadline = Deadline.after(probe.timeout(), nanoTime);
    ProbeTarget.Protocol protocol = probe.target().protocol();
    boolean reconnects =
        protocol == ProbeTarget.Protocol.GRPC || protocol == ProbeTarget.Protocol.GRPCS;
    ProbeResult result = withFallback(probe, deadline);
    while (reconnects
        && isUnreachable(result)
        && deadline.remainingNanos() > GRPC_RECONNECT_NANOS) {
      TimeUnit.NANOSECONDS.sleep(GRPC_RECONNECT_NANOS);
      result = withFallback(probe, deadline);
    }
    return result;
  }

  /**
   * The kubelet connects to the pod's address, and some applications listen only there. So if
   * nothing listens on loopback, the probe goes to the registered IP address.
   */
  private ProbeResult withFallback(ProbeSettings probe, Deadline deadline)
      throws InterruptedException {
    ProbeTarget target = probe.target();
    ProbeResult result = send(target, probe.headers(), deadline);
    ProbeTarget fallback = target.withHost(registeredHost);
    if (isUnreachable(result)
        && target.isOnLoopback()
        && ProbeTarget.literal(registeredHost).isPresent()
        && !fallback.equals(target)) {
      return send(fallback, probe.headers(), deadline);
    }
    return result;
  }

  private ProbeResult send(ProbeTarget target, ProbeHeaders headers, Deadline deadline)
      throws InterruptedException {
    try {
      return switch (target.protocol()) {
        case HTTP, HTTPS, H2C -> http.run(target, headers, deadline);
        case GRPC, GRPCS -> grpc.run(target, deadline);
        case TCP -> {
          dialer.connect(target.host(), target.port(), deadline).close();
          yield new ProbeResult.Success();
        }
      };
    } catch (ProbeException failure) {
      return failure.result();
    } catch (RuntimeException unexpected) {
      // Its message could quote a header.
      return new ProbeResult.Failure("cannot send the probe: " + unexpected.getClass().getName());
    }
  }

  private static boolean isUnreachable(ProbeResult result) {
    return result instanceof ProbeResult.Failure failure && failure.unreachable();
  }
}
