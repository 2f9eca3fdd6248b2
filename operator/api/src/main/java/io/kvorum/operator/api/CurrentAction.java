package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** The one procedure that is under way. It is written before each of its steps, so that whoever reads it after a crash can finish. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record CurrentAction(
    @JsonPropertyDescription("Which procedure.")
        Type type,
    @JsonPropertyDescription("Member that it is about; empty for the whole cluster.")
        @Size(max = Api.NAME) String member,
    @JsonPropertyDescription("The step that comes next or is being confirmed.")
        @Size(max = 64) String step,
    @JsonPropertyDescription("When the procedure began.")
        @Size(max = 64) String startedAt,
    @JsonPropertyDescription("After this it is given up.")
        @Size(max = 64) String deadline,
    @JsonPropertyDescription("How often the present step was carried out.")
        Integer attempt,
    @JsonPropertyDescription("When the present step began.")
        @Size(max = 64) String stepSince,
    @JsonPropertyDescription("Member that shall lead, while leadership is moved.")
        @Size(max = Api.NAME) String target,
    @JsonPropertyDescription(
        "Term in which that was asked; only a higher one confirms it. Of a restore in place: the newest revision that anybody may have seen before.")
        Long term,
    @JsonPropertyDescription("Members that were asked to take over leadership, whether they did or not.")
        @Size(max = 16) List<@Size(max = Api.NAME) String> tried,
    @JsonPropertyDescription("Id of the member that is added or removed, hexadecimal.")
        @Size(max = 16) String memberID,
    @JsonPropertyDescription("Pod that is to go.")
        @Size(max = 64) String podUID,
    @JsonPropertyDescription("Members that this procedure has finished with.")
        @Size(max = 32) List<@Size(max = Api.NAME) String> done,
    @JsonPropertyDescription("What came of the last action: empty while nothing is known, running, done, or what went wrong.")
        @Size(max = 1024) String outcome,
    @JsonPropertyDescription("Name of the KvorumOperation that asked for it; empty for none.")
        @Size(max = Api.NAME) String operation,
    @JsonPropertyDescription("Why it began.")
        @Size(max = 256) String reason,
    @JsonPropertyDescription("Why it began, in one word for programs.")
        Cause cause,
    @JsonPropertyDescription("Whether the volume of the member that is removed is kept, whatever the specification says.")
        Boolean keepVolume,
    @JsonPropertyDescription("Member that alone may lead next; empty for any.")
        @Size(max = Api.NAME) String successor,
    @JsonPropertyDescription(
        "Of a compaction: revisions before this one go. Of a restore in place: the newest revision that anybody may have seen before.")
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
