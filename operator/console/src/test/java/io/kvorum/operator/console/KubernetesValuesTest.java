package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import io.kubernetes.client.proto.Runtime.TypeMeta;
import io.kubernetes.client.proto.Runtime.Unknown;
import io.kubernetes.client.proto.V1;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class KubernetesValuesTest {
  private static ByteString stored(String apiVersion, String kind, Message object) {
    return ByteString.copyFromUtf8("k8s\0")
        .concat(
            Unknown.newBuilder()
                .setTypeMeta(TypeMeta.newBuilder().setApiVersion(apiVersion).setKind(kind))
                .setRaw(object.toByteString())
                .build()
                .toByteString());
  }

  private static Optional<String> yaml(ByteString value) {
    return KubernetesYaml.of(StoredObject.of(value));
  }

  private static ByteString cbor(String kind, Object data) throws Exception {
    var mapper = CBORMapper.builder().enable(CBORGenerator.Feature.WRITE_TYPE_HEADER).build();
    var metadata = Map.of("uid", "u");
    return ByteString.copyFrom(
        mapper.writeValueAsBytes(
            Map.of("apiVersion", "v1", "kind", kind, "metadata", metadata, "data", data)));
  }

  @Test
  void anObjectInCborIsDescribedShownComparedAndHiddenLikeAnyOther() throws Exception {
    Responses.Pair widget = KeyValues.pair(pair("/k/w", cbor("Widget", "old")), false);
    assertThat(widget.toString()).contains("Widget (v1)", "data: old");
    assertThat(ValueDiff.of(cbor("Widget", "old"), cbor("Widget", "new")).lines())
        .containsSequence("-data: old", "+data: new");
    Responses.Pair secret = KeyValues.pair(pair("/k/s", cbor("Secret", "hunter2")), false);
    assertThat(secret.value()).isNull();
    assertThat(secret.yaml()).isNull();
  }

  @Test
  void indentationCannotMakeTheYamlOfASmallValueHuge() throws Exception {
    Object nested = "line\n".repeat(40_000);
    for (int depth = 0; depth < 900; depth++) {
      nested = Map.of("a", nested);
    }
    assertThat(StoredObject.of(cbor("Widget", nested)).fields()).isPresent();
    assertThat(yaml(cbor("Widget", nested))).isEmpty();
  }

  @Test
  void aValueWithVeryManyFieldsIsDescribedButNotDecoded() {
    V1.Pod.Builder pod = V1.Pod.newBuilder();
    V1.Container.Builder container = pod.getSpecBuilder().addContainersBuilder();
    for (int i = 0; i < 100_000; i++) {
      container.addEnv(V1.EnvVar.getDefaultInstance());
    }
    Responses.Pair shown = KeyValues.pair(pair("app/pod", stored("v1", "Pod", pod.build())), false);
    assertThat(shown.truncated()).isFalse();
    assertThat(shown.yaml()).isNull();
    assertThat(shown.toString()).contains("Pod (v1)");
  }

  private static KeyValue pair(String key, ByteString value) {
    return KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build();
  }

  @Test
  void aPodReadsAsItDoesInKubectl() throws Exception {
    V1.Pod pod =
        TextFormat.parse(
            """
            metadata {
              name: "cart" generateName: "" creationTimestamp { seconds: 1767225600 }
              labels { key: "replicas" value: "3" } labels { key: "app" value: "" }
            }
            spec {
              volumes { name: "tmp" volumeSource { emptyDir { medium: "" } } }
              containers {
                resources { limits { key: "cpu" value { string: "500m" } } }
                livenessProbe { handler { httpGet { port { type: 1 strVal: "http" } } } }
              }
              automountServiceAccountToken: false
            }
            status { startTime {} }
            """,
            V1.Pod.class);

    assertThat(yaml(stored("v1", "Pod", pod)))
        .contains(
            """
            apiVersion: v1
            kind: Pod
            metadata:
              name: cart
              creationTimestamp: 2026-01-01T00:00:00Z
              labels:
                app: ""
                replicas: "3"
            spec:
              volumes:
              - name: tmp
                emptyDir: {}
              containers:
              - resources:
                  limits:
                    cpu: 500m
                livenessProbe:
                  httpGet:
                    port: http
              automountServiceAccountToken: false
            status: {}
            """);
  }

  @Test
  void theSchemaIsFoundByGroupAndVersion() throws Exception {
    V1.Pod empty = TextFormat.parse("spec {}", V1.Pod.class);
    assertThat(yaml(stored("rbac.authorization.k8s.io/v1", "Role", empty)).orElseThrow())
        .contains("rules:");
    assertThat(yaml(stored("autoscaling/v2", "HorizontalPodAutoscaler", empty)).orElseThrow())
        .contains("spec:");
  }

  @Test
  void anUnknownKindShowsItsMetadataAndNumberedFields() throws Exception {
    V1.Pod object =
        TextFormat.parse("metadata { name: 'a' } spec { nodeName: 'node-1' }", V1.Pod.class)
            .toBuilder()
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(9, UnknownFieldSet.Field.newBuilder().addVarint(7).build())
                    .build())
            .build();

    assertThat(yaml(stored("example.com/v1", "Widget", object)).orElseThrow())
        .contains("kind: Widget", "  name: a", "field 2:\n  field 10: node-1", "field 9: 7");
  }

  @Test
  void aDamagedObjectIsNotDecoded() throws Exception {
    ByteString whole =
        stored("v1", "Pod", TextFormat.parse("metadata { name: 'cart' }", V1.Pod.class));
    V1.Pod endless =
        TextFormat.parse(
            "metadata { creationTimestamp { seconds: 9223372036854775807 } }", V1.Pod.class);

    assertThat(yaml(whole.substring(0, whole.size() - 2))).isEmpty();
    assertThat(yaml(stored("v1", "Pod", endless))).isEmpty();
    assertThat(yaml(ByteString.copyFromUtf8("k8s"))).isEmpty();
  }

  @Test
  void aSecretIsInNoResponseUnlessItIsAskedFor() throws Exception {
    V1.Secret secret = TextFormat.parse("data { key: 'pin' value: '1234' }", V1.Secret.class);
    for (KeyValue pair :
        List.of(
            pair("/tenant/x", stored("v1", "Secret", secret)),
            pair("/registry/secrets/shop/db", ByteString.copyFromUtf8("any format")),
            pair("a", ByteString.copyFromUtf8("{\"kind\":\"Secret\",\"apiVersion\":\"v1\"}")),
            pair("a", ByteString.copyFromUtf8("{\"apiVersion\": \"v1\", \"kind\": \"Secret\"}")))) {
      assertThat(KeyValues.pair(pair, false).value()).isNull();
      assertThat(KeyValues.pair(pair, false).yaml()).isNull();
      assertThat(KeyValues.put(pair).value()).isNull();
      assertThat(KeyValues.change(Event.newBuilder().setKv(pair).build()).value()).isNull();
      assertThat(KeyValues.pair(pair, true).value()).isEqualTo(KeyValues.bytes(pair.getValue()));
    }
    KeyValue reference = pair("a", ByteString.copyFromUtf8("{\"ref\":{\"kind\":\"Secret\"}}"));
    assertThat(StoredObject.isSecret(reference)).isFalse();
  }

  @Test
  void anEncryptedValueNamesItsProvider() {
    assertThat(StoredObject.of(ByteString.copyFromUtf8("k8s:enc:aescbc:v1:key1:\1\2")).describe())
        .contains("Encrypted by kube-apiserver (aescbc)");
  }
}
