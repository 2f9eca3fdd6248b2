package io.kvorum.server.lease;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredLease;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The leases in id order, kept as they are granted, so that a checkpoint neither sorts them nor
 * allocates an object for each. It costs one array slot per lease. Raft thread only.
 */
final class SortedLeases {
  /** New leases are merged into the array in batches of this size. */
  static final int UNSORTED_MAX = 8_192;

  private static final Comparator<Lease> BY_ID = Comparator.comparingLong(Lease::id);

  private final List<Lease> unsorted = new ArrayList<>();
  private Lease[] sorted = new Lease[0];
  private int size;

  /** Leases that were revoked and still have a slot. */
  private int revoked;

  void add(Lease lease) {
    unsorted.add(lease);
    if (unsorted.size() >= UNSORTED_MAX) {
      merge();
    }
  }

  /**
   * Records that a lease is {@link Lease#gone}. The slots of revoked leases are freed once they are
   * the majority.
   */
  void revoked() {
    if (++revoked > UNSORTED_MAX && revoked > slots() / 2) {
      sorted = stream().toArray(Lease[]::new);
      size = sorted.length;
      revoked = 0;
    }
  }

  int slots() {
    return size + unsorted.size();
  }

  Stream<Lease> stream() {
    merge();
    return Arrays.stream(sorted, 0, size).filter(lease -> !lease.gone());
  }

  /** Merges from the end, so that each old slot moves at most once. */
  private void merge() {
    unsorted.sort(BY_ID);
    int total = slots();
    if (total > sorted.length) {
      sorted = Arrays.copyOf(sorted, total + total / 2);
    }
    int end = size;
    for (int i = unsorted.size() - 1; i >= 0; i--) {
      Lease lease = unsorted.get(i);
      int found = Arrays.binarySearch(sorted, 0, end, lease, BY_ID);
      int place = found >= 0 ? found : -found - 1;
      System.arraycopy(sorted, place, sorted, place + i + 1, end - place);
      sorted[place + i] = lease;
      end = place;
    }
    size = total;
    unsorted.clear();
  }

  /** Serializes {@code others}, followed by the leases as its field {@code leases}. */
  byte[] serializeAfter(MachineState others) {
    int leaseBytes = stream().mapToInt(SortedLeases::fieldBytes).sum();
    byte[] bytes = new byte[others.getSerializedSize() + leaseBytes];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      others.writeTo(out);
      for (int i = 0; i < size; i++) {
        if (!sorted[i].gone()) {
          write(sorted[i], out);
        }
      }
    } catch (IOException e) {
      throw new IllegalStateException("the leases changed while a checkpoint serialized them", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  private static void write(Lease lease, CodedOutputStream out) throws IOException {
    out.writeTag(MachineState.LEASES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(messageBytes(lease));
    write(StoredLease.ID_FIELD_NUMBER, lease.id(), out);
    write(StoredLease.TTL_FIELD_NUMBER, lease.ttlSeconds(), out);
    write(StoredLease.REMAINING_TTL_FIELD_NUMBER, lease.remainingSeconds(), out);
    if (!lease.user.isEmpty()) {
      out.writeString(StoredLease.USER_FIELD_NUMBER, lease.user);
    }
  }

  private static void write(int field, long value, CodedOutputStream out) throws IOException {
    if (value != 0) {
      out.writeInt64(field, value);
    }
  }

  private static int fieldBytes(Lease lease) {
    int message = messageBytes(lease);
    return CodedOutputStream.computeTagSize(MachineState.LEASES_FIELD_NUMBER)
        + CodedOutputStream.computeUInt32SizeNoTag(message)
        + message;
  }

  private static int messageBytes(Lease lease) {
    return bytes(StoredLease.ID_FIELD_NUMBER, lease.id())
        + bytes(StoredLease.TTL_FIELD_NUMBER, lease.ttlSeconds())
        + bytes(StoredLease.REMAINING_TTL_FIELD_NUMBER, lease.remainingSeconds())
        + (lease.user.isEmpty()
            ? 0
            : CodedOutputStream.computeStringSize(StoredLease.USER_FIELD_NUMBER, lease.user));
  }

  private static int bytes(int field, long value) {
    return value == 0 ? 0 : CodedOutputStream.computeInt64Size(field, value);
  }
}
