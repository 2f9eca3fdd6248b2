package io.kvorum.server.kv;

import com.google.protobuf.CodedOutputStream;
import io.grpc.Status;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RangeStreamResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.server.apply.Pairs;
import io.kvorum.server.apply.ResponseBudget;
import io.kvorum.server.apply.ResponseTooLargeException;
import io.kvorum.server.apply.Selection;
import io.kvorum.server.apply.ViewReader;
import io.kvorum.server.base.MemoryShares;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The answer of a range, or one piece of it: encodes itself as an {@code etcdserverpb.RangeResponse}, or as a {@code RangeStreamResponse} around one, with each stored
 * pair written as it lies in the store. Holds the view that the pairs lie in until everyone who retained it has let go.
 */
public final class RangeReply implements AutoCloseable {
  private final ResponseHeader header;
  private final Selection selection;
  private final boolean keysOnly;
  private final ResponseBudget.Reservation memory;
  private final ReadView view;
  private final boolean piece;
  private final long innerSize;
  /** Only the constructor changes it. */
  private long pairs;
  private final AtomicInteger holders = new AtomicInteger(1);

  private RangeReply(ResponseHeader header, Selection selection, boolean keysOnly, ReadView view, ResponseBudget.Reservation memory, boolean piece) {
    this.header = header;
    this.selection = selection;
    this.keysOnly = keysOnly;
    this.memory = memory;
    this.view = view;
    this.piece = piece;
    this.innerSize = computeSize();
  }

  /**
   * The answer to a range request.
   *
   * @param view is the answer's from now on; closed here when the request cannot be answered from it
   * @throws io.kvorum.mvcc.RevisionException when the view does not have the revision that is asked for
   * @throws ResponseTooLargeException when there are too many pairs to sort
   */
  public static RangeReply of(ResponseHeader header, ReadView view, RangeRequest request, ResponseBudget budget) {
    return of(header, new ViewReader(view, true), request, budget, false);
  }

  /**
   * As the other method.
   *
   * @param piece whether it is the only piece of a streamed answer
   * @throws io.kvorum.server.apply.NotInMemoryException if the reader may not wait for the disk
   */
  static RangeReply of(ResponseHeader header, ViewReader reader, RangeRequest request, ResponseBudget budget, boolean piece) {
    ReadView view = reader.view();
    ResponseBudget.Reservation memory = budget.open();
    boolean handedOver = false;
    try {
      RangeReply reply = new RangeReply(header, Selection.of(reader, request, memory), request.getKeysOnly(), view, memory, piece);
      reader.allowWaiting();
      handedOver = true;
      return reply;
    } finally {
      if (!handedOver) {
        memory.close();
        view.close();
      }
    }
  }

  /** The last piece of a streamed answer: all that a whole one has, with the pairs that are left. */
  static RangeReply lastPiece(ResponseHeader header, Selection rest, boolean keysOnly, ReadView view, ResponseBudget budget) {
    return new RangeReply(header, rest, keysOnly, view, budget.open(), true);
  }

  /** Some pairs of a streamed answer. */
  static RangeReply piece(List<Record> records, boolean keysOnly, ReadView view, ResponseBudget budget) {
    return new RangeReply(null, new Selection(records, 0, false), keysOnly, view, budget.open(), true);
  }

  /**
   * Reserves the heap that a caller in this process needs to decode the answer.
   *
   * @throws ResponseTooLargeException if there is no room
   */
  void reserveDecoded() {
    memory.add(MemoryShares.decodedBytes(size(), pairs));
  }

  /** Keys in the range; 0 for a piece that is not the last. */
  public long count() {
    return selection.count();
  }

  /** Bytes of the encoding. */
  public long size() {
    return piece ? WireWriter.sizeOf(innerSize) : innerSize;
  }

  private long computeSize() {
    long sum = header == null ? 0 : WireWriter.sizeOf(header.getSerializedSize());
    for (Record record : selection.records()) {
      pairs++;
      sum += WireWriter.sizeOf(keysOnly ? Pairs.withoutValue(record).getSerializedSize() : record.length());
    }
    sum += selection.more() ? 2 : 0;
    return selection.count() == 0 ? sum : sum + 1 + CodedOutputStream.computeUInt64SizeNoTag(selection.count());
  }

  /** Why it cannot be sent: no message may be as large. Null when it can. */
  public Status refusal() {
    return size() <= Integer.MAX_VALUE
        ? null
        : Status.RESOURCE_EXHAUSTED.withDescription("grpc: trying to send message larger than max (" + size() + " vs. " + Integer.MAX_VALUE + ")");
  }

  /** Writes exactly {@link #size} bytes. */
  void writeTo(OutputStream out) throws IOException {
    WireWriter wire = new WireWriter(out, size());
    if (piece) {
      wire.begin(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, innerSize);
    }
    if (header != null) {
      wire.bytes(RangeResponse.HEADER_FIELD_NUMBER, header.toByteArray());
    }
    for (Record record : selection.records()) {
      if (keysOnly) {
        wire.bytes(RangeResponse.KVS_FIELD_NUMBER, Pairs.withoutValue(record).toByteArray());
      } else {
        wire.bytes(RangeResponse.KVS_FIELD_NUMBER, record.bytes());
      }
    }
    if (selection.more()) {
      wire.varint(RangeResponse.MORE_FIELD_NUMBER, 1);
    }
    if (selection.count() != 0) {
      wire.varint(RangeResponse.COUNT_FIELD_NUMBER, selection.count());
    }
    wire.flush();
  }

  /** The same answer as a message, for callers other than gRPC. */
  public RangeResponse toMessage() {
    return selection.toResponse(keysOnly).setHeader(header).build();
  }

  RangeReply retain() {
    holders.incrementAndGet();
    return this;
  }

  /** Lets go; the last one closes the view. */
  @Override
  public void close() {
    if (holders.decrementAndGet() == 0) {
      memory.close();
      view.close();
    }
  }
}
