package io.kvorum.operator.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.kubernetes.client.proto.Meta;
import io.kubernetes.client.proto.V1;
import io.kubernetes.client.proto.V1Admissionregistration;
import io.kubernetes.client.proto.V1Apiextensions;
import io.kubernetes.client.proto.V1Apps;
import io.kubernetes.client.proto.V1Autoscaling;
import io.kubernetes.client.proto.V1Batch;
import io.kubernetes.client.proto.V1Certificates;
import io.kubernetes.client.proto.V1Coordination;
import io.kubernetes.client.proto.V1Discovery;
import io.kubernetes.client.proto.V1Events;
import io.kubernetes.client.proto.V1Flowcontrol;
import io.kubernetes.client.proto.V1Networking;
import io.kubernetes.client.proto.V1Node;
import io.kubernetes.client.proto.V1Policy;
import io.kubernetes.client.proto.V1Rbac;
import io.kubernetes.client.proto.V1Resource;
import io.kubernetes.client.proto.V1Scheduling;
import io.kubernetes.client.proto.V1Storage;
import io.kubernetes.client.proto.V2Autoscaling;
import io.kvorum.client.KubernetesValues;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Shows an object in Kubernetes' protobuf format as YAML, much as kubectl would. Fields that the
 * schema does not know appear under their numbers. Pure.
 */
final class KubernetesYaml {
  /** The default request limit of the store. Decoding takes many times the size of the value. */
  private static final int VALUE_BYTES_MAX = 1_536 << 10;

  /** How deep fields without a schema are searched for nested messages. */
  private static final int UNKNOWN_DEPTH_MAX = 8;

  /** Go embeds these structs, so their fields belong to the parent in JSON and YAML. */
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

  private static final ObjectMapper YAML =
      YAMLMapper.builder()
          .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
          .disable(YAMLGenerator.Feature.SPLIT_LINES)
          .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
          .enable(YAMLGenerator.Feature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS)
          .build();

  private KubernetesYaml() {}

  /** Returns empty if the value has another format, is damaged or is too large. */
  static Optional<String> of(ByteString value) {
    return value.size() > VALUE_BYTES_MAX
        ? Optional.empty()
        : KubernetesValues.envelope(value).flatMap(KubernetesYaml::yaml);
  }

  private static Optional<String> yaml(KubernetesValues.Envelope envelope) {
    Map<String, Object> object = new LinkedHashMap<>();
    object.put("apiVersion", envelope.apiVersion());
    object.put("kind", envelope.kind());
    try {
      object.putAll(fields(DynamicMessage.parseFrom(schema(envelope), envelope.raw())));
      return Optional.of(YAML.writeValueAsString(object));
    } catch (InvalidProtocolBufferException
        | JsonProcessingException
        | DateTimeException
        | ArithmeticException damaged) {
      return Optional.empty();
    }
  }

  /** Every stored kind has its metadata in field 1, so that much can be named for any kind. */
  private static Descriptor schema(KubernetesValues.Envelope envelope) {
    FileDescriptor group =
        switch (envelope.apiVersion()) {
          case "v1" -> V1.getDescriptor();
          case "admissionregistration.k8s.io/v1" -> V1Admissionregistration.getDescriptor();
          case "apiextensions.k8s.io/v1" -> V1Apiextensions.getDescriptor();
          case "apps/v1" -> V1Apps.getDescriptor();
          case "autoscaling/v1" -> V1Autoscaling.getDescriptor();
          case "autoscaling/v2" -> V2Autoscaling.getDescriptor();
          case "batch/v1" -> V1Batch.getDescriptor();
          case "certificates.k8s.io/v1" -> V1Certificates.getDescriptor();
          case "coordination.k8s.io/v1" -> V1Coordination.getDescriptor();
          case "discovery.k8s.io/v1" -> V1Discovery.getDescriptor();
          case "events.k8s.io/v1" -> V1Events.getDescriptor();
          case "flowcontrol.apiserver.k8s.io/v1" -> V1Flowcontrol.getDescriptor();
          case "networking.k8s.io/v1" -> V1Networking.getDescriptor();
          case "node.k8s.io/v1" -> V1Node.getDescriptor();
          case "policy/v1" -> V1Policy.getDescriptor();
          case "rbac.authorization.k8s.io/v1" -> V1Rbac.getDescriptor();
          case "resource.k8s.io/v1" -> V1Resource.getDescriptor();
          case "scheduling.k8s.io/v1" -> V1Scheduling.getDescriptor();
          case "storage.k8s.io/v1" -> V1Storage.getDescriptor();
          default -> null;
        };
    Descriptor kind = group == null ? null : group.findMessageTypeByName(envelope.kind());
    return kind == null ? Meta.PartialObjectMetadata.getDescriptor() : kind;
  }

  /** The library's generated parsers come from a protoc with a known denial of service. */
  private static Object get(Message message, String field) {
    return message.getField(message.getDescriptorForType().findFieldByName(field));
  }

  private static Map<String, Object> fields(Message message) {
    Map<String, Object> fields = new LinkedHashMap<>();
    message
        .getAllFields()
        .forEach(
            (field, value) -> {
              if (value instanceof Message embedded && EMBEDDED.contains(field.getName())) {
                fields.putAll(fields(embedded));
                return;
              }
              Object shown = field.isRepeated() ? repeated(field, (List<?>) value) : single(value);
              // Kubernetes also encodes the strings and times that are not set.
              if (!shown.equals("")) {
                fields.put(field.getName(), shown);
              }
            });
    fields.putAll(unknown(message.getUnknownFields(), 0));
    return fields;
  }

  private static Object repeated(FieldDescriptor field, List<?> values) {
    if (!field.isMapField()) {
      return values.stream().map(KubernetesYaml::single).toList();
    }
    Map<String, Object> map = new TreeMap<>();
    for (Object entry : values) {
      map.put(get((Message) entry, "key").toString(), single(get((Message) entry, "value")));
    }
    return map;
  }

  private static Object single(Object value) {
    return switch (value) {
      case Message message -> message(message);
      case ByteString bytes -> base64(bytes);
      default -> value;
    };
  }

  /** Some types have a JSON form of their own. */
  private static Object message(Message message) {
    if (!message.getDescriptorForType().getFullName().startsWith("k8s.io.apimachinery.")) {
      return fields(message);
    }
    return switch (message.getDescriptorForType().getName()) {
      case "Time", "MicroTime" ->
          message.getAllFields().isEmpty()
              ? ""
              : Instant.ofEpochSecond(
                      (Long) get(message, "seconds"), (Integer) get(message, "nanos"))
                  .toString();
      case "Duration" -> Duration.ofNanos((Long) get(message, "duration")).toString();
      case "Quantity" -> get(message, "string");
      case "IntOrString" -> get(message, (Long) get(message, "type") == 0 ? "intVal" : "strVal");
      case "RawExtension" -> textOrBase64((ByteString) get(message, "raw"));
      // The list of a manager's fields would bury the object.
      case "FieldsV1" -> "(" + message.getSerializedSize() + " bytes, not shown)";
      default -> fields(message);
    };
  }

  private static Map<String, Object> unknown(UnknownFieldSet set, int depth) {
    Map<String, Object> fields = new LinkedHashMap<>();
    set.asMap()
        .forEach(
            (number, field) -> {
              List<Object> values = new ArrayList<>(field.getVarintList());
              values.addAll(field.getFixed32List());
              values.addAll(field.getFixed64List());
              field.getLengthDelimitedList().stream()
                  .filter(bytes -> !bytes.isEmpty())
                  .forEach(bytes -> values.add(guess(bytes, depth)));
              if (!values.isEmpty()) {
                fields.put("field " + number, values.size() == 1 ? values.getFirst() : values);
              }
            });
    return fields;
  }

  /** Without a schema, these bytes may be text, a message or binary data. */
  private static Object guess(ByteString bytes, int depth) {
    // A message whose first field has the number 1 begins with a line feed.
    boolean text = KeyValues.bytes(bytes).text() != null && bytes.byteAt(0) != '\n';
    if (text || depth == UNKNOWN_DEPTH_MAX) {
      return textOrBase64(bytes);
    }
    try {
      return unknown(UnknownFieldSet.parseFrom(bytes), depth + 1);
    } catch (InvalidProtocolBufferException binary) {
      return textOrBase64(bytes);
    }
  }

  private static String textOrBase64(ByteString bytes) {
    String text = KeyValues.bytes(bytes).text();
    return text == null ? base64(bytes) : text;
  }

  private static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }
}
