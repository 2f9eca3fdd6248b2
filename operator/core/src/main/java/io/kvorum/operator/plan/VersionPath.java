package io.kvorum.operator.plan;

import static io.kvorum.operator.crd.KvorumClusterSpec.isBefore04;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Which version may follow which: any patch of the same minor, and the next minor; never back across a minor, never across a major.
 *
 * <p>0.4 is an exception in both directions. Releases 0.1.0 to 0.3.0 all report 0.1.0, so that number may stand for the release just before it.
 * 0.5 can go back to 0.4, because it has no new feature level.
 */
public final class VersionPath {
  private static final Pattern NUMBERS = Pattern.compile("^(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4}).*$");

  private VersionPath() {}

  /**
   * Why the wanted version cannot follow; empty when it can.
   *
   * @param agreed the lowest version that all members ran at the same time last, empty before the first
   */
  public static Optional<String> refusal(String agreed, String wanted) {
    Matcher to = NUMBERS.matcher(wanted);
    if (!to.matches()) {
      return Optional.of("\"" + wanted + "\" is not a version");
    }
    Matcher from = NUMBERS.matcher(agreed);
    if (!from.matches()) {
      return Optional.empty();
    }
    int major = Integer.parseInt(to.group(1)) - Integer.parseInt(from.group(1));
    int minor = Integer.parseInt(to.group(2)) - Integer.parseInt(from.group(2));
    if (major != 0) {
      return Optional.of("cannot change from version " + agreed + " to " + wanted + ", which is another major version");
    }
    if (isBefore04(agreed) && is04(wanted) || isRollbackFrom04(agreed, wanted) || agreed.startsWith("0.5.") && is04(wanted)) {
      return Optional.empty();
    }
    if (minor > 1) {
      return Optional.of("cannot change from version " + agreed + " to " + wanted + ", which skips a minor version; raise it by one minor version at a time");
    }
    return minor < 0 ? Optional.of("cannot change from version " + agreed + " to " + wanted + ", which is an earlier minor version") : Optional.empty();
  }

  /** Why a cluster that is or was a standby cannot take a version that other clusters can take; empty when it can. */
  static Optional<String> standbyRefusal(String agreed, String wanted) {
    return isRollbackFrom04(agreed, wanted)
        ? Optional.of("cannot change from version " + agreed + " to " + wanted + ", which does not support feature level 5 of a current or former standby;"
            + " set spec.version back to " + agreed)
        : Optional.empty();
  }

  private static boolean isRollbackFrom04(String agreed, String wanted) {
    return is04(agreed) && isBefore04(wanted);
  }

  private static boolean is04(String version) {
    return version.startsWith("0.4.");
  }
}
