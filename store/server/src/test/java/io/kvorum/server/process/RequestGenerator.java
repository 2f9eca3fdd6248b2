package io.kvorum.server.process;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.apply.Requests;
import io.kvorum.server.kv.WireRequests;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Draws requests of any type from its descriptor, with values at and around the limits. Every key
 * is empty or begins with {@link #FIRST_KEY}, so no request changes a lower key.
 */
final class RequestGenerator {
  static final String FIRST_KEY = "g";

  private static final int REQUEST_BYTES_MAX = 1_536 << 10;
  private static final int MESSAGE_BYTES_MAX = 2_048 << 10;

  /** An entry adds a header of about this size to its request. */
  private static final int HEADER_BYTES = 24;

  private static final List<Long> NUMBERS =
      List.of(
          1L,
          1L,
          2L,
          3L,
          600L,
          -1L,
          9_000_000_000L,
          9_000_000_001L,
          Long.MAX_VALUE,
          Long.MIN_VALUE);
  private static final List<String> TEXTS =
      List.of("a", "a", "b", "\0\n\"é", "p".repeat(72), "p".repeat(73), "n".repeat(5_000));

  private final Random random;
  private final List<String> urls;

  /** The only URL that any request names is this one. */
  RequestGenerator(Random random, String url) {
    this.random = random;
    this.urls = List.of(url, url, "", "://");
  }

  /** Returns an encoded request of the prototype's type. */
  ByteString next(Message prototype) {
    Message.Builder request = fill(prototype.newBuilderForType(), 0);
    if (request instanceof MemberAddRequest.Builder add) {
      // A voter that never starts would take the cluster's tolerance of a kill.
      add.setIsLearner(true);
    }
    if (request instanceof TxnRequest.Builder && random.nextBoolean()) {
      request = shapedTxn().toBuilder();
    }
    return switch (random.nextInt(12)) {
      case 0 -> encoded(request).concat(WireRequests.groups(around(1_000)));
      case 1 -> encoded(request).concat(WireRequests.unknownFields(pick(1, 1_000, 350_000)));
      case 2, 3 -> encoded(grown(request));
      default -> encoded(request);
    };
  }

  private static ByteString encoded(Message.Builder request) {
    return request.build().toByteString();
  }

  private Message.Builder fill(Message.Builder message, int depth) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.isRepeated()) {
        int count =
            depth == 0 ? pick(0, 1, 1, 2, 3, 3, around(128)) : random.nextInt(depth < 4 ? 3 : 1);
        for (int i = 0; i < count; i++) {
          message.addRepeatedField(field, value(message, field, depth));
        }
      } else if (isSet(field)) {
        message.setField(field, value(message, field, depth));
      }
    }
    return message;
  }

  /** Most requests need their keys and names to get past the first check, and few options. */
  private boolean isSet(FieldDescriptor field) {
    boolean needed =
        field.getNumber() == 1
            || field.getJavaType() == FieldDescriptor.JavaType.STRING
            || field.getName().equals("key");
    return random.nextInt(100)
        < (needed ? 97 : field.getJavaType() == FieldDescriptor.JavaType.MESSAGE ? 50 : 25);
  }

  private Object value(Message.Builder message, FieldDescriptor field, int depth) {
    return switch (field.getJavaType()) {
      case MESSAGE -> fill(message.newBuilderForField(field), depth + 1).build();
      case BYTE_STRING ->
          field.getName().equals("range_end") && random.nextBoolean()
              ? Requests.bytes("\0")
              : key();
      case STRING -> pick(field.isRepeated() ? urls : TEXTS);
      case LONG -> pick(NUMBERS);
      case INT -> pick(NUMBERS).intValue();
      case FLOAT -> pick(NUMBERS).floatValue();
      case DOUBLE -> pick(NUMBERS).doubleValue();
      case BOOLEAN -> true;
      case ENUM ->
          field
              .getEnumType()
              .findValueByNumberCreatingIfUnknown(
                  random.nextInt(-1, field.getEnumType().getValues().size() + 1));
    };
  }

  private ByteString key() {
    return Requests.bytes(FIRST_KEY + "p".repeat(pick(0, 0, 0, 300, 4_000)) + random.nextInt(20));
  }

  /** Lengthens one key, value or text, until the request is about as large as a limit allows. */
  private Message.Builder grown(Message.Builder request) {
    List<FieldDescriptor> fields =
        request.getDescriptorForType().getFields().stream()
            .filter(field -> !field.isRepeated())
            .filter(field ->
                field.getType() == FieldDescriptor.Type.BYTES
                    || field.getType() == FieldDescriptor.Type.STRING)
            .toList();
    if (fields.isEmpty()) {
      return request;
    }
    FieldDescriptor field = pick(fields);
    int limit =
        pick(REQUEST_BYTES_MAX - HEADER_BYTES, REQUEST_BYTES_MAX - HEADER_BYTES, MESSAGE_BYTES_MAX);
    int length =
        limit - request.clearField(field).build().getSerializedSize() + random.nextInt(-16, 16);
    String text = FIRST_KEY + "p".repeat(Math.max(0, length)) + random.nextInt(10);
    return request.setField(
        field, field.getType() == FieldDescriptor.Type.STRING ? text : Requests.bytes(text));
  }

  private TxnRequest shapedTxn() {
    RequestOp op = (RequestOp) fill(RequestOp.newBuilder(), 3).build();
    RequestOp put = Requests.op(Requests.put(FIRST_KEY, "v")).build();
    return switch (random.nextInt(5)) {
      case 0 -> WireRequests.nested(around(pick(127, 498)), pick(op, put));
      case 1 -> TxnRequest.newBuilder().addAllSuccess(puts(around(128))).build();
      case 2 -> WireRequests.tree(puts(pick(1_000, 20_000, 70_000)));
      case 3 ->
          WireRequests.tree(
              Collections.nCopies(
                  around(1_024), Requests.op(Requests.delete(FIRST_KEY, "\0")).build()));
      default -> {
        RequestOp get = Requests.op(Requests.range(FIRST_KEY + 1)).build();
        yield WireRequests.tree(Collections.nCopies(pick(1_000, 30_000, 70_000), get)).toBuilder()
            .addSuccess(pick(op, put))
            .build();
      }
    };
  }

  private List<RequestOp> puts(int count) {
    String prefix = FIRST_KEY + random.nextInt(3);
    return IntStream.range(0, count)
        .mapToObj(i -> Requests.op(Requests.put(prefix + i, "")).build())
        .toList();
  }

  private int around(int limit) {
    return limit + random.nextInt(-1, 2);
  }

  @SafeVarargs
  private <T> T pick(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
