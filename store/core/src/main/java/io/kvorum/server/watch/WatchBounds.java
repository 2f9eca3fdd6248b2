package io.kvorum.server.watch;

/**
 * How much of anything.
 *
 * @param streamResponses responses that wait for one slow client
 * @param streamBytes bytes that wait for one slow client; a single response may be larger
 * @param sliceRevisions distinct main revisions in one slice of history, and so in one response from history
 * @param sliceBytes bytes of records and previous pairs in one slice of history, at least one revision
 * @param cohort watchers that share a slice
 * @param fragmentBytes responses of this size or more are split for clients that ask for it
 * @param unmergedResponses responses that wait before a {@link ResponseBacklog} merges; as many as in etcd before it treats a watcher as slow
 * @param revisionRecords a revision with more records is streamed from history by {@link LargeRevisions}; a slice ends after the revision that reaches this number
 * @param revisionBytes the same for bytes, previous pairs included; also what live delivery copies of the previous pairs of one revision
 */
record WatchBounds(
    int streamResponses, long streamBytes, int sliceRevisions, long sliceBytes, int cohort, long fragmentBytes, int unmergedResponses, int revisionRecords, long revisionBytes) {
  /** For a client that must leave time for others: short slices for few watchers at once. */
  WatchBounds forShortTurns() {
    return new WatchBounds(
        streamResponses, streamBytes, sliceRevisions, Math.min(sliceBytes, 128 << 10), Math.min(cohort, 4), fragmentBytes, unmergedResponses, revisionRecords, revisionBytes);
  }

  /** A slice stays below the 4 MiB that some clients accept by default, also with previous pairs. */
  static WatchBounds standard(long fragmentBytes) {
    return new WatchBounds(4_096, 1 << 20, 1_000, 1 << 20, 512, fragmentBytes, 128, 2_048, 2 << 20);
  }
}
