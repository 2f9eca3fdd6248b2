package io.kvorum.server.lease;

import java.util.random.RandomGenerator;

/** Ids for leases whose caller names none. Any thread. */
final class LeaseIds {
  private final Lessor lessor;

  private final RandomGenerator random;

  /**
   * @param lessor which ids are taken
   * @param random thread-safe; the ids are only as unpredictable as it is
   */
  LeaseIds(Lessor lessor, RandomGenerator random) {
    this.lessor = lessor;
    this.random = random;
  }

  /** A positive id that no lease of this member has; should another member choose the same at this moment, the later grant is refused. */
  long free() {
    long id;
    do {
      id = random.nextLong() & Long.MAX_VALUE;
    } while (id == 0 || lessor.contains(id));
    return id;
  }
}
