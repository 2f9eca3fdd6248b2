package io.kvorum.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import io.kubernetes.client.proto.Runtime;
import io.kubernetes.client.proto.V1;
import io.kubernetes.client.proto.V1Admissionregistration;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.base.Fuzz;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StoredObjectTest {
  private static final String VOLUME_JSON =
      """
      {"apiVersion":"v1","kind":"PersistentVolume","future":[1.5,null,{},"\\u00e4"],
       "metadata":{"name":"data","uid":"u1","generation":9007199254740993,
        "deletionTimestamp":"2027-01-05T08:00:00Z","deletionGracePeriodSeconds":0,
        "labels":{"app.kubernetes.io/name":"db","app":"","tier":"1"},"finalizers":["a","b"],
        "ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"n","uid":"o1"},
         {"apiVersion":"apps/v1","kind":"Set","name":"s","uid":"o2","controller":true}]},
       "spec":{"capacity":{"storage":"1Gi"},"csi":{"driver":"d","readOnly":true},
        "claimRef":{"uid":"c1"},"persistentVolumeReclaimPolicy":"Delete"}}
      """;

  private static final String VOLUME_PROTOBUF =
      """
      metadata { name: "data" namespace: "" uid: "u1" generation: 9007199254740993
        creationTimestamp {} deletionTimestamp { seconds: 1799136000 } deletionGracePeriodSeconds: 0
        labels { key: "app.kubernetes.io/name" value: "db" } labels { key: "app" value: "" }
        labels { key: "tier" value: "1" } finalizers: "a" finalizers: "b"
        ownerReferences { apiVersion: "v1" kind: "Node" name: "n" uid: "o1" }
        ownerReferences { apiVersion: "apps/v1" kind: "Set" name: "s" uid: "o2" controller: true } }
      spec { capacity { key: "storage" value { string: "1Gi" } }
        persistentVolumeSource { csi { driver: "d" readOnly: true } }
        claimRef { uid: "c1" } persistentVolumeReclaimPolicy: "Delete" }
      """;

  /** Has the types that are scalars in JSON. */
  private static final String POD_PROTOBUF =
      """
      metadata { uid: "u" managedFields { time { seconds: 1 nanos: 2 } fieldsV1 { Raw: "{}" } } }
      spec { containers { livenessProbe { handler { httpGet { port { type: 1 strVal: "a" } } } } } }
      """;

  private static final UnknownFieldSet FUTURE =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(Long.MAX_VALUE).build())
          .build();

  private static V1.PersistentVolume.Builder volume() throws Exception {
    var volume = TextFormat.parse(VOLUME_PROTOBUF, V1.PersistentVolume.class).toBuilder();
    volume.getMetadataBuilder().setUnknownFields(FUTURE);
    volume.getSpecBuilder().setUnknownFields(FUTURE);
    return volume.setUnknownFields(FUTURE);
  }

  private static ByteString protobuf(String apiVersion, String kind, ByteString raw) {
    var envelope = Runtime.Unknown.newBuilder().setRaw(raw).setContentType("");
    envelope.getTypeMetaBuilder().setApiVersion(apiVersion).setKind(kind);
    return StoredObject.MAGIC.concat(envelope.build().toByteString());
  }

  private static ByteString protobuf(Message.Builder object) {
    return protobuf("v1", object.getDescriptorForType().getName(), object.build().toByteString());
  }

  /** Encodes as the API server does: with definite lengths, and with strings as byte strings. */
  private static ByteString cbor(String json) {
    var out = new ByteArrayOutputStream();
    cbor(JsonParser.parseString(json), out);
    return JsonNode.CBOR_MAGIC.concat(ByteString.copyFrom(out.toByteArray()));
  }

  private static void cbor(JsonElement value, ByteArrayOutputStream out) {
    if (value.isJsonObject()) {
      head(5, value.getAsJsonObject().size(), out);
      for (var field : value.getAsJsonObject().entrySet()) {
        string(field.getKey(), out);
        cbor(field.getValue(), out);
      }
    } else if (value.isJsonArray()) {
      head(4, value.getAsJsonArray().size(), out);
      value.getAsJsonArray().forEach(element -> cbor(element, out));
    } else if (value.isJsonNull()) {
      out.write(0xf6);
    } else if (value.getAsJsonPrimitive().isBoolean()) {
      out.write(value.getAsBoolean() ? 0xf5 : 0xf4);
    } else if (value.getAsJsonPrimitive().isString()) {
      string(value.getAsString(), out);
    } else if (value.getAsString().contains(".")) {
      out.write(0xf9);
      out.writeBytes(
          ByteBuffer.allocate(2).putShort(Float.floatToFloat16(value.getAsFloat())).array());
    } else {
      head(0, value.getAsLong(), out);
    }
  }

  private static void string(String text, ByteArrayOutputStream out) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    head(2, bytes.length, out);
    out.writeBytes(bytes);
  }

  private static void head(int major, long number, ByteArrayOutputStream out) {
    if (number < 24) {
      out.write(major << 5 | (int) number);
    } else if (number <= Integer.MAX_VALUE) {
      out.write(major << 5 | 26);
      out.writeBytes(ByteBuffer.allocate(4).putInt((int) number).array());
    } else {
      out.write(major << 5 | 27);
      out.writeBytes(ByteBuffer.allocate(8).putLong(number).array());
    }
  }

  private static ByteString json(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static List<ByteString> volumes() throws Exception {
    return List.of(protobuf(volume()), json(VOLUME_JSON), cbor(VOLUME_JSON));
  }

  @Test
  void allEncodingsHaveTheSameFields() throws Exception {
    for (ByteString value : volumes()) {
      StoredObject object = StoredObject.of(value);
      assertThat(StoredObject.isObject(value)).isTrue();
      assertThat(object.apiVersion()).isEqualTo("v1");
      assertThat(object.uid()).isEqualTo("u1");
      assertThat(object.summary()).contains("PersistentVolume data, being deleted");
      assertThat(object.text("metadata.generation")).isEqualTo("9007199254740993");
      assertThat(object.text("metadata.deletionTimestamp")).isEqualTo("2027-01-05T08:00:00Z");
      assertThat(object.all("metadata.creationTimestamp")).isEmpty();
      assertThat(object.all("metadata.namespace")).isEmpty();
      assertThat(object.all("metadata.name.more")).isEmpty();
      assertThat(object.all("metadata.labels")).isEmpty();
      assertThat(object.all("metadata.labels.app.kubernetes.io/name")).containsExactly("db");
      assertThat(object.all("metadata.labels.app")).containsExactly("");
      assertThat(object.all("metadata.finalizers")).containsExactly("a", "b");
      assertThat(object.all("metadata.ownerReferences.uid")).containsExactly("o1", "o2");
      assertThat(object.text("spec.capacity.storage")).isEqualTo("1Gi");
      assertThat(object.text("spec.csi.readOnly")).isEqualTo("true");
      assertThat(object.text("spec.claimRef.uid")).isEqualTo("c1");
      assertThat(object.owners())
          .containsExactly(
              new StoredObject.Owner("v1", "Node", "n", "o1", false),
              new StoredObject.Owner("apps/v1", "Set", "s", "o2", true));
      assertThat(object.fields().orElseThrow()).containsKeys("metadata", "spec");
    }
  }

  @Test
  void aFieldThatProtobufCapitalizesHasItsJsonName() {
    var hooks = V1Admissionregistration.ValidatingWebhookConfiguration.newBuilder();
    hooks.addWebhooksBuilder().getClientConfigBuilder().getServiceBuilder().setNamespace("shop");
    ByteString raw = hooks.build().toByteString();
    var value = protobuf("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", raw);
    assertThat(StoredObject.of(value).all("webhooks.clientConfig.service.namespace"))
        .containsExactly("shop");
  }

  @Test
  void eachBuiltInGroupHasItsSchemas() {
    String kinds =
        """
        apps/v1:StatefulSet batch/v1:Job autoscaling/v2:HorizontalPodAutoscaler
        apiextensions.k8s.io/v1beta1:CustomResourceDefinition apiregistration.k8s.io/v1:APIService
        rbac.authorization.k8s.io/v1:Role flowcontrol.apiserver.k8s.io/v1:FlowSchema
        coordination.k8s.io/v1:Lease policy/v1:PodDisruptionBudget storage.k8s.io/v1:CSINode
        discovery.k8s.io/v1:EndpointSlice networking.k8s.io/v1:IPAddress node.k8s.io/v1:RuntimeClass
        resource.k8s.io/v1:ResourceClaim scheduling.k8s.io/v1:PriorityClass
        certificates.k8s.io/v1:CertificateSigningRequest
        """;
    for (String kind : kinds.strip().split("\\s+")) {
      String[] parts = kind.split(":", 2);
      assertThat(Schemas.of(parts[0], parts[1]).getName()).isEqualTo(parts[1]);
    }
  }

  @Test
  void aKindWithoutASchemaHasMetadata() throws Exception {
    var value = protobuf("future.k8s.io/v1alpha1", "Thing", volume().build().toByteString());
    assertThat(StoredObject.of(value).uid()).isEqualTo("u1");
    assertThat(StoredObject.of(StoredObject.of(value).without("metadata.uid")).uid()).isEmpty();
  }

  @Test
  void anEditOfProtobufChangesNoOtherByte() throws Exception {
    StoredObject object = StoredObject.of(protobuf(volume()));
    var expected = volume();
    expected.getSpecBuilder().setPersistentVolumeReclaimPolicy("Retain");
    assertThat(object.with("spec.persistentVolumeReclaimPolicy", "Retain"))
        .isEqualTo(protobuf(expected));

    expected = volume();
    expected.getMetadataBuilder().clearOwnerReferences();
    ByteString orphan = object.without("metadata.ownerReferences");
    assertThat(orphan).isEqualTo(protobuf(expected));
    assertThat(StoredObject.of(orphan).withFieldOf("metadata.ownerReferences", object))
        .isEqualTo(protobuf(volume()));
    assertThat(object.withFieldOf("metadata.ownerReferences", StoredObject.of(orphan)))
        .isEqualTo(orphan);
    assertThat(object.without("status.phase")).isEqualTo(protobuf(volume()));
  }

  @Test
  void anEditOfJsonOrCborKeepsTheEncodingAndAllOtherValues() {
    for (ByteString value : List.of(json(VOLUME_JSON), cbor(VOLUME_JSON))) {
      StoredObject object = StoredObject.of(value);
      ByteString orphan = object.without("metadata.ownerReferences");
      assertThat(orphan.substring(0, 3)).isEqualTo(value.substring(0, 3));
      assertThat(StoredObject.of(orphan).owners()).isEmpty();
      for (ByteString source : List.of(json(VOLUME_JSON), cbor(VOLUME_JSON))) {
        ByteString adopted =
            StoredObject.of(orphan)
                .withFieldOf("metadata.ownerReferences", StoredObject.of(source));
        assertThat(StoredObject.of(adopted).fields()).isEqualTo(object.fields());
      }
      assertThat(StoredObject.of(object.without("status.phase")).fields())
          .isEqualTo(object.fields());
    }
  }

  @Test
  void anEditCreatesTheParentsOfItsField() throws Exception {
    for (ByteString value : volumes()) {
      StoredObject edited = StoredObject.of(StoredObject.of(value).with("status.phase", "Bound"));
      assertThat(edited.all("status.phase")).containsExactly("Bound");
      assertThat(StoredObject.of(edited.without("metadata.deletionTimestamp")).isDeleting())
          .isFalse();
      assertThatThrownBy(() -> edited.without("metadata.ownerReferences.uid"))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void anEncryptedValueNamesItsKey() {
    StoredObject object = StoredObject.of(json("k8s:enc:aesgcm:v1:key1:ab:\u0001"));
    assertThat(object.encryption()).contains("k8s:enc:aesgcm:v1:key1:");
    assertThat(object.isReadable()).isFalse();
    assertThat(object.summary()).contains("Encrypted by kube-apiserver (aesgcm)");
  }

  @Test
  void aManifestIsNoObjectButItsSecretIsHidden() {
    String manifest = "{\"data\":{\"a\":\"" + "x".repeat(999) + "\"},\"kind\":\"Secret\"}";
    for (ByteString value : List.of(json(manifest), cbor(manifest))) {
      assertThat(StoredObject.isObject(value)).isFalse();
      assertThat(StoredObject.of(value).kind()).isEmpty();
      assertThat(StoredObject.isSecret(KeyValue.newBuilder().setValue(value).build())).isTrue();
    }
  }

  @Test
  void aValueWithVeryManyFieldsIsReadButNotDecodedToATree() {
    var pod = V1.Pod.newBuilder();
    pod.getMetadataBuilder().setUid("u");
    for (int i = 0; i < 40_000; i++) {
      pod.getSpecBuilder().addContainersBuilder();
    }
    String text =
        "{\"apiVersion\":\"v1\",\"a\":["
            + "{},".repeat(40_000)
            + "0],\"metadata\":{\"uid\":\"u\"}}";
    for (ByteString value : List.of(protobuf(pod), json(text), cbor(text))) {
      assertThat(value.size()).isLessThan(StoredObject.TREE_BYTES_MAX);
      assertThat(StoredObject.of(value).uid()).isEqualTo("u");
      assertThat(StoredObject.of(value).fields()).isEmpty();
    }
  }

  @Test
  void aTruncatedValueHasNoFields() throws Exception {
    for (ByteString value : volumes()) {
      for (int size = 0; size < value.size() - 2; size++) {
        assertThat(StoredObject.of(value.substring(0, size)).uid()).isEmpty();
      }
    }
  }

  @Test
  void noDamageMakesAReadFail() throws Exception {
    ByteString pod = protobuf(TextFormat.parse(POD_PROTOBUF, V1.Pod.class).toBuilder());
    String small = "{\"apiVersion\":\"v1\",\"metadata\":{\"uid\":1,\"ownerReferences\":[{}]}}";
    List<byte[]> samples =
        Stream.concat(
                volumes().stream(),
                Stream.of(pod, json(small), cbor(small), json("k8s:enc:kms:v2:plugin:data")))
            .map(ByteString::toByteArray)
            .toList();
    Fuzz.of(5_000, samples).run(input -> use(ByteString.copyFrom(input)));
  }

  private static void use(ByteString value) {
    KeyValue pair = KeyValue.newBuilder().setKey(json("/r/pods/a/b")).setValue(value).build();
    StoredObject.isUnderItsOwnKey(pair);
    StoredObject.isSecret(pair);
    StoredObject.of(value).describe();
    StoredObject object = ObjectVersion.of(json("/r/"), pair).object();
    object.summary();
    object.owners();
    object.fields();
    object.all("metadata.labels.app");
    object.all("spec.containers.livenessProbe.httpGet.port");
    object.all("spec.capacity.storage");
    if (object.isReadable()) {
      edit(object);
    }
  }

  private static void edit(StoredObject object) {
    String owners = "metadata.ownerReferences";
    try {
      StoredObject orphan = StoredObject.of(object.without(owners));
      assertThat(orphan.isReadable()).isTrue();
      assertThat(orphan.owners()).isEmpty();
      assertThat(StoredObject.of(orphan.withFieldOf(owners, object)).isReadable()).isTrue();
      assertThat(StoredObject.of(object.with("metadata.name", "a")).text("metadata.name"))
          .isEqualTo("a");
    } catch (IllegalArgumentException pathDoesNotFit) {
      assertThat(pathDoesNotFit).hasMessageMatching("an edit cannot enter .*|.* has no field .*");
    }
  }
}
