package io.kvorum.operator.cluster.rule.membership;

import io.kvorum.operator.cluster.observe.Inventory.Volume;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.ExistingData;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StoreState.ListedMember;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Creates the KvorumMembers that a restore or a deletion has lost: first for the PVCs that are
 * adopted, and then for the operator's own entries in the store's member list.
 *
 * <p>The PVC of such an entry may still be on its way. After {@code healing.recreateAfter} its
 * KvorumMember is created without one, and healing replaces the member.
 */
public final class MissingMembers implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    List<Volume> volumes = situation.observation().inventory().volumes();
    if (ExistingData.find(situation) instanceof ExistingData.Adoptable data) {
      volumes.forEach(volume -> draft.reserveOrdinal(Names.ordinalOf(volume.member())));
      if (!data.withoutMember().isEmpty()) {
        Volume volume = data.withoutMember().getFirst();
        return adopt(situation, volume.member(), Optional.of(volume), draft);
      }
    }
    if (situation.recovering()) {
      return false;
    }
    // Without a quorum the member list is unknown, and the missing member may restore the quorum.
    Optional<Volume> needed =
        situation.listed() ? Optional.empty() : ExistingData.withoutMember(situation);
    if (needed.isPresent()) {
      return adopt(situation, needed.get().member(), needed, draft);
    }
    for (ListedMember entry : situation.strangers()) {
      Optional<String> name = nameOf(situation, entry);
      if (name.isEmpty() || situation.member(name.get()).isPresent()) {
        continue;
      }
      draft.reserveOrdinal(Names.ordinalOf(name.get()));
      Optional<Volume> volume =
          ExistingData.volumeOf(
              situation,
              name.get(),
              situation.observation().store().membership().orElseThrow().clusterId());
      if (volume.isPresent() || !ExistingData.mayStillArrive(situation)) {
        return adopt(situation, name.get(), volume, draft);
      }
      awaitVolume(situation, name.get(), draft);
    }
    return false;
  }

  public static void awaitVolume(Situation situation, String member, Draft draft) {
    draft.progress(
        Reason.ADOPTING,
        "the PVC of "
            + member
            + " is missing; the member is replaced unless it is restored within "
            + situation.spec().healing().recreateAfter());
  }

  /** Returns the member's name if its peer URL is the one that the operator gives to that name. */
  static Optional<String> nameOf(Situation situation, ListedMember entry) {
    if (entry.peerUrls().size() != 1 || situation.members().isEmpty()) {
      return Optional.empty();
    }
    MemberView sibling = situation.members().getFirst();
    String url = sibling.spec().peerURL();
    int at = url.indexOf("/" + sibling.name()) + 1;
    if (at == 0) {
      return Optional.empty();
    }
    String name = "(" + Pattern.quote(situation.cluster().getMetadata().getName()) + "-[0-9]{1,9})";
    Matcher matcher =
        Pattern.compile(
                Pattern.quote(url.substring(0, at))
                    + name
                    + Pattern.quote(url.substring(at + sibling.name().length())))
            .matcher(entry.peerUrls().getFirst());
    return matcher.matches() ? Optional.of(matcher.group(1)) : Optional.empty();
  }

  private static boolean adopt(
      Situation situation, String member, Optional<Volume> volume, Draft draft) {
    String what =
        volume
            .map(found -> member + " continues with the data in PVC " + found.name())
            .orElse(member + " is in the member list but has no PVC");
    draft.progress(Reason.ADOPTING, what);
    draft.event(EventReason.MEMBER_ADOPTED, "", what);
    draft.act(new Action.AdoptMember(member, situation.clusterToken(), volume.map(Volume::name)));
    return true;
  }
}
