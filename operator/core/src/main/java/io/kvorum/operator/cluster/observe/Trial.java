package io.kvorum.operator.cluster.observe;

/**
 * A change of the spec with which no member has served yet.
 *
 * @param member the one member that may run it; empty while none does
 * @param servedTemplate the template hash of the pods that all other members get
 * @param servedVersion the version of those pods
 * @param forceToken the value of the annotation that forces this change
 * @param forced whether the user has set that annotation, so that every member may run the change
 * @param failure why the trial has failed and what to do, or empty
 */
public record Trial(
    String member,
    String servedTemplate,
    String servedVersion,
    String forceToken,
    boolean forced,
    String failure) {

  /** Whether this member may run the change. */
  public boolean covers(String name) {
    return forced || member.equals(name);
  }
}
