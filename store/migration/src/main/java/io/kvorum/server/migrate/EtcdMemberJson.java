package io.kvorum.server.migrate;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.kvorum.protocol.internal.StoredMember;
import java.util.List;

/** A member as etcd writes it into its database and its log. Absent attributes are empty. */
record EtcdMemberJson(StoredMember member, boolean promotion) {
  static EtcdMemberJson parse(String text) throws RefusedFileException {
    try {
      JsonObject json = JsonParser.parseString(text).getAsJsonObject();
      StoredMember member =
          StoredMember.newBuilder()
              .setId(json.has("id") ? Long.parseUnsignedLong(json.get("id").getAsString()) : 0)
              .setName(json.has("name") ? json.get("name").getAsString() : "")
              .addAllPeerUrls(texts(json, "peerURLs").stream().sorted().toList())
              .addAllClientUrls(texts(json, "clientURLs"))
              .setIsLearner(isTrue(json, "isLearner"))
              .build();
      return new EtcdMemberJson(member, isTrue(json, "isPromote"));
    } catch (JsonParseException
        | IllegalStateException
        | UnsupportedOperationException
        | NumberFormatException malformed) {
      throw new RefusedFileException("the description of a member is damaged");
    }
  }

  private static boolean isTrue(JsonObject json, String name) {
    return json.has(name) && json.get(name).getAsBoolean();
  }

  private static List<String> texts(JsonObject json, String name) {
    if (!json.has(name) || json.get(name).isJsonNull()) {
      return List.of();
    }
    return json.get(name).getAsJsonArray().asList().stream().map(JsonElement::getAsString).toList();
  }
}
