package io.kvorum.server.cli;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.kvorum.client.ServiceEntry;
import io.kvorum.client.registration.InstanceState;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.quota.PrefixText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Presents an instance whose key is PREFIX, SERVICE, a slash and its name. */
record InstanceRow(ByteString service, ByteString name, InstanceState state) {
  static final List<String> HEADINGS =
      List.of("SERVICE", "INSTANCE", "STATUS", "ADDRESS", "WEIGHT", "METADATA", "NOTE");

  private static final String NONE = "-";
  private static final Pattern HOST_AND_PORT = Pattern.compile("([^:/]+|\\[.+]):[0-9]{1,5}");

  static InstanceRow of(ByteString prefix, InstanceState state) {
    ByteString key = state.shownKey();
    ByteString path = key.substring(Math.min(prefix.size(), key.size()));
    int slash = path.size() - 1;
    while (slash >= 0 && path.byteAt(slash) != '/') {
      slash--;
    }
    return new InstanceRow(path.substring(0, Math.max(0, slash)), path.substring(slash + 1), state);
  }

  /** Returns a name as a cell of a table. */
  static String cell(Printer printer, ByteString name) {
    return name.isEmpty() ? NONE : printer.prefix(name);
  }

  private static String cell(String text) {
    return text.isEmpty() ? NONE : PrefixText.of(ByteString.copyFromUtf8(text));
  }

  List<String> cells(Printer printer) {
    String others =
        metadata().entrySet().stream()
            .filter(field -> !field.getKey().equals("weight"))
            .map(field -> field.getKey() + "=" + field.getValue())
            .collect(Collectors.joining(","));
    return List.of(
        cell(printer, service),
        cell(printer, name),
        status(),
        cell(address()),
        cell(metadata().getOrDefault("weight", "")),
        cell(others),
        String.join("; ", notes()));
  }

  private List<String> notes() {
    List<String> notes = new ArrayList<>();
    state.violation().ifPresent(violation -> notes.add("skipped, because " + violation));
    boolean drained = state.status() == InstanceState.Status.DRAINED;
    if (drained && !state.drainReason().isEmpty()) {
      notes.add(cell(state.drainReason()));
    }
    if (drained && state.entry().isEmpty()) {
      notes.add("not running or not ready");
    }
    if (!drained && state.isDrainRequested()) {
      notes.add("its registrant ignores the drain");
    }
    state.weightOverride().ifPresent(weight -> notes.add("weight set to " + weight));
    if (state.entry().isPresent() && !HOST_AND_PORT.matcher(address()).matches()) {
      notes.add("some consumers skip an address that is not HOST:PORT");
    }
    if (state.entry().isPresent() && lease() == 0) {
      notes.add("no lease");
    }
    return notes;
  }

  JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("service", service.toStringUtf8());
    json.addProperty("instance", name.toStringUtf8());
    json.addProperty("key", state.shownKey().toStringUtf8());
    json.addProperty("status", status());
    json.addProperty("address", state.entry().map(ServiceEntry::address).orElse(null));
    JsonObject fields = new JsonObject();
    metadata().forEach(fields::addProperty);
    json.add("metadata", fields);
    json.addProperty("lease", lease() == 0 ? null : Long.toHexString(lease()));
    json.addProperty("drain_reason", state.isDrainRequested() ? state.drainReason() : null);
    json.addProperty(
        "weight_override",
        state.weightOverride().isPresent() ? (Integer) state.weightOverride().getAsInt() : null);
    json.addProperty("obeys_overrides", state.obeysOverrides());
    state.violation().ifPresent(violation -> json.addProperty("exceeds_limit", violation));
    return json;
  }

  private String status() {
    return state.status().name().toLowerCase(Locale.ROOT);
  }

  private String address() {
    return state.entry().map(ServiceEntry::address).orElse("");
  }

  private Map<String, String> metadata() {
    return state.entry().<Map<String, String>>map(ServiceEntry::metadata).orElse(Map.of());
  }

  private long lease() {
    return state.pair().map(KeyValue::getLease).orElse(0L);
  }
}
