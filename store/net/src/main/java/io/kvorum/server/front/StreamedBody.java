package io.kvorum.server.front;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * The body of a watch or keep-alive request of the gateway, which is passed on while it arrives. It
 * may be endless, so the limits of a body apply to the bytes that the call has not taken yet.
 */
public final class StreamedBody {
  private static final Pattern PATHS =
      Pattern.compile("/v3(beta)?/(watch|lease/keepalive)(\\?.*)?");

  /** Counts for each waiting piece, so that many small ones cannot exceed the limits. */
  private static final int PIECE_OVERHEAD_BYTES = 32;

  private final int bytesMax;
  private final InboundBudget budget;
  private final ArrayDeque<byte[]> pieces = new ArrayDeque<>();
  private final CompletableFuture<Void> overflow = new CompletableFuture<>();
  private ByteArrayOutputStream incomplete = new ByteArrayOutputStream();
  private Consumer<byte[]> receiver;
  private long heldBytes;
  private long reservedBytes;
  private long deliveredBytes;
  private boolean ended;
  private int depth;
  private boolean quoted;
  private boolean escaped;

  /**
   * @param budget null for none
   */
  StreamedBody(int bytesMax, InboundBudget budget) {
    this.bytesMax = bytesMax;
    this.budget = budget;
  }

  static boolean isFor(Object method, CharSequence target) {
    return "POST".equals(String.valueOf(method))
        && target != null
        && PATHS.matcher(target).matches();
  }

  /** Runs the action once, with the next complete JSON values, or with null after the last. */
  public synchronized void receive(Consumer<byte[]> action) {
    hold(-deliveredBytes);
    deliveredBytes = 0;
    receiver = action;
    deliver();
  }

  /** Runs the action if the body exceeds its limits. Nothing more is received then. */
  public void onOverflow(Runnable action) {
    var _ = overflow.thenRun(action);
  }

  synchronized void add(ByteBuf data, boolean last) {
    if (ended) {
      return;
    }
    byte[] bytes = ByteBufUtil.getBytes(data);
    int complete = last ? bytes.length : endOfValues(bytes);
    boolean isPiece = last || complete > 0;
    if (!hold(bytes.length + (isPiece ? PIECE_OVERHEAD_BYTES : 0))) {
      overflow.complete(null);
      close();
      return;
    }
    if (isPiece) {
      incomplete.write(bytes, 0, complete);
      pieces.add(incomplete.toByteArray());
      incomplete = new ByteArrayOutputStream();
    }
    incomplete.write(bytes, complete, bytes.length - complete);
    ended = last;
    deliver();
  }

  /** Releases the memory, and drops the rest of the body. */
  synchronized void close() {
    ended = true;
    pieces.clear();
    incomplete = new ByteArrayOutputStream();
    deliveredBytes = 0;
    hold(-heldBytes);
  }

  /** Returns how many of these bytes end outside of every JSON object. */
  private int endOfValues(byte[] bytes) {
    int end = 0;
    for (int i = 0; i < bytes.length; i++) {
      byte next = bytes[i];
      if (quoted) {
        quoted = escaped || next != '"';
        escaped = !escaped && next == '\\';
      } else if (next == '{' || next == '}') {
        depth += next == '{' ? 1 : -1;
      } else {
        quoted = next == '"';
      }
      end = depth <= 0 ? i + 1 : end;
    }
    return end;
  }

  private boolean hold(long bytes) {
    long held = heldBytes + bytes;
    long more = (budget != null && held > InboundBudget.SMALL_BYTES ? held : 0) - reservedBytes;
    if (held > bytesMax || (more > 0 && !budget.takeMore(reservedBytes, more))) {
      return false;
    }
    if (more < 0) {
      budget.release(-more);
    }
    heldBytes = held;
    reservedBytes += more;
    return true;
  }

  private void deliver() {
    if (receiver != null && !overflow.isDone() && (ended || !pieces.isEmpty())) {
      Consumer<byte[]> action = receiver;
      receiver = null;
      byte[] piece = pieces.poll();
      deliveredBytes = piece == null ? 0 : piece.length + PIECE_OVERHEAD_BYTES;
      action.accept(piece);
    }
  }
}
