import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.kubernetes.client.proto.Meta;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Writes the schemas of the kinds that kube-apiserver stores as one FileDescriptorSet, in which
 * each file follows its imports. Fields get the names that they have in JSON.
 */
public final class ExtractSchemas {
  /** The classes of client-java-proto. CRDs are stored in the version v1beta1. */
  private static final String CLASSES =
      """
      V1 V1Admissionregistration V1Apiextensions V1Apps V1Autoscaling V1Batch V1Certificates
      V1Coordination V1Discovery V1Events V1Flowcontrol V1Networking V1Node V1Policy V1Rbac
      V1Resource V1Scheduling V1Storage V1beta1Apiextensions V2Autoscaling
      """;

  /** Go embeds these structs, so their fields belong to the parent in JSON. */
  private static final Set<String> EMBEDDED =
      Set.of(
          "deviceConfiguration",
          "ephemeralContainerCommon",
          "handler",
          "ingressRuleValue",
          "localObjectReference",
          "persistentVolumeSource",
          "rule",
          "ruleWithOperations",
          "volumeSource");

  private static final String META = ".k8s.io.apimachinery.pkg.apis.meta.v1.";

  private ExtractSchemas() {}

  public static void main(String[] arguments) throws Exception {
    Map<String, FileDescriptorProto> files = new LinkedHashMap<>();
    for (String name : CLASSES.strip().split("\\s+")) {
      Class<?> generated = Class.forName("io.kubernetes.client.proto." + name);
      add((FileDescriptor) generated.getMethod("getDescriptor").invoke(null), files);
    }
    var set = FileDescriptorSet.newBuilder().addAllFile(files.values()).addFile(apiRegistration());
    Path target = Path.of(arguments[0]);
    byte[] bytes = set.build().toByteArray();
    // A newer file would make Maven build the jar, and all that depends on it, again.
    if (!Files.exists(target) || !Arrays.equals(bytes, Files.readAllBytes(target))) {
      Files.createDirectories(target.getParent());
      Files.write(target, bytes);
    }
  }

  private static void add(FileDescriptor file, Map<String, FileDescriptorProto> files) {
    file.getDependencies().forEach(imported -> add(imported, files));
    var copy = file.toProto().toBuilder().clearOptions();
    for (var message : copy.getMessageTypeBuilderList()) {
      for (var field : message.getFieldBuilderList()) {
        // A few fields, such as Webhooks, begin with a capital only in protobuf.
        String name = field.getName();
        field.setName(Character.toLowerCase(name.charAt(0)) + name.substring(1)).clearJsonName();
        if (field.hasTypeName() && EMBEDDED.contains(name)) {
          field.setJsonName("inline");
        }
      }
    }
    files.putIfAbsent(file.getName(), copy.build());
  }

  /** client-java-proto lacks this group. */
  private static FileDescriptorProto apiRegistration() {
    return FileDescriptorProto.newBuilder()
        .setName("apiregistration.proto")
        .setPackage("k8s.io.kube_aggregator.pkg.apis.apiregistration.v1")
        .addDependency(Meta.getDescriptor().getName())
        .addMessageType(
            message(
                "APIService",
                field(1, "metadata", META + "ObjectMeta"),
                field(2, "spec", "APIServiceSpec"),
                field(3, "status", "APIServiceStatus")))
        .addMessageType(
            message(
                "APIServiceSpec",
                field(1, "service", "ServiceReference"),
                field(2, "group", FieldDescriptorProto.Type.TYPE_STRING),
                field(3, "version", FieldDescriptorProto.Type.TYPE_STRING),
                field(4, "insecureSkipTLSVerify", FieldDescriptorProto.Type.TYPE_BOOL),
                field(5, "caBundle", FieldDescriptorProto.Type.TYPE_BYTES),
                field(7, "groupPriorityMinimum", FieldDescriptorProto.Type.TYPE_INT32),
                field(8, "versionPriority", FieldDescriptorProto.Type.TYPE_INT32)))
        .addMessageType(
            message(
                "ServiceReference",
                field(1, "namespace", FieldDescriptorProto.Type.TYPE_STRING),
                field(2, "name", FieldDescriptorProto.Type.TYPE_STRING),
                field(3, "port", FieldDescriptorProto.Type.TYPE_INT32)))
        .addMessageType(
            message(
                "APIServiceStatus",
                field(1, "conditions", "APIServiceCondition")
                    .setLabel(FieldDescriptorProto.Label.LABEL_REPEATED)))
        .addMessageType(
            message(
                "APIServiceCondition",
                field(1, "type", FieldDescriptorProto.Type.TYPE_STRING),
                field(2, "status", FieldDescriptorProto.Type.TYPE_STRING),
                field(3, "lastTransitionTime", META + "Time"),
                field(4, "reason", FieldDescriptorProto.Type.TYPE_STRING),
                field(5, "message", FieldDescriptorProto.Type.TYPE_STRING)))
        .build();
  }

  private static DescriptorProto message(String name, FieldDescriptorProto.Builder... fields) {
    var message = DescriptorProto.newBuilder().setName(name);
    Arrays.stream(fields).forEach(message::addField);
    return message.build();
  }

  private static FieldDescriptorProto.Builder field(int number, String name, String message) {
    return field(number, name, FieldDescriptorProto.Type.TYPE_MESSAGE).setTypeName(message);
  }

  private static FieldDescriptorProto.Builder field(
      int number, String name, FieldDescriptorProto.Type type) {
    return FieldDescriptorProto.newBuilder()
        .setNumber(number)
        .setName(name)
        .setType(type)
        .setLabel(FieldDescriptorProto.Label.LABEL_OPTIONAL);
  }
}
