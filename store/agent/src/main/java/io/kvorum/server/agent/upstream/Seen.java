package io.kvorum.server.agent.upstream;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.v1.BackupGrpc;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/** The highest revision and term in the headers of some answers. Any thread. */
public final class Seen {
  /** In every answer of etcd's services. */
  private static final int HEADER_FIELD = 1;

  private static final int HEADER_TAG = (HEADER_FIELD << 3) + WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int HEADER_BYTES_MAX = 256;

  private final AtomicLong highest = new AtomicLong();
  private final AtomicReference<ResponseHeader> latest = new AtomicReference<>(ResponseHeader.getDefaultInstance());

  private final Runnable wentBack;

  public Seen() {
    this(() -> {});
  }

  /** @param wentBack told when the cluster is behind a revision that was seen, which means that it was restored */
  public Seen(Runnable wentBack) {
    this.wentBack = wentBack;
  }

  /** Forgets both, because the cluster has another history. */
  public void reset() {
    highest.set(0);
    latest.set(ResponseHeader.getDefaultInstance());
  }

  /**
   * Takes note of the revision of a linearizable answer.
   *
   * @param before what {@link #get} returned before the request was sent
   */
  public void linearizable(long revision, long before) {
    if (revision > 0 && revision < before && highest.get() >= before) {
      wentBack.run();
    }
  }

  /** 0 before there was any. */
  public long get() {
    return highest.get();
  }

  public void revision(long revision) {
    if (revision > highest.get()) {
      highest.accumulateAndGet(revision, Math::max);
    }
  }

  /** The first field of the other responses is data, which can look like a header. */
  public static boolean hasHeaders(MethodDescriptor<?, ?> method) {
    return !method.getFullMethodName().startsWith("grpc.") && !BackupGrpc.SERVICE_NAME.equals(method.getServiceName());
  }

  /**
   * Takes note of an answer.
   *
   * @param answer encoded or not; what has no header counts nothing
   */
  public void answer(Object answer) {
    switch (answer) {
      case byte[] encoded -> header(headerOf(encoded));
      case Message message -> {
        FieldDescriptor header = message.getDescriptorForType().findFieldByNumber(HEADER_FIELD);
        if (header != null && header.getJavaType() == FieldDescriptor.JavaType.MESSAGE && message.getField(header) instanceof ResponseHeader found) {
          header(found);
        }
      }
      default -> {
        // Not an answer of etcd's.
      }
    }
  }

  private void header(ResponseHeader header) {
    revision(header.getRevision());
    if (header.getClusterId() != 0 && isNews(header, latest.get())) {
      latest.updateAndGet(known -> isNews(header, known) ? header : known);
    }
  }

  private static boolean isNews(ResponseHeader header, ResponseHeader known) {
    return header.getClusterId() != known.getClusterId() || header.getRaftTerm() > known.getRaftTerm();
  }

  /** Returns the header with the highest term that its cluster has shown. */
  public ResponseHeader withHighestTerm(ResponseHeader header) {
    ResponseHeader known = latest.get();
    return isNews(header, known) ? header : header.toBuilder().setRaftTerm(known.getRaftTerm()).build();
  }

  /** The revision in the header of an encoded answer; 0 without one. */
  public static long revisionOf(byte[] encoded) {
    return headerOf(encoded).getRevision();
  }

  /** Headers come first: nothing behind is read. A piece of a streamed range has its answer, header and all, in its first field. */
  private static ResponseHeader headerOf(byte[] encoded) {
    try {
      CodedInputStream in = CodedInputStream.newInstance(encoded);
      int start = 0;
      int length = 0;
      for (int depth = 0; depth < 2 && in.readTag() == HEADER_TAG; depth++) {
        length = in.readRawVarint32();
        start = in.getTotalBytesRead();
        in.pushLimit(length);
      }
      // A piece without a header has pairs there, which are not worth parsing.
      return length > HEADER_BYTES_MAX ? ResponseHeader.getDefaultInstance() : ResponseHeader.parser().parseFrom(encoded, start, length);
    } catch (IOException noHeader) {
      return ResponseHeader.getDefaultInstance();
    }
  }
}
