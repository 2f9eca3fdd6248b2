package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.server.base.Completion;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class ReportedIndexTest {
  @Test
  @Timeout(60)
  void statusAndDescribeIncludeAWriteAsSoonAsItIsAcknowledged(@TempDir Path temp) throws Exception {
    try (LoneMember member = new LoneMember(temp.resolve("m0"))) {
      Consensus consensus = member.server.member.consensus;
      var acknowledged = new CompletableFuture<Long>();
      var checked = new CompletableFuture<Void>();
      var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
      // This holds the applying thread where it sends the response.
      Completion<Object> pause =
          Completion.of(
              _ -> {
                acknowledged.complete(consensus.replica.machine().appliedIndex());
                checked.join();
              },
              acknowledged::completeExceptionally);
      try {
        consensus.proposals.propose(LogRequest.newBuilder().setPut(put), pause);
        long index = acknowledged.get();

        var status =
            MaintenanceGrpc.newBlockingStub(member.channel)
                .status(StatusRequest.getDefaultInstance());
        var facts =
            AdminGrpc.newBlockingStub(member.channel)
                .describe(DescribeRequest.getDefaultInstance());

        assertThat(List.of(status.getRaftAppliedIndex(), facts.getAppliedIndex()))
            .containsOnly(index);
        assertThat(status.getRaftIndex()).isGreaterThanOrEqualTo(index);
        assertThat(facts.getCommittedIndex()).isGreaterThanOrEqualTo(index);
      } finally {
        checked.complete(null);
      }
    }
  }
}
