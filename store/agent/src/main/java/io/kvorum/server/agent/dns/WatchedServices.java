package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.Backoff;
import io.kvorum.client.Calls;
import io.kvorum.client.Followed;
import io.kvorum.client.Route;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.agent.registration.RegistrationSettings;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.quota.PrefixText;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;

/**
 * The services under a prefix, as {@link Followed} tells of them. While the cluster cannot be asked, what is known stays as it is.
 *
 * <p>When the user may not read the services (any more), nothing is known. Members before 0.4.0 do not end the watch then, so one key is asked for every {@value #LOOK_SECONDS} s.
 */
public final class WatchedServices implements ServiceTable, MetricSource, AutoCloseable {
  static final long LOOK_SECONDS = 5;

  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final Log LOG = Log.of(WatchedServices.class);

  private final Channel channel;
  private final String prefix;
  private final ByteString begin;
  private final ByteString end;
  private final ScheduledExecutorService timer;
  private final SynchronizationContext queue = new SynchronizationContext((thread, failure) -> LOG.error("unexpected error while watching the registered services", failure));
  private final Changes changes;
  private final Followed followed;
  private final ServiceMap services;
  private final LongAdder passedOver = new LongAdder();
  private final LongAdder resyncs = new LongAdder();
  private volatile boolean watching;

  /**
   * @param channel to the cluster, or to the agent's own copy of it
   * @param prefix under which services are; a slash at its end is added where it has none
   * @param timer wakes it; nothing blocks there
   * @param random spreads retries
   */
  public WatchedServices(Channel channel, String prefix, ScheduledExecutorService timer, RandomGenerator random) {
    this.channel = channel;
    this.prefix = RegistrationSettings.withSlash(prefix);
    this.begin = this.prefix.isEmpty() ? ZERO : ByteString.copyFromUtf8(this.prefix);
    this.end = this.prefix.isEmpty() ? ZERO : Followed.behind(begin);
    this.timer = timer;
    this.services = new ServiceMap(this.prefix);
    this.changes = new Changes();
    this.followed = new Followed(Route.of(channel), begin, end, queue, timer, new Backoff(random), changes);
  }

  /** Begins to read. Once. */
  public void start() {
    queue.execute(followed::start);
  }

  /** Puts what is found in its place. */
  private final class Changes implements Followed.Listener {
    /** Another map than the one that is shown while all is read. */
    private ServiceMap present = services;

    private int failures;

    /** Of the watch, so that a look for an earlier one ends. */
    private int turn;

    @Override
    public void begin() {
      present = new ServiceMap(prefix);
    }

    @Override
    public void put(KeyValue pair) {
      if (!present.put(pair.getKey(), pair.getValue())) {
        passedOver.increment();
        LOG.debug("ignored an entry that DNS cannot serve", "key", PrefixText.of(pair.getKey()));
      }
    }

    @Override
    public void delete(ByteString key) {
      present.delete(key);
    }

    @Override
    public void reached(long revision) {
      if (present != services) {
        services.replace(present);
        present = services;
        resyncs.increment();
      }
      services.reached(revision);
    }

    @Override
    public void following() {
      failures = 0;
      watching = true;
      lookLater(++turn);
    }

    @Override
    public void compacted(long compactRevision) {
      turn++;
      watching = false;
      LOG.info("reading all registered services again", "reason", "compacted", "revision", services.serial(), "compacted", compactRevision);
    }

    @Override
    public void failed(Status status) {
      turn++;
      watching = false;
      failures++;
      if (Calls.isRefusal(status)) {
        services.forget();
      }
      if (Integer.bitCount(failures) == 1) {
        LOG.warn("cannot watch the registered services, retrying; DNS answers from the last known state", "reason", Calls.reason(status), "times", failures, "known", services.isKnown());
      }
    }

    private void lookLater(int mine) {
      queue.schedule(() -> look(mine), LOOK_SECONDS, TimeUnit.SECONDS, timer);
    }

    /** Other failures than a refusal are the watch's to notice. */
    private void look(int mine) {
      if (mine != turn) {
        return;
      }
      RangeRequest first = RangeRequest.newBuilder().setKey(begin).setRangeEnd(end).setLimit(1).setKeysOnly(true).setSerializable(true).build();
      Calls.unary(channel, KVGrpc.getRangeMethod(), first, CALL_NANOS)
          .whenComplete((permitted, failure) -> queue.execute(() -> looked(mine, failure == null ? Status.OK : Status.fromThrowable(failure))));
    }

    private void looked(int mine, Status status) {
      if (mine != turn) {
        return;
      }
      if (Calls.isRefusal(status)) {
        followed.refused(status);
      } else {
        lookLater(mine);
      }
    }
  }

  @Override
  public boolean isKnown() {
    return services.isKnown();
  }

  @Override
  public List<ServiceInstance> instances(String service) {
    return services.instances(service);
  }

  @Override
  public long serial() {
    return services.serial();
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge("kvorum_agent_dns_services", "Number of services that DNS answers for.", services.services())
        .gauge("kvorum_agent_dns_instances", "Number of instances that DNS answers for.", services.size())
        .gauge("kvorum_agent_dns_watching", "1 while the agent receives changes of the registered services, else 0; DNS then answers from the last known state.", watching ? 1 : 0)
        .counter("kvorum_agent_dns_resyncs_total", "Times that all registered services were read from the cluster.", resyncs.sum())
        .counter("kvorum_agent_dns_entries_passed_over_total", "Registered entries not served over DNS (invalid label, no address, or over the limit).", passedOver.sum());
  }

  @Override
  public void close() {
    queue.execute(
        () -> {
          followed.close();
          changes.turn++;
        });
  }
}
