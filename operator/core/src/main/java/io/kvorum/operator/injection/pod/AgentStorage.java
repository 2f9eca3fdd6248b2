package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Sizes the files in the agent's {@code emptyDir}. They count toward the pod's limit of ephemeral
 * storage, and the kubelet evicts the whole pod above that limit.
 *
 * @param copies whether the agent keeps a local copy
 * @param savesCopy whether it saves that copy for a restart
 * @param savesDns whether it saves its DNS records for a restart
 */
record AgentStorage(boolean copies, boolean savesCopy, boolean savesDns) {
  private static final long MIB = 1 << 20;

  /**
   * A copy may have this part of the container's memory. Half of the memory is heap, which holds
   * the whole copy while it is loaded, with Java's overhead for each small pair.
   */
  private static final int MEMORY_PER_COPY = 8;

  /** The agent's default of {@code --mirror-max-bytes}. */
  private static final long DEFAULT_COPY_BYTES = 256 * MIB;

  /** Removing history takes the copy's size again, but at least this much. */
  private static final long COMPACTION_BYTES_MIN = 64 * MIB;

  /** A saved file grows to 1.5 times its keys, and holds them once more while it is replaced. */
  private static final double SAVED_FACTOR = 2.5;

  /** This fits the agent's limit of 100,000 instances, with 200 bytes each. */
  private static final long SAVED_DNS_BYTES = 56 * MIB;

  private static final long LOG_BYTES = 32 * MIB;

  /** Returns the storage that an agent with these resources can fill, in whole MiB. */
  long bytes(ResourceRequirements resources) {
    return Math.ceilDiv(bytesWith(copyBytes(resources).orElse(DEFAULT_COPY_BYTES)), MIB) * MIB;
  }

  /** Returns the arguments that name the directory and keep the copy within the limits. */
  List<String> arguments(
      String directory, ResourceRequirements resources, Consumer<String> warnings) {
    String dataDir = "--data-dir=" + directory;
    if (!copies) {
      return savesDns ? List.of(dataDir) : List.of();
    }
    OptionalLong maxBytes = copyBytes(resources);
    Optional<Quantity> limit = limit(resources, AgentResources.STORAGE);
    long wanted = maxBytes.orElse(DEFAULT_COPY_BYTES);
    if (limit.isPresent() && bytesWith(wanted) > amount(limit.get())) {
      maxBytes = OptionalLong.of(Math.min(wanted, copyBytesWithin(amount(limit.get()))));
      warnings.accept(
          ("the local copy is limited to %dMi instead of %dMi, because the agent has only %s of"
                  + " ephemeral-storage; allow it %dMi")
              .formatted(
                  maxBytes.getAsLong() / MIB, wanted / MIB, limit.get(), bytes(resources) / MIB));
    }
    return maxBytes.isPresent()
        ? List.of(dataDir, "--mirror-max-bytes=" + maxBytes.getAsLong())
        : List.of(dataDir);
  }

  private long bytesWith(long copyBytes) {
    long copy =
        (long) Math.ceil(copyBytes * copyFactor()) + Math.max(copyBytes, COMPACTION_BYTES_MIN);
    return otherBytes() + (copies ? copy : 0);
  }

  /** Inverts {@link #bytesWith}. The agent needs a positive size. */
  private long copyBytesWithin(long limitBytes) {
    long free = limitBytes - otherBytes();
    double bytes =
        Math.min(free / (copyFactor() + 1), (free - COMPACTION_BYTES_MIN) / copyFactor());
    return Math.max(MIB, (long) bytes);
  }

  private double copyFactor() {
    return savesCopy ? 1 + SAVED_FACTOR : 1;
  }

  private long otherBytes() {
    return LOG_BYTES + (savesDns ? SAVED_DNS_BYTES : 0);
  }

  private static OptionalLong copyBytes(ResourceRequirements resources) {
    return limit(resources, "memory").stream()
        .mapToLong(memory -> amount(memory) / MEMORY_PER_COPY)
        .findFirst();
  }

  private static Optional<Quantity> limit(ResourceRequirements resources, String name) {
    return AgentResources.amount(resources, ResourceRequirements::getLimits, name);
  }

  private static long amount(Quantity quantity) {
    return quantity.getNumericalAmount().longValue();
  }
}
