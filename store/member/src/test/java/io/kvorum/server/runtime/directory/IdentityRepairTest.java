package io.kvorum.server.runtime.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdentityRepairTest {
  @TempDir Path root;

  private long startAndStop() throws Exception {
    try (LoneMember member = new LoneMember(root)) {
      return MaintenanceGrpc.newBlockingStub(member.channel)
          .status(StatusRequest.getDefaultInstance())
          .getHeader()
          .getMemberId();
    }
  }

  private Path file(String name) {
    return root.resolve("member").resolve(name);
  }

  @Test
  void aMarkerWithoutAnIntactCopyIsDamageAndANewerOneIsNot() throws Exception {
    startAndStop();
    Files.delete(file("kvorum.copy"));
    Files.write(file("kvorum"), new byte[64]);
    assertThat(DataState.of(catchThrowable(this::startAndStop))).isEqualTo(DataState.DAMAGED);
    Files.writeString(file("kvorum"), "format=3\n");
    assertThat(DataState.of(catchThrowable(this::startAndStop))).isEqualTo(DataState.REFUSED);
  }

  @Test
  void aMemberKeepsItsIdWhenItsSmallFilesAreLostOrDamaged() throws Exception {
    long id = startAndStop();
    byte[] genesis = Files.readAllBytes(file("genesis"));
    Files.delete(file("genesis"));
    Files.delete(file("kvorum"));
    Files.delete(file("lock"));
    Files.write(file("chains"), new byte[] {'a', ' ', -1, 0, '\n'});
    assertThat(startAndStop()).isEqualTo(id);
    assertThat(file("genesis")).hasBinaryContent(genesis);
    assertThat(file("kvorum")).hasSameBinaryContentAs(file("kvorum.copy"));
  }

  @Test
  void aFlippedBitOrATruncationAtAnyPlaceIsRepaired() throws Exception {
    startAndStop();
    try (DataDirectory directory = DataDirectory.open(root, null)) {
      for (String name : List.of("kvorum", "genesis", "kvorum.copy", "genesis.copy")) {
        byte[] intact = Files.readAllBytes(file(name));
        List<byte[]> damaged = new ArrayList<>();
        for (int at = 0; at < intact.length; at++) {
          damaged.add(Arrays.copyOf(intact, at));
          for (int bit = at == 0 ? 0 : at % 8; bit < (at == 0 ? 8 : at % 8 + 1); bit++) {
            damaged.add(intact.clone());
            damaged.getLast()[at] ^= (byte) (1 << bit);
          }
        }
        for (byte[] content : damaged) {
          Files.write(file(name), content);
          directory.repairIdentity(RepairLog.inMemory());
          assertThat(file(name)).hasBinaryContent(intact);
        }
      }
    }
  }

  @Test
  void aMarkerThatAnOlderVersionHasRewrittenCountsAndGetsAChecksum() throws Exception {
    DataDirectory.open(root, null).close();
    String older = "created-by=kvorum 0.4.0\nformat=2\n";
    Files.writeString(file("kvorum"), older);
    try (DataDirectory directory = DataDirectory.open(root, null)) {
      directory.repairIdentity(RepairLog.inMemory());
    }
    assertThat(file("kvorum")).content().startsWith("# crc32c ").endsWith(older);
    assertThat(file("kvorum.copy")).hasSameBinaryContentAs(file("kvorum"));
  }
}
