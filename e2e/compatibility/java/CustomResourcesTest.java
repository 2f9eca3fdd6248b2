package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.api.builder.Builder;
import io.fabric8.kubernetes.api.builder.Editable;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fabric8's client reads and writes through the generated classes. A local server records what it
 * sends.
 */
class CustomResourcesTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private enum Fields {
    ALL,
    /** Each object also has an unknown field, and each enum has an unknown value. */
    OF_A_LATER_RELEASE,
    /** Each quantity is stored as a number of at least 4 GiB, and comes back as a string. */
    WITH_NUMBERS_OF_BYTES,
    /** The objects down to the chosen depth are present, but nothing is set in them. */
    NONE
  }

  private final List<JsonNode> written = new CopyOnWriteArrayList<>();
  private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
  private final KubernetesClient client;
  private volatile byte[] stored;
  private long values;

  CustomResourcesTest() throws IOException {
    server.createContext(
        "/apis/kvorum.io/v1alpha1/namespaces/shop/",
        call -> {
          byte[] body = call.getRequestBody().readAllBytes();
          if (body.length > 0) {
            written.add(JSON.readTree(body));
          }
          if (call.getRequestMethod().equals("POST")) {
            stored = body;
          }
          call.sendResponseHeaders(200, stored.length);
          call.getResponseBody().write(stored);
          call.close();
        });
    server.start();
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:" + server.getAddress().getPort() + "/");
    config.setNamespace("shop");
    client = new KubernetesClientBuilder().withConfig(config).build();
  }

  @AfterEach
  void stop() {
    client.close();
    server.stop(0);
  }

  static File[] crds() {
    return new File("crds").listFiles();
  }

  @ParameterizedTest
  @MethodSource("crds")
  void everyFieldHasAPropertyAndSurvivesAnUpdate(File crd) throws Exception {
    HasMetadata read = assertUpdatesChangeNothing(crd, Fields.ALL, Integer.MAX_VALUE);
    ObjectMapper onlyProperties =
        new ObjectMapper()
            .setAnnotationIntrospector(
                new JacksonAnnotationIntrospector() {
                  @Override
                  public Boolean hasAnyGetter(Annotated method) {
                    return false;
                  }
                });
    assertEquals(
        withQuotaInBytes(new String(stored, UTF_8)),
        JSON.readTree(onlyProperties.writeValueAsBytes(read)));
  }

  @ParameterizedTest
  @MethodSource("crds")
  void theFieldsAndValuesOfALaterReleaseSurviveAnUpdate(File crd) throws Exception {
    assertUpdatesChangeNothing(crd, Fields.OF_A_LATER_RELEASE, Integer.MAX_VALUE);
  }

  @ParameterizedTest
  @MethodSource("crds")
  void aQuantityThatIsALargeNumberKeepsItsValue(File crd) throws Exception {
    assertUpdatesChangeNothing(crd, Fields.WITH_NUMBERS_OF_BYTES, Integer.MAX_VALUE);
  }

  @ParameterizedTest
  @MethodSource("crds")
  void anUpdateAddsNoDefaultsNullsOrEmptyLists(File crd) throws Exception {
    for (int depth = 0; depth < 10; depth++) {
      assertUpdatesChangeNothing(crd, Fields.NONE, depth);
    }
  }

  @Test
  void theExampleSendsOnlyWhatItSets() throws Exception {
    CreateCluster.run(client, "1.2.3");
    String expected =
        """
        - apiVersion: kvorum.io/v1alpha1
          kind: KvorumCluster
          metadata: {name: demo}
          spec: {version: 1.2.3, storage: {size: 1Gi}}
        - [{op: add, path: /spec/replicas, value: 5}]
        """;
    assertEquals(new YAMLMapper().readTree(expected), JSON.valueToTree(written));
  }

  /** Reads a resource, and writes it back as it is, through its builder, and as a status. */
  private HasMetadata assertUpdatesChangeNothing(File file, Fields fields, int depth)
      throws Exception {
    JsonNode crd = new YAMLMapper().readTree(file).get("spec");
    String kind = crd.at("/names/kind").asText();
    ObjectNode resource =
        (ObjectNode) sample(crd.at("/versions/0/schema/openAPIV3Schema"), fields, depth);
    resource.put("apiVersion", "kvorum.io/v1alpha1").put("kind", kind);
    resource
        .putObject("metadata")
        .put("name", "demo")
        .put("namespace", "shop")
        .put("resourceVersion", "7");
    String json = JSON.writeValueAsString(resource);
    stored = json.replaceAll("\"(\\d{10,})\"", "$1").getBytes(UTF_8);
    written.clear();

    HasMetadata read =
        client
            .resources(Class.forName("io.kvorum.v1alpha1." + kind).asSubclass(HasMetadata.class))
            .withName("demo")
            .require();
    client.resource(read).update();
    client.resource((HasMetadata) ((Builder<?>) ((Editable<?>) read).edit()).build()).update();
    client.resource(read).updateStatus();

    JsonNode expected = withQuotaInBytes(json);
    assertEquals(List.of(expected, expected, expected), written);
    return read;
  }

  /** The library has published quotaBytes as a Long, so it writes the same size as a number. */
  private static JsonNode withQuotaInBytes(String json) throws IOException {
    return JSON.readTree(
        Pattern.compile("(?<=\"quotaBytes\":)\"(\\d+)(Mi)?\"")
            .matcher(json)
            .replaceAll(
                size ->
                    Long.toString(
                        Long.parseLong(size.group(1)) << (size.group(2) == null ? 0 : 20))));
  }

  /**
   * Returns a value of this schema. All its strings and numbers differ, so that no two fields can
   * be confused.
   */
  private JsonNode sample(JsonNode schema, Fields fields, int depth) {
    long value = ++values;
    if (schema.has("enum") && fields == Fields.ALL) {
      return schema.get("enum").get((int) (value % schema.get("enum").size()));
    }
    return switch (schema.path("type").asText("quantity")) {
      case "quantity" ->
          JSON.valueToTree(
              fields == Fields.WITH_NUMBERS_OF_BYTES ? Long.toString(value << 32) : value + "Mi");
      case "string" -> JSON.valueToTree("text-" + value);
      case "integer" -> JSON.valueToTree(value);
      case "number" -> JSON.valueToTree(value + 0.5);
      case "boolean" -> JSON.valueToTree(!schema.path("default").asBoolean(value % 2 == 0));
      case "array" ->
          JSON.createArrayNode()
              .add(sample(schema.get("items"), fields, depth))
              .add(sample(schema.get("items"), fields, depth));
      default -> sampleObject(schema, fields, depth);
    };
  }

  private ObjectNode sampleObject(JsonNode schema, Fields fields, int depth) {
    ObjectNode object = JSON.createObjectNode();
    if (schema.has("additionalProperties")) {
      return object.set("key", sample(schema.get("additionalProperties"), fields, depth));
    }
    for (var property : schema.path("properties").properties()) {
      boolean hasObjects =
          property.getValue().has("properties")
              || property.getValue().path("items").has("properties");
      if (fields != Fields.NONE || (hasObjects && depth > 0)) {
        object.set(property.getKey(), sample(property.getValue(), fields, depth - 1));
      }
    }
    if (fields == Fields.OF_A_LATER_RELEASE) {
      object.putObject("addedLater").putArray("sizes").add(++values << 33);
    }
    return object;
  }
}
