package io.kvorum.server.agent.upstream;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.client.Address;
import io.kvorum.client.Credentials;
import io.kvorum.client.HistoryTracker;
import io.kvorum.client.Login;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.tls.OutgoingTls;
import io.kvorum.server.tls.TlsException;
import io.kvorum.server.tls.TlsFiles;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * The way to the cluster: one {@link Channel} whose calls carry the agent's credentials and go to a member that works.
 *
 * <ul>
 *   <li>With no member reachable a call fails within the dial timeout: Unavailable, {@code etcdserver: request timed out, possibly due to connection lost}.
 *   <li>A call that never left is made again with another member, any call; one that only reads also when its member was lost on the way. Others are never repeated.
 *   <li>A call that is refused because of its token is made again, once, after a new login.
 *   <li>All other answers, errors and trailers are those of the cluster, unchanged.
 * </ul>
 */
public final class Upstream implements AutoCloseable, MetricSource {
  /** Agents refuse a call with this header, so that none learns its own address from a member that advertises localhost. */
  public static final Metadata.Key<String> MEMBERS_ONLY = Metadata.Key.of("kvorum-members-only", Metadata.ASCII_STRING_MARSHALLER);

  private static final Log LOG = Log.of(Upstream.class);

  private final Members members;
  private final Login login;
  private final Logins logins;
  private final Seen seen = new Seen();
  private final HistoryTracker history = new HistoryTracker();
  private final Channel channel = history.track(new ToMembers());

  private Upstream(Members members, Login login, Logins logins) {
    this.members = members;
    this.login = login;
    this.logins = logins;
    history.onChange(seen::reset);
  }

  /**
   * Prepares everything; nothing is dialled before the first call.
   *
   * @param random chooses the first member, so that agents spread
   * @throws TlsException when the certificates cannot be used
   */
  public static Upstream open(UpstreamSettings settings, EventLoops loops, Duties duties, RandomGenerator random)
      throws TlsException {
    boolean secure = settings.members().stream().anyMatch(Address::secure);
    SslContext tls = secure ? new OutgoingTls(settings.tls(), TlsFiles.open(settings.tls())).prepared() : null;
    LongSupplier nanoTime = duties.clock()::nanoTime;
    long now = nanoTime.getAsLong();
    List<Member> all = settings.members().stream().map(address -> Member.of(address, settings, loops, tls, now, 0)).toList();
    Members members = new Members(all, random.nextInt(all.size()), settings.dialTimeout().toNanos(), duties.timer(), nanoTime);
    Logins logins = new Logins(settings.credentials());
    Upstream upstream = new Upstream(members, new Login(told(settings.credentials()), settings.loginTimeout().toNanos(), nanoTime, logins), logins);
    if (settings.syncInterval().isPositive()) {
      new EndpointSync(settings, upstream.channel, members, (address, id) -> Member.of(address, settings, loops, tls, now, id)).start(duties);
    }
    return upstream;
  }

  /** The caller of the agent, who knows nothing of the password, is told whose it is. */
  private static Credentials told(Credentials credentials) {
    if (!(credentials instanceof Credentials.User user)) {
      return credentials;
    }
    return new Credentials.User(
        user.name(),
        new Credentials.Password() {
          @Override
          public String read() throws IOException {
            try {
              return user.password().read();
            } catch (IOException unreadable) {
              throw new IOException("kvorum agent: cannot read the password: " + unreadable.getMessage(), unreadable);
            }
          }

          @Override
          public List<String> alternatives() throws IOException {
            return user.password().alternatives();
          }
        });
  }

  /** For calls with the agent's credentials. Waiting for a member is bounded by the dial timeout, whether a call waits for ready or not. */
  public Channel channel() {
    return channel;
  }

  /** Tracks all calls on {@link #channel}. */
  public HistoryTracker history() {
    return history;
  }

  /** The highest revision that came from the cluster in the header of any answer, 0 before the first. */
  public long seen() {
    return seen.get();
  }

  /** Returns the header with the highest term that any response of its cluster has had. */
  public ResponseHeader withHighestTerm(ResponseHeader header) {
    return seen.withHighestTerm(header);
  }

  /** Whether the cluster has ever accepted the agent's password. */
  public boolean loginAccepted() {
    return login.accepted();
  }

  /** Whether no member is connected, and a rejected TLS handshake is a reason. */
  public boolean tlsFailed() {
    return !connected() && members.tlsFailed();
  }

  /** Whether a connection to a member stands. */
  public boolean connected() {
    return members.connected();
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge("kvorum_agent_upstream_connected", "1 while the agent is connected to a member of the cluster, else 0.", connected() ? 1 : 0);
    out.gauge("kvorum_agent_upstream_revision", "Highest revision that the cluster has reported.", seen());
    out.counter("kvorum_agent_logins_total", "Login attempts at the cluster.", logins.tried.sum());
    out.counter("kvorum_agent_login_failures_total", "Failed login attempts at the cluster.", logins.failed.sum());
  }

  /** Ends all calls. */
  @Override
  public void close() {
    members.close();
  }

  /** Counts logins, and logs them. */
  private static final class Logins implements Login.Listener {
    private final Credentials credentials;
    private final LongAdder tried = new LongAdder();
    private final LongAdder failed = new LongAdder();

    Logins(Credentials credentials) {
      this.credentials = credentials;
    }

    @Override
    public void begun() {
      tried.increment();
    }

    @Override
    public void loggedIn() {
      LOG.debug("logged in", "credentials", credentials.toString());
    }

    @Override
    public void failed(Status reason) {
      failed.increment();
      if (reason.getCode() != Status.Code.UNAVAILABLE) {
        LOG.warn("the cluster refused the login", "credentials", credentials.toString(), "code", reason.getCode().name(), "error", String.valueOf(reason.getDescription()));
      }
    }
  }

  private final class ToMembers extends Channel {
    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      Deadline inherited = Context.current().getDeadline();
      Deadline own = options.getDeadline();
      Deadline sooner = inherited == null || own != null && own.isBefore(inherited) ? own : inherited;
      return new UpstreamCall<>(members, login, seen, method, options.withoutWaitForReady().withDeadline(sooner));
    }

    @Override
    public String authority() {
      return "cluster";
    }
  }
}
