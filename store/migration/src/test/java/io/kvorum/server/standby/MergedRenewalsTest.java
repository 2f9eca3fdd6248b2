package io.kvorum.server.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.kvorum.server.apply.DirectLog;
import io.kvorum.server.base.Completion;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MergedRenewalsTest {
  @Test
  void repeatsShareOneRenewalThatBeginsAfterThem() {
    List<Completion<Long>> calls = new ArrayList<>();
    MergedRenewals merged = new MergedRenewals((_, completion) -> calls.add(completion));
    List<DirectLog.Answer<Long>> clients =
        Stream.generate(DirectLog.Answer<Long>::new).limit(10).toList();
    clients.forEach(client -> merged.renew(1, client));
    assertThat(calls).hasSize(1);

    calls.get(0).failed(Status.UNAVAILABLE.asRuntimeException());
    calls.get(1).done(60L);

    assertThatThrownBy(clients.getFirst()::get).hasMessage("UNAVAILABLE");
    assertThat(clients.subList(1, 10)).allMatch(client -> client.get() == 60);
    assertThat(calls).hasSize(2);
    merged.renew(1, Completion.ignored());
    merged.renew(2, Completion.ignored());
    assertThat(calls).hasSize(4);
  }
}
