package io.kvorum.graal;

import io.kvorum.server.base.ProcessLimits;
import io.kvorum.server.process.LargeMember;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringTokenizer;

/**
 * The JVM options that also apply to the native executable. All others are ignored, so that the
 * same environment and {@code spec.jvmOptions} work for both builds.
 *
 * @param agent whether the process is an agent, which needs less memory
 * @param properties system properties
 * @param runtime GraalVM runtime options, under GraalVM's names
 */
record Options(boolean agent, Map<String, String> properties, Map<String, Object> runtime) {
  static final String YOUNG = "MaxNewSize";
  static final long MEMBER_YOUNG_BYTES = 32L << 20;

  /** Later variables override earlier ones, as on a JVM. */
  private static final List<String> VARIABLES =
      List.of("JAVA_TOOL_OPTIONS", "KVORUM_JVM_OPTIONS", "_JAVA_OPTIONS");

  private static final String PERCENTAGE = "-XX:MaxRAMPercentage=";
  private static final long AGENT_YOUNG_BYTES = 4L << 20;

  /**
   * Reads the options from the environment.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  static Options of(boolean agent, Map<String, String> environment) {
    Options options = new Options(agent, new HashMap<>(), new HashMap<>());
    for (String variable : VARIABLES) {
      StringTokenizer words = new StringTokenizer(environment.getOrDefault(variable, ""));
      while (words.hasMoreTokens()) {
        String option = words.nextToken();
        try {
          options.take(option);
        } catch (NumberFormatException | ArithmeticException e) {
          throw new IllegalArgumentException(
              "%s in %s has no valid value; write it like -Xmx4g or %s40"
                  .formatted(option, variable, PERCENTAGE),
              e);
        }
      }
    }
    return options;
  }

  /**
   * Returns the size of the young generation. Keys and leases may take half of the heap. If the
   * live data does not fit beside the young generation, every collection is a full one. More cores
   * allocate faster, but only one collects, so a large member gets less than on the JVM.
   */
  long youngBytes(ProcessLimits limits) throws IOException {
    long usual = agent ? AGENT_YOUNG_BYTES : MEMBER_YOUNG_BYTES;
    if (!agent && LargeMember.isLarge(limits, runtime.containsKey("MaxHeapSize"))) {
      usual = Math.min(limits.heapBytes() / 32, usual * Math.min(limits.cores(), 8));
    }
    return (long) runtime.getOrDefault(YOUNG, Math.min(usual, limits.heapBytes() / 6));
  }

  private void take(String option) {
    if (option.startsWith("-D") && option.length() > 2) {
      String[] pair = option.substring(2).split("=", 2);
      properties.put(pair[0], pair.length == 2 ? pair[1] : "");
    } else if (option.startsWith("-Xmx")) {
      runtime.put("MaxHeapSize", bytes(option));
    } else if (option.startsWith("-Xmn")) {
      runtime.put(YOUNG, bytes(option));
    } else if (option.startsWith(PERCENTAGE)) {
      runtime.put("MaximumHeapSizePercent", percent(option.substring(PERCENTAGE.length())));
    } else if (option.equals("-verbose:gc")) {
      runtime.put("PrintGC", true);
    }
  }

  private static int percent(String text) {
    int percent = (int) Math.ceil(Double.parseDouble(text));
    if (percent < 1 || percent > 100) {
      throw new NumberFormatException(text);
    }
    return percent;
  }

  private static long bytes(String option) {
    int unit = "kmgt".indexOf(Character.toLowerCase(option.charAt(option.length() - 1))) + 1;
    long number = Long.parseLong(option.substring(4, option.length() - (unit > 0 ? 1 : 0)));
    if (number <= 0) {
      throw new NumberFormatException(option);
    }
    return Math.multiplyExact(number, 1L << (10 * unit));
  }
}
