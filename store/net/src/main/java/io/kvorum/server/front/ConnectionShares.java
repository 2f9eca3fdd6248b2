package io.kvorum.server.front;

import com.google.common.collect.MapMaker;
import io.grpc.Status;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * Gives each connection of the client ports an owner. Applications can share an IP address, so a
 * connection cannot be refused before it has said whose it is. Thread-safe.
 *
 * <ol>
 *   <li>A new connection counts for its address.
 *   <li>If the address is at its limit, the connection is provisional. It is closed after {@value
 *       #PROVISIONAL_SECONDS} seconds, or when an eighth of the capacity is provisional. Those that
 *       have no login in progress are closed first.
 *   <li>The first call of a known client moves the connection to that client. If the client is at
 *       its limit, the call is refused and the connection becomes provisional.
 * </ol>
 */
public final class ConnectionShares {
  static final long PROVISIONAL_SECONDS = 10;

  private static final AttributeKey<Owner> OWNER = AttributeKey.valueOf("kvorum-owner");

  private final Ledger ledger;
  private final Pool pool;
  private final long sharedMax;

  /** Connections above a full share, from before the enforcement. They take nothing from others. */
  private final AtomicLong excess = new AtomicLong();

  private final long provisionalMax;
  private final Scheduling scheduling;
  private final UnaryOperator<String> userOfToken;
  private final SequencedSet<Owner> provisional = new LinkedHashSet<>();
  private final Map<TurnKey, EventLoopTurn> turns = new MapMaker().weakValues().makeMap();

  /** Says how connections share their event loop. */
  public interface Scheduling {
    boolean hasFairShares();

    /** Whether other clients need the member, so that this one must take short turns. */
    boolean mustYield(Client client);

    /** Counts a refusal, and returns how long its error waits, which slows a loop of retries. */
    long refusalDelayNanos(Client client, long requestBytes);
  }

  private record TurnKey(Client client, ScheduledExecutorService loop) {}

  /** {@code userOfToken} returns the empty name for a token that is not valid. */
  public ConnectionShares(
      Ledger ledger, long capacity, Scheduling scheduling, UnaryOperator<String> userOfToken) {
    this.userOfToken = userOfToken;
    this.ledger = ledger;
    this.scheduling = scheduling;
    this.provisionalMax = Math.max(1, capacity / 8);
    // The rest is for administrators, and for connections that are being closed.
    this.sharedMax = capacity - provisionalMax - capacity / 16;
    this.pool = ledger.pool(Resource.CONNECTIONS, () -> sharedMax + excess.get());
    ledger.report(Resource.EVENT_LOOP, 1_000, this::eventLoopTimes);
  }

  /** Returns null for a connection of a port without shares. */
  static Owner ownerOf(Channel connection) {
    return connection.attr(OWNER).get();
  }

  /**
   * Counts a connection for the user of an HTTP request, and returns why that failed, or OK.
   *
   * @param authorization the header, or null
   */
  static Status identifyHttp(Channel connection, CharSequence path, CharSequence authorization) {
    Owner owner = ownerOf(connection);
    if (owner == null || owner.identified) {
      return Status.OK;
    }
    if (String.valueOf(path).endsWith("/auth/authenticate")) {
      owner.loginBegins();
    }
    return authorization == null
        ? Status.OK
        : owner.identifyByToken(authorization.toString().replaceFirst("^Bearer ", ""));
  }

  /** Takes a connection that has been registered with its event loop and has read nothing yet. */
  void opened(Channel connection) {
    Owner owner =
        new Owner(
            connection, ledger.account(Client.at(CallOrigin.address(connection.remoteAddress()))));
    connection.attr(OWNER).set(owner);
    connection.config().setRecvByteBufAllocator(new ReadSizes(owner::isCrowded));
    var _ = owner.count();
    var _ = connection.closeFuture().addListener(_ -> owner.closed());
  }

  /** Returns the provisional connection that must make room, or null. */
  private Owner surplus() {
    if (provisional.size() <= provisionalMax) {
      return null;
    }
    // The newer half may not have had the time to begin a login.
    Owner oldest =
        provisional.stream()
            .limit(provisionalMax / 2)
            .filter(owner -> !owner.logsIn)
            .findFirst()
            .orElse(provisional.getFirst());
    provisional.remove(oldest);
    return oldest;
  }

  private Map<Client, Long> eventLoopTimes() {
    long now = System.nanoTime();
    Map<Client, Long> busiest = new HashMap<>();
    turns.forEach((key, turn) -> busiest.merge(key.client, turn.millisPerSecond(now), Math::max));
    return busiest;
  }

  /** The owner of one connection. Only the connection's event loop changes it. */
  final class Owner {
    private final Channel connection;
    private volatile Account account;
    private volatile boolean logsIn;
    private boolean counted;
    private boolean isExcess;
    private boolean identified;
    private Future<?> deadline;
    private EventLoopTurn turn;

    private Owner(Channel connection, Account account) {
      this.connection = connection;
      this.account = account;
    }

    Account account() {
      return account;
    }

    void loginBegins() {
      logsIn = true;
    }

    /** Moves the connection to its first known client, and returns why that failed, or OK. */
    Status identify(Account client) {
      if (identified) {
        return Status.OK;
      }
      logsIn = false;
      if (client != account) {
        release();
        account = client;
        turn = null;
      }
      identified = counted || count();
      return identified ? Status.OK : pool.refusal(account);
    }

    private Status identifyByToken(String token) {
      String user = userOfToken.apply(token);
      return user.isEmpty() ? Status.OK : identify(ledger.account(Client.ofUser(user)));
    }

    private boolean count() {
      if (ledger.isEnforced()) {
        counted = pool.tryTake(account, 1);
      } else {
        isExcess = pool.total() - excess.get() >= Pool.share(sharedMax, 0);
        excess.addAndGet(isExcess ? 1 : 0);
        pool.take(account, 1);
        counted = true;
      }
      if (counted) {
        endProvisional();
      } else if (deadline == null) {
        beginProvisional();
      }
      return counted;
    }

    private void beginProvisional() {
      deadline =
          connection.eventLoop().schedule(this::close, PROVISIONAL_SECONDS, TimeUnit.SECONDS);
      Owner surplus;
      synchronized (provisional) {
        provisional.add(this);
        surplus = surplus();
      }
      if (surplus != null) {
        surplus.connection.eventLoop().execute(surplus::close);
      }
    }

    private void endProvisional() {
      if (deadline != null) {
        deadline.cancel(false);
        deadline = null;
        synchronized (provisional) {
          provisional.remove(this);
        }
      }
    }

    private void close() {
      // The handlers are skipped, because gRPC's would wait for the open streams.
      ChannelHandlerContext first = connection.pipeline().firstContext();
      if (!counted && first != null) {
        var _ = first.close();
      }
    }

    private void release() {
      if (counted) {
        pool.release(account, 1);
        excess.addAndGet(isExcess ? -1 : 0);
        isExcess = false;
        counted = false;
      }
    }

    private void closed() {
      identified = true;
      release();
      endProvisional();
    }

    private boolean isCrowded() {
      EventLoopTurn shared = sharedTurn();
      return shared != null && shared.isCrowded();
    }

    long refusalDelayNanos(long requestBytes) {
      return scheduling.refusalDelayNanos(account.client(), requestBytes);
    }

    boolean mustYield() {
      return scheduling.mustYield(account.client());
    }

    /**
     * Returns the turn of all the client's connections on this loop, or null without fair shares.
     */
    EventLoopTurn sharedTurn() {
      if (!scheduling.hasFairShares()) {
        return null;
      }
      if (turn == null) {
        turn =
            turns.computeIfAbsent(
                new TurnKey(account.client(), connection.eventLoop()),
                key -> new EventLoopTurn(key.loop));
      }
      return turn;
    }
  }
}
