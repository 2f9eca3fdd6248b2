package io.kvorum.graal;

import static java.util.stream.Collectors.joining;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Turns GraalVM's {@code reachability-metadata.json} into the accesses that it allows, and back.
 * They are named as the recorder names them; {@code public TYPE} stands for all public methods.
 */
final class Metadata {
  private Metadata() {}

  static SortedSet<String> parse(String json) {
    JsonObject root = JsonParser.parseString(json).getAsJsonObject();
    SortedSet<String> allowed = new TreeSet<>();
    for (JsonObject entry : objects(root, "reflection")) {
      if (entry.get("type") instanceof JsonObject proxy) {
        allowed.add("proxy" + words(proxy, "proxy"));
        continue;
      }
      String type = text(entry, "type");
      allowed.add("type " + type);
      if (entry.has("allPublicMethods")) {
        allowed.add("public " + type);
      }
      if (entry.has("unsafeAllocated")) {
        allowed.add("allocated " + type);
      }
      for (JsonObject field : objects(entry, "fields")) {
        allowed.add("field " + type + " " + text(field, "name"));
      }
      for (JsonObject method : objects(entry, "methods")) {
        allowed.add(
            "method " + type + " " + text(method, "name") + words(method, "parameterTypes"));
      }
    }
    for (JsonObject entry : objects(root, "resources")) {
      allowed.add(
          entry.has("bundle")
              ? "bundle " + text(entry, "bundle")
              : "resource " + text(entry, "glob"));
    }
    for (JsonObject call : objects(root.getAsJsonObject("foreign"), "downcalls")) {
      String options =
          call.getAsJsonObject("options").entrySet().stream()
              .map(option -> " " + option.getKey() + "=" + option.getValue())
              .collect(joining());
      allowed.add("downcall " + text(call, "returnType") + words(call, "parameterTypes") + options);
    }
    return allowed;
  }

  /** Formats the metadata with one line for each type, resource and downcall. */
  static String format(SortedSet<String> allowed) {
    Map<String, JsonObject> types = new TreeMap<>();
    List<JsonObject> resources = new ArrayList<>();
    List<JsonObject> downcalls = new ArrayList<>();
    for (String access : allowed) {
      List<String> words = List.of(access.split(" "));
      List<String> rest = words.subList(1, words.size());
      switch (words.getFirst()) {
        case "resource" -> resources.add(object("glob", rest.getFirst()));
        case "bundle" -> resources.add(object("bundle", rest.getFirst()));
        case "downcall" -> downcalls.add(downcall(rest));
        case "proxy" -> {
          JsonObject entry = new JsonObject();
          entry.add("type", with(new JsonObject(), "proxy", rest));
          types.put(access, entry);
        }
        default -> allow(types.computeIfAbsent(words.get(1), type -> object("type", type)), words);
      }
    }
    return "{\"reflection\": [\n%s\n], \"resources\": [\n%s\n], \"foreign\": {\"downcalls\": [\n%s\n]}}\n"
        .formatted(lines(types.values()), lines(resources), lines(downcalls));
  }

  private static void allow(JsonObject type, List<String> words) {
    switch (words.getFirst()) {
      case "type" -> {}
      case "public" -> type.addProperty("allPublicMethods", true);
      case "allocated" -> type.addProperty("unsafeAllocated", true);
      case "field" -> array(type, "fields").add(object("name", words.get(2)));
      case "method" ->
          array(type, "methods")
              .add(
                  with(
                      object("name", words.get(2)),
                      "parameterTypes",
                      words.subList(3, words.size())));
      default ->
          throw new IllegalArgumentException(
              "no entry can be derived for " + words + "; see docs/internals/native.md");
    }
  }

  private static JsonObject downcall(List<String> words) {
    JsonObject call = with(object("returnType", words.getFirst()), "parameterTypes", List.of());
    JsonObject options = new JsonObject();
    for (String word : words.subList(1, words.size())) {
      String[] pair = word.split("=");
      if (pair.length == 2) {
        options.add(pair[0], JsonParser.parseString(pair[1]));
      } else {
        array(call, "parameterTypes").add(word);
      }
    }
    call.add("options", options);
    return call;
  }

  private static JsonObject object(String name, String value) {
    JsonObject object = new JsonObject();
    object.addProperty(name, value);
    return object;
  }

  private static JsonObject with(JsonObject object, String name, List<String> values) {
    values.forEach(array(object, name)::add);
    return object;
  }

  private static JsonArray array(JsonObject object, String name) {
    return object.asMap().computeIfAbsent(name, absent -> new JsonArray()).getAsJsonArray();
  }

  private static List<JsonObject> objects(JsonObject object, String name) {
    return array(object, name).asList().stream().map(JsonElement::getAsJsonObject).toList();
  }

  private static String text(JsonObject object, String name) {
    return object.get(name).getAsString();
  }

  private static String words(JsonObject object, String name) {
    return array(object, name).asList().stream().map(e -> " " + e.getAsString()).collect(joining());
  }

  private static String lines(Collection<JsonObject> entries) {
    return entries.stream().map(entry -> "  " + entry).collect(joining(",\n"));
  }
}
