package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** The one procedure that is under way. It is written before each of its steps, so that whoever reads it after a crash can finish. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record CurrentAction(
    @JsonPropertyDescription("The type of the procedure.")
        Type type,
    @JsonPropertyDescription("The member that the procedure affects. Empty if it affects the whole cluster.")
        @Size(max = Api.NAME) String member,
    @JsonPropertyDescription("The step that comes next or is being confirmed.")
        @Size(max = 64) String step,
    @JsonPropertyDescription("When the procedure started.")
        @Size(max = 64) String startedAt,
    @JsonPropertyDescription("When the procedure is abandoned if it has not finished. Progress of its member postpones this.")
        @Size(max = 64) String deadline,
    @JsonPropertyDescription("How many times the current step has been attempted.")
        Integer attempt,
    @JsonPropertyDescription("When the current step started.")
        @Size(max = 64) String stepSince,
    @JsonPropertyDescription("During a leadership transfer, the member that should become the leader.")
        @Size(max = Api.NAME) String target,
    @JsonPropertyDescription(
        "The Raft term in which the transfer was requested. Only a higher term confirms it. For an in-place restore, the highest revision "
            + "that a client may have seen before.")
        Long term,
    @JsonPropertyDescription("The members that were asked to take over the leadership, with or without success.")
        @Size(max = 16) List<@Size(max = Api.NAME) String> tried,
    @JsonPropertyDescription("ID of the member that is added or removed, in hexadecimal.")
        @Size(max = 16) String memberID,
    @JsonPropertyDescription("UID of the pod that is to be deleted.")
        @Size(max = 64) String podUID,
    @JsonPropertyDescription("The members that this procedure has finished.")
        @Size(max = 32) List<@Size(max = Api.NAME) String> done,
    @JsonPropertyDescription("The result of the last action: empty while it is unknown, running, done, or an error message.")
        @Size(max = 1024) String outcome,
    @JsonPropertyDescription("Name of the KvorumOperation that requested the procedure, if any.")
        @Size(max = Api.NAME) String operation,
    @JsonPropertyDescription("A human-readable reason why the procedure started.")
        @Size(max = 256) String reason,
    @JsonPropertyDescription("A machine-readable reason why the procedure started.")
        Cause cause,
    @JsonPropertyDescription("Whether the PVC of the removed member is kept, regardless of the spec.")
        Boolean keepVolume,
    @JsonPropertyDescription("The only member that may become the next leader. Empty allows any member.")
        @Size(max = Api.NAME) String successor,
    @JsonPropertyDescription(
        "For a compaction, the revision before which history is removed. For an in-place restore, the highest revision that a client may have seen before.")
        Long revision) {
  /** The {@link #outcome} of an action that went well. */
  public static final String DONE = "done";

  /** The {@link #outcome} of an action that takes longer than a pass. */
  public static final String RUNNING = "running";

  public CurrentAction {
    member = Api.orEmpty(member);
    step = Api.orEmpty(step);
    startedAt = Api.orEmpty(startedAt);
    deadline = Api.orEmpty(deadline);
    attempt = attempt == null ? 0 : attempt;
    stepSince = Api.orEmpty(stepSince);
    target = Api.orEmpty(target);
    term = term == null ? 0 : term;
    tried = tried == null ? List.of() : List.copyOf(tried);
    memberID = Api.orEmpty(memberID);
    podUID = Api.orEmpty(podUID);
    operation = Api.orEmpty(operation);
    done = done == null ? List.of() : List.copyOf(done);
    outcome = Api.orEmpty(outcome);
    reason = Api.orEmpty(reason);
    if (cause == null && type != null) {
      LegacyStatus former = LegacyStatus.of(type, operation, reason, term);
      cause = former.cause();
      keepVolume = former.keepVolume();
      successor = former.successor();
      revision = former.revision();
    }
    keepVolume = keepVolume != null && keepVolume;
    successor = Api.orEmpty(successor);
    revision = revision == null ? 0 : revision;
  }

  /** Why a procedure began. */
  public enum Cause {
    /** A KvorumOperation asks for it. */
    @JsonProperty("Operation")
    OPERATION,
    /** The specification asks for it. */
    @JsonProperty("Specification")
    SPECIFICATION,
    /** There are more voters than wanted. */
    @JsonProperty("ScaleDown")
    SCALE_DOWN,
    /** A learner did not become a voter. */
    @JsonProperty("Abandoned")
    ABANDONED,
    /** The member has other data than the rest. */
    @JsonProperty("Corrupt")
    CORRUPT,
    /** The member was unhealthy for too long. */
    @JsonProperty("Unhealthy")
    UNHEALTHY,
    /** The member's volume is gone. */
    @JsonProperty("VolumeLost")
    VOLUME_LOST,
    /** The user deleted the member object. */
    @JsonProperty("DeletedByUser")
    DELETED_BY_USER,
    /** The member was in the member list and is no more. */
    @JsonProperty("RemovedFromMemberList")
    REMOVED_FROM_MEMBER_LIST,
    /** The pod was made from another template than the one that is wanted. */
    @JsonProperty("TemplateChanged")
    TEMPLATE_CHANGED,
    /** The member's file system grows only at a start. */
    @JsonProperty("FileSystemResizePending")
    FILE_SYSTEM_RESIZE_PENDING;

    /** The member is one of several that a rolling update restarts. */
    public boolean rolling() {
      return this == TEMPLATE_CHANGED || this == FILE_SYSTEM_RESIZE_PENDING;
    }
  }

  /** The procedures. */
  public enum Type {
    @JsonProperty("Bootstrap")
    BOOTSTRAP,
    @JsonProperty("AddMember")
    ADD_MEMBER,
    @JsonProperty("RemoveMember")
    REMOVE_MEMBER,
    @JsonProperty("RestartMember")
    RESTART_MEMBER,
    @JsonProperty("TransferLeader")
    TRANSFER_LEADER,
    @JsonProperty("Defragment")
    DEFRAGMENT,
    @JsonProperty("RelieveQuota")
    RELIEVE_QUOTA,
    @JsonProperty("RecoverQuorum")
    RECOVER_QUORUM,
    @JsonProperty("RestoreInPlace")
    RESTORE_IN_PLACE,
    @JsonProperty("EnableAuth")
    ENABLE_AUTH,
    @JsonProperty("DisableAuth")
    DISABLE_AUTH,
    @JsonProperty("RotateCertificates")
    ROTATE_CERTIFICATES,
    @JsonProperty("Compact")
    COMPACT
  }
}
