package io.kvorum.server.kv;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.v1.RevisionAtRequest;
import io.kvorum.protocol.v1.RevisionAtResponse;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.TimesOfRequest;
import io.kvorum.protocol.v1.TimesOfResponse;
import io.kvorum.server.apply.RevisionTimes;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Kernel;
import java.time.InstantSource;
import java.util.function.UnaryOperator;

/** {@code kvorum.v1.Times}. It reads only memory. */
public record TimesService(Kernel kernel, RevisionTimes times, InstantSource clock)
    implements TimesGrpc.AsyncService {
  public static final int REVISIONS_MAX = 1_000;

  @Override
  public void revisionAt(RevisionAtRequest request, StreamObserver<RevisionAtResponse> observer) {
    var reply = new Reply<>(observer, UnaryOperator.identity());
    long second = request.getTimeMillis() / 1_000;
    kernel.reads().await(Completion.of(_ -> reply.done(before(second)), reply::failed));
  }

  private RevisionAtResponse before(long second) {
    var response = RevisionAtResponse.newBuilder().setHeader(kernel.header());
    long revision = times.revisionBefore(second);
    if (second > clock.instant().getEpochSecond() + 1) {
      response.setUnknownReason("that time is in the future by the member's clock");
    } else if (revision == 0) {
      response.setUnknownReason(
          "the member has no reliable record of that time, which may be before its cluster began");
    } else {
      // The index also has the revisions of a batch that is not published yet.
      response.setRevision(Math.min(revision, response.getHeader().getRevision()));
    }
    return response.setTimeMillis(times.roundDown(second) * 1_000).build();
  }

  @Override
  public void timesOf(TimesOfRequest request, StreamObserver<TimesOfResponse> observer) {
    if (request.getRevisionsCount() > REVISIONS_MAX) {
      String text = "kvorum: ask for the times of at most " + REVISIONS_MAX + " revisions at once";
      observer.onError(Status.INVALID_ARGUMENT.withDescription(text).asRuntimeException());
      return;
    }
    var response = TimesOfResponse.newBuilder().setHeader(kernel.header());
    for (long revision : request.getRevisionsList()) {
      response.addTimesMillis(times.secondOf(revision) * 1_000);
    }
    Completion.to(observer).done(response.build());
  }
}
