package io.kvorum.server.migrate;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;
import java.util.Set;

/**
 * One of etcd's internal protobuf messages, read by field number. An absent field is 0 or empty.
 */
record ProtoFields(UnknownFieldSet fields) {
  static ProtoFields parse(ByteString message) throws InvalidProtocolBufferException {
    return new ProtoFields(UnknownFieldSet.parseFrom(message));
  }

  boolean has(int field) {
    return fields.hasField(field);
  }

  Set<Integer> present() {
    return fields.asMap().keySet();
  }

  long number(int field) {
    List<Long> values = numbers(field);
    return values.isEmpty() ? 0 : values.getLast();
  }

  List<Long> numbers(int field) {
    return fields.getField(field).getVarintList();
  }

  ByteString bytes(int field) {
    List<ByteString> values = fields.getField(field).getLengthDelimitedList();
    return values.isEmpty() ? ByteString.EMPTY : values.getLast();
  }
}
