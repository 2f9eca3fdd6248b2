package io.kvorum.graal;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.SortedSet;

/** The program that {@code store/native/metadata} runs, in that directory. */
final class MetadataTool {
  static final Path FILE =
      Path.of("src/main/resources/META-INF/native-image/io.kvorum/kvorum-native")
          .resolve("reachability-metadata.json");

  private MetadataTool() {}

  public static void main(String[] args) throws Exception {
    SortedSet<String> allowed = Metadata.parse(Files.readString(FILE));
    boolean add = args[0].equals("add");
    if (add) {
      allowed.addAll(RequiredMetadata.declared().keySet());
    }
    if (args.length > 1) {
      SortedMap<String, String> recorded = RequiredMetadata.recorded(Path.of(args[1]));
      SortedMap<String, String> unmet = RequiredMetadata.unmet(recorded, allowed);
      unmet.forEach((need, caller) -> System.out.println(need + ", for " + caller));
      System.out.println(recorded.size() + " accesses, " + unmet.size() + " not in the metadata");
      if (!add && (recorded.isEmpty() || !unmet.isEmpty())) {
        System.exit(1);
      }
      allowed.addAll(unmet.keySet());
    }
    if (add) {
      Files.writeString(FILE, Metadata.format(allowed));
    }
  }
}
