package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which destinations need an explicit choice. */
class ChainSelectorTest {
  private static final String ONE = "00000000000000a1";
  private static final String TWO = "00000000000000b2";
  private static final String ONE_ID = "a1";
  private static final String TWO_ID = "b2";

  /** Returns a full backup that covers the given seconds and revisions. */
  private static PublishedBackup full(
      String id, String cluster, String history, String origin, long from, long to) {
    Optional<BackupManifest.History> known =
        history.isEmpty()
            ? Optional.empty()
            : Optional.of(new BackupManifest.History(history, origin));
    BackupManifest manifest =
        new BackupManifest(
            id,
            BackupManifest.Type.FULL,
            new BackupManifest.Source(cluster, "1", "m1", "0.1.0", 1, known),
            Backups.time(to),
            Backups.time(to),
            new BackupManifest.Span(to, to, 1, from, to, Backups.time(from), Backups.time(to), 0),
            new BackupManifest.ContentHash(1, to, 0),
            Optional.empty(),
            List.of(),
            List.of(),
            Optional.of(new BackupManifest.State(Backups.hex(1), 1, 0)),
            1,
            1);
    return new PublishedBackup(manifest, Backups.hex(2), id);
  }

  private static String latest(Optional<String> cluster, PublishedBackup... backups)
      throws BackupException {
    return ChainSelector.choose(List.of(backups), cluster, new Target.Latest()).last().id();
  }

  @Test
  void two_cluster_ids_need_a_choice_also_without_history_ids() throws Exception {
    PublishedBackup first = full("first", ONE_ID, "", "", 1, 10);
    PublishedBackup second = full("second", TWO_ID, "", "", 20, 30);
    assertThatThrownBy(() -> latest(Optional.empty(), first, second))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("--cluster", "cluster a1", "cluster b2");
    assertThat(latest(Optional.of("00A1"), first, second)).isEqualTo("first");
    assertThatThrownBy(() -> latest(Optional.of("c3"), first, second))
        .isInstanceOf(BackupException.class);
  }

  @Test
  void a_restore_in_place_with_a_new_cluster_id_needs_no_choice() throws Exception {
    PublishedBackup older = full("older", ONE_ID, "", "", 1, 10);
    PublishedBackup upgraded = full("upgraded", ONE_ID, "0000000000000011", ONE, 5, 15);
    PublishedBackup restored = full("restored", TWO_ID, "0000000000000022", ONE, 20, 30);
    List<PublishedBackup> all = List.of(older, upgraded, restored);
    assertThat(latest(Optional.empty(), older, upgraded, restored)).isEqualTo("restored");
    for (Target target : List.of(new Target.AtRevision(7), new Target.AtTime(Backups.time(7)))) {
      assertThat(ChainSelector.choose(all, Optional.empty(), target).last()).isEqualTo(upgraded);
    }
  }

  @Test
  void a_clone_that_runs_beside_its_source_needs_a_choice() {
    PublishedBackup source = full("source", ONE_ID, TWO, TWO, 1, 25);
    PublishedBackup clone = full("clone", TWO_ID, "0000000000000022", TWO, 20, 30);
    assertThatThrownBy(() -> latest(Optional.empty(), source, clone))
        .hasMessageContaining("several clusters");
  }

  @Test
  void the_history_is_stored_in_a_field_that_older_releases_know() throws Exception {
    BackupManifest manifest = full("a", ONE_ID, ONE, TWO, 1, 2).manifest();
    byte[] document = ManifestJson.encode(manifest, Optional.empty());
    assertThat(ManifestJson.decode(document).manifest()).isEqualTo(manifest);
    byte[] without =
        ManifestJson.encode(full("a", ONE_ID, "", "", 1, 2).manifest(), Optional.empty());
    assertThat(new String(document, StandardCharsets.UTF_8))
        .isEqualTo(
            new String(without, StandardCharsets.UTF_8)
                .replace("0.1.0", "0.1.0+history." + ONE + "." + TWO));
  }
}
