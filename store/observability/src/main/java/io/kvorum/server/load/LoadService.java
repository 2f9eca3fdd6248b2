package io.kvorum.server.load;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.Delays;
import io.kvorum.protocol.internal.Demands;
import io.kvorum.protocol.internal.MemberLoad;
import io.kvorum.protocol.internal.MemberLoadRequest;
import io.kvorum.protocol.internal.PeerLoadGrpc;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.LoadSource;
import io.kvorum.protocol.v1.TopRequest;
import io.kvorum.protocol.v1.TopResponse;
import io.kvorum.server.auth.Access;
import io.kvorum.server.base.Completion;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.peer.PeerCalls;
import io.kvorum.server.peer.SlowLeaderMonitor;
import io.kvorum.server.watch.WatchHub;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** Serves {@code kvorum.v1.Load} to clients, and this member's part of it to other members. */
public final class LoadService implements BindableService {
  private static final int DEFAULT_WINDOW_SECONDS = 10;
  private static final int DEFAULT_LIMIT = 20;
  private static final int LIMIT_MAX = 1_000;
  private static final int REPORTS_MAX = 8;
  private static final long MEMBER_WAIT_SECONDS = 2;
  private static final long WATCH_WAIT_SECONDS = 1;

  private final Kernel kernel;
  private final Access access;
  private final Members members;
  private final PeerCalls peers;
  private final WatchHub watches;
  private final LoadInterceptor meter;
  private final SlowLeaderMonitor monitor;
  private final Executor threads;

  // Apart, so that other users cannot use up the turns of root and of other members.
  private final Semaphore forRoot = new Semaphore(REPORTS_MAX);
  private final Semaphore forUsers = new Semaphore(REPORTS_MAX);

  /** The threads may block: a report waits for other members and for the watch thread. */
  public LoadService(
      Kernel kernel,
      Access access,
      Members members,
      PeerCalls peers,
      WatchHub watches,
      LoadInterceptor meter,
      SlowLeaderMonitor monitor,
      Executor threads) {
    this.kernel = kernel;
    this.access = access;
    this.members = members;
    this.peers = peers;
    this.watches = watches;
    this.meter = meter;
    this.monitor = monitor;
    this.threads = threads;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return LoadGrpc.bindService(
        new LoadGrpc.AsyncService() {
          @Override
          public void top(TopRequest request, StreamObserver<TopResponse> observer) {
            serveTop(request, observer);
          }
        });
  }

  /** Returns the service for the peer port. */
  public ServerServiceDefinition forPeers() {
    return PeerLoadGrpc.bindService(
        new PeerLoadGrpc.AsyncService() {
          @Override
          public void report(MemberLoadRequest request, StreamObserver<MemberLoad> observer) {
            answer(request, observer, () -> ownLoad(request));
          }

          @Override
          public void shareDemand(Demands demands, StreamObserver<Demands> observer) {
            meter.admission.addDemands(demands);
            observer.onNext(Demands.getDefaultInstance());
            observer.onCompleted();
          }
        });
  }

  /**
   * Tells the other members about the active clients. Call it every {@link
   * Admission#DEMAND_MILLIS}.
   */
  public void shareDemand() {
    meter.admission.setMembers(members.view().members().size());
    Demands demands = meter.admission.demands();
    if (meter.admission.hasFairShares() && demands.getClientsCount() > 0) {
      members.view().members().keySet().stream()
          .filter(id -> id != kernel.memberId())
          .forEach(id -> peers.shareDemand(id, demands));
    }
  }

  private void serveTop(TopRequest request, StreamObserver<TopResponse> observer) {
    var caller = access.caller();
    EtcdError refusal = access.user(caller);
    if (refusal != null) {
      observer.onError(refusal.exception());
      return;
    }
    int window = request.getWindowSeconds();
    int limit = request.getLimit();
    if (window < 0 || window > LoadTable.WINDOW_SECONDS_MAX || limit < 0 || limit > LIMIT_MAX) {
      observer.onError(
          Status.INVALID_ARGUMENT
              .withDescription("kvorum: the window must be at most 60 seconds, and the limit 1000")
              .asRuntimeException());
      return;
    }
    boolean seesAll = access.admin(caller) == null;
    if (!seesAll && caller.name().isEmpty()) {
      // Authentication was enabled between the two checks.
      observer.onError(EtcdError.USER_NAME_IS_EMPTY.exception());
      return;
    }
    MemberLoadRequest ask =
        MemberLoadRequest.newBuilder()
            .setWindowSeconds(window == 0 ? DEFAULT_WINDOW_SECONDS : window)
            .setLimit(limit == 0 ? DEFAULT_LIMIT : limit)
            .setUser(seesAll ? "" : caller.name())
            .build();
    Supplier<TopResponse> load =
        () -> clusterLoad(request.getOrder(), ask, _ -> !request.getLocal());
    answer(ask, observer, request.getDiagnose() ? () -> diagnose(ask) : load);
  }

  /** Asks only the members that have just reported, so that one that hangs causes no wait. */
  private TopResponse diagnose(MemberLoadRequest ask) {
    Map<Long, Delays> known = monitor.delays();
    var all = ask.toBuilder().setWindowSeconds(DEFAULT_WINDOW_SECONDS).setLimit(LIMIT_MAX);
    TopResponse load = clusterLoad(TopRequest.Order.TIME, all.build(), monitor::responds);
    var reports =
        members.view().members().values().stream()
            .filter(m -> known.containsKey(m.id()))
            .map(m -> new SlowCauses.Report(m.id(), m.name(), known.get(m.id())));
    var diagnosis = SlowCauses.of(reports.toList(), load);
    return TopResponse.newBuilder().setHeader(load.getHeader()).setDiagnosis(diagnosis).build();
  }

  private <T> void answer(MemberLoadRequest ask, StreamObserver<T> observer, Supplier<T> report) {
    Semaphore turns = ask.getUser().isEmpty() ? forRoot : forUsers;
    if (!turns.tryAcquire()) {
      observer.onError(EtcdError.TOO_MANY_REQUESTS.exception());
      return;
    }
    threads.execute(() -> {
      T response;
      try {
        response = report.get();
      } catch (RuntimeException failed) {
        observer.onError(failed);
        return;
      } finally {
        turns.release();
      }
      observer.onNext(response);
      observer.onCompleted();
    });
  }

  private TopResponse clusterLoad(
      TopRequest.Order order, MemberLoadRequest ask, LongPredicate wanted) {
    Map<Member, CompletableFuture<MemberLoad>> asked = new LinkedHashMap<>();
    CompletableFuture<MemberLoad> own = new CompletableFuture<>();
    for (Member member : members.view().members().values()) {
      if (member.id() == kernel.memberId()) {
        asked.put(member, own);
      } else if (wanted.test(member.id())) {
        asked.put(member, askMember(member.id(), ask));
      }
    }
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(MEMBER_WAIT_SECONDS);
    own.complete(ownLoad(ask));
    LoadSummary summary = new LoadSummary();
    List<LoadSource> sources = new ArrayList<>();
    asked.forEach((member, load) -> {
      LoadSource.Builder source =
          LoadSource.newBuilder().setMemberId(member.id()).setName(member.name());
      try {
        summary.add(member.id(), await(load, deadline - System.nanoTime()));
      } catch (StatusRuntimeException failed) {
        source.setError(reason(failed.getStatus()));
      }
      sources.add(source.build());
    });
    return summary
        .toResponse(order, ask.getLimit())
        .setHeader(kernel.header())
        .addAllMembers(sources)
        .setOwnLoadOnly(!ask.getUser().isEmpty())
        .build();
  }

  private CompletableFuture<MemberLoad> askMember(long id, MemberLoadRequest ask) {
    CompletableFuture<MemberLoad> load = new CompletableFuture<>();
    peers.load(id, ask, Completion.into(load));
    return load;
  }

  private MemberLoad ownLoad(MemberLoadRequest ask) {
    return meter
        .table
        .report(ask.getWindowSeconds(), ask.getUser())
        .addAllSlowRequests(meter.slow.newest(ask.getUser(), ask.getLimit()))
        .addAllHoldings(
            meter
                .ledger
                .holdings()
                .filter(holding ->
                    ask.getUser().isEmpty() || holding.getClient().getUser().equals(ask.getUser()))
                .sorted(LoadSummary.FULLEST_FIRST)
                .limit(ask.getLimit())
                .toList())
        .addAllLaggingWatchers(
            // The rates matter most when the watch thread is too busy to answer.
            watches
                .lagging(ask.getUser(), ask.getLimit())
                .completeOnTimeout(List.of(), WATCH_WAIT_SECONDS, TimeUnit.SECONDS)
                .join())
        .build();
  }

  private static <T> T await(CompletableFuture<T> answer, long nanos) {
    try {
      return answer.get(nanos, TimeUnit.NANOSECONDS);
    } catch (ExecutionException failed) {
      throw Status.fromThrowable(failed).asRuntimeException();
    } catch (TimeoutException late) {
      throw Status.DEADLINE_EXCEEDED.withCause(late).asRuntimeException();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw EtcdError.SERVER_STOPPED.exception();
    }
  }

  private static String reason(Status status) {
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED ->
          "the member did not respond within " + MEMBER_WAIT_SECONDS + " seconds";
      case UNAVAILABLE -> "the member cannot be reached";
      default -> String.valueOf(status.getDescription());
    };
  }
}
