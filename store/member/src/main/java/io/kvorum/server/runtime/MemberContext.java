package io.kvorum.server.runtime;

import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.auth.OwnProposals;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.kernel.Kernel;

/** The parts of a member that all its services are built on. */
record MemberContext(
    CurrentConfig current,
    Kernel kernel,
    RaftNode node,
    Replica replica,
    Threads threads,
    Telemetry telemetry) {

  /**
   * Returns the kernel for the writes that the member makes itself, which the audit log records.
   */
  Kernel audited() {
    return kernel.with(new OwnProposals(telemetry.ofMember(kernel.proposals())));
  }
}
