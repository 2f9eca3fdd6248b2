package io.kvorum.kubernetes;

import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** The protobuf schemas of the built-in kinds, which the build writes with ExtractSchemas. */
public final class Schemas {
  private static final Pattern GROUP_SUFFIX = Pattern.compile("(\\.\\w+)?\\.k8s\\.io/|/");

  /** The keys are the ends of the full names, such as rbac.v1.Role. */
  private static final Map<String, Descriptor> KINDS = load();

  /** The message that holds an object's type and its encoding. */
  static final Descriptor ENVELOPE = KINDS.get("k8s.io.apimachinery.pkg.runtime.Unknown");

  private Schemas() {}

  /** Any other kind has its metadata in field 1 too. */
  static Descriptor of(String apiVersion, String kind) {
    String api = apiVersion.equals("v1") ? "core/v1" : apiVersion;
    String name = GROUP_SUFFIX.matcher(api).replaceFirst(".") + "." + kind;
    return KINDS.getOrDefault(name, KINDS.get("meta.v1.PartialObjectMetadata"));
  }

  private static Map<String, Descriptor> load() {
    Map<String, FileDescriptor> files = new HashMap<>();
    Map<String, Descriptor> kinds = new HashMap<>();
    try (var resource = Schemas.class.getResourceAsStream("schemas.binpb")) {
      for (var proto : FileDescriptorSet.parseFrom(resource).getFileList()) {
        var imports = proto.getDependencyList().stream().map(files::get);
        var file = FileDescriptor.buildFrom(proto, imports.toArray(FileDescriptor[]::new));
        files.put(file.getName(), file);
        String api = file.getPackage().replaceFirst(".*\\.apis?\\.", "");
        file.getMessageTypes().forEach(kind -> kinds.put(api + "." + kind.getName(), kind));
      }
    } catch (IOException | DescriptorValidationException e) {
      throw new IllegalStateException("this build has damaged schemas of Kubernetes", e);
    }
    return Map.copyOf(kinds);
  }
}
