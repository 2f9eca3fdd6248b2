package io.kvorum.server.runtime;

import io.kvorum.files.CheckedFiles;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.server.auth.OwnProposals;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.ConversionHashCheck;
import io.kvorum.server.maintenance.CorruptionCheck;
import io.kvorum.server.maintenance.PeerHashes;
import io.kvorum.server.peer.FirstCalls;
import io.kvorum.server.runtime.directory.ConversionFiles;
import io.kvorum.server.runtime.directory.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Compares this member's data with that of its peers: at the start, after a conversion, and later.
 */
final class ContentChecks {
  /** The feature gate of the check at the start. */
  static final String AT_START = "InitialCorruptCheck";

  private static final Log LOG = Log.of(Member.class);

  /** Hashing a large store takes longer than a request may. */
  private static final long HASH_MILLIS_MIN = 300_000;

  /** A peer reports no progress of its hash, so the time also grows with the size. */
  private static final long HASH_BYTES_PER_MILLI_MIN = 1_000;

  private static final Duration CONVERSION_PATIENCE = Duration.ofMinutes(1);

  private final Consensus consensus;
  private final Replica replica;
  private final Services services;
  private final PeerNetwork network;
  private final MemberResources opened;

  /** Exists from a conversion until {@link #verified} completes. */
  private final Path unverifiedFile;

  /** Is incomplete from a conversion of etcd's directory until its check has succeeded. */
  final CompletableFuture<Void> verified = new CompletableFuture<>();

  ContentChecks(Consensus consensus, Services services, PeerNetwork network, MemberResources opened)
      throws IOException {
    this.consensus = consensus;
    this.replica = consensus.replica;
    this.services = services;
    this.network = network;
    this.opened = opened;
    this.unverifiedFile = opened.directory().member().resolve(ConversionFiles.UNVERIFIED);
    if (!CheckedFiles.exists(unverifiedFile)) {
      verified.complete(null);
    }
  }

  /** With the gate {@link #AT_START}, refuses the start of a member whose data differs. */
  void compareAtStart(boolean newMember) throws StartException {
    if (newMember || !consensus.context.current().get().featureGates().get(AT_START)) {
      return;
    }
    FirstCalls others = firstCalls();
    opened.progress().begin(WorkStep.HASH, replica.store().sizeBytes());
    String refusal = corruption(others).initial();
    opened.progress().begin(WorkStep.APPLY, 0);
    if (refusal != null) {
      throw new StartException("checkInitialHashKV failed", refusal);
    }
  }

  /**
   * Completes when a majority has the same data as this member, which must have been published. If
   * none can, the member fails.
   */
  CompletableFuture<Void> verifyConversion() {
    if (!verified.isDone()) {
      var check =
          new ConversionHashCheck(
              consensus.context.kernel(),
              replica.members().view().membership(),
              services.hash,
              firstCalls(),
              CONVERSION_PATIENCE);
      var programs = opened.threads().programs();
      var _ =
          check
              .start(programs)
              .thenAcceptAsync(
                  difference -> difference.ifPresentOrElse(this::refuse, this::accept), programs);
    }
    return verified;
  }

  private void accept() {
    try {
      Files.delete(unverifiedFile);
    } catch (IOException e) {
      LOG.warn("the next start will compare the hashes again", "error", e.toString());
    }
    verified.complete(null);
  }

  private void refuse(String difference) {
    consensus.failure.complete(
        new StartException(
            "the converted data differs from that of the other members",
            difference
                + ". The members of etcd had different data, or were restored from different"
                + " snapshots. This member has served no client. If the others serve, replace it;"
                + " otherwise go back to etcd (docs/migration.md)"));
  }

  /** Returns the check that a running member repeats. */
  CorruptionCheck periodic() {
    return corruption(services.calls.hashes(this::timeoutMillis));
  }

  private CorruptionCheck corruption(PeerHashes others) {
    Kernel own = consensus.context.kernel().with(new OwnProposals(consensus.proposals));
    return new CorruptionCheck(
        own,
        replica.members(),
        replica.alarms(),
        services.hash,
        others,
        services.calls::compactionHash);
  }

  private FirstCalls firstCalls() {
    return new FirstCalls(
        consensus.identity, network.channels(), replica.members(), timeoutMillis());
  }

  private long timeoutMillis() {
    return HASH_MILLIS_MIN + replica.store().sizeBytes() / HASH_BYTES_PER_MILLI_MIN;
  }
}
