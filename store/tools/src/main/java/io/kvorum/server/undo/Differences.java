package io.kvorum.server.undo;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import io.kvorum.client.KubernetesFields;
import io.kvorum.client.KubernetesObject;
import io.kvorum.client.KubernetesValues;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.GoQuoting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** Compares two versions of a key: objects of Kubernetes by field, and other values by line. */
final class Differences {
  /** A longer change is shown as one replacement, because the table has the square of this. */
  private static final int ALIGNED_LINES_MAX = 2_000;

  private static final int VALUE_BYTES_MAX = 256 << 10;
  private static final int PATH_CHARS_MAX = 500;

  /** kubectl apply and other tools copy a Secret's data to its annotations. */
  private static final String OPEN_IN_SECRETS = "apiVersion|kind|type|metadata\\.(?!annotations).*";

  @Option(names = "--diff", description = "show the fields or lines that each change alters")
  boolean wanted;

  @Option(names = "--show-secrets", description = "print the values of Kubernetes Secrets")
  private boolean showSecrets;

  private record Line(String path, ByteString text) {
    String show(String sign, boolean secret) {
      String name = GoQuoting.quote(ByteString.copyFromUtf8(path)).replaceAll("^\"|\"$", "");
      String shown = secret && !path.matches(OPEN_IN_SECRETS) ? "(hidden)" : GoQuoting.quote(text);
      return sign + (path.isEmpty() ? "" : name + ": ") + shown;
    }
  }

  boolean hides(KeyValue pair) {
    return !showSecrets && KubernetesValues.isSecret(pair);
  }

  /** Returns the removed and the added lines. The version 0 means that the key is absent. */
  List<String> between(KeyValue before, KeyValue after) {
    if (!wanted) {
      return List.of();
    } else if (Math.max(before.getValue().size(), after.getValue().size()) > VALUE_BYTES_MAX) {
      return List.of("(values above 256 KiB are not compared)");
    } else if (isOpaque(before.getValue()) || isOpaque(after.getValue())) {
      return List.of("(encrypted or damaged values are not compared)");
    }
    boolean secret = hides(before) || hides(after);
    List<Line> old = lines(before);
    List<Line> now = lines(after);
    // The lists are reversed, so that their common start and end can both be removed quickly.
    for (int end = 0; end < 2; end++, Collections.reverse(old), Collections.reverse(now)) {
      while (!old.isEmpty() && !now.isEmpty() && old.getLast().equals(now.getLast())) {
        old.removeLast();
        now.removeLast();
      }
    }
    boolean aligned = Math.max(old.size(), now.size()) <= ALIGNED_LINES_MAX;
    int[][] common = aligned ? commonLengths(old, now) : null;
    List<String> diff = new ArrayList<>();
    for (int i = 0, j = 0; i < old.size() || j < now.size(); ) {
      boolean both = aligned && i < old.size() && j < now.size();
      if (diff.size() == 2 * ALIGNED_LINES_MAX) {
        diff.add("(the rest is not shown)");
        break;
      } else if (both && old.get(i).equals(now.get(j))) {
        i++;
        j++;
      } else if (both ? common[i + 1][j] >= common[i][j + 1] : i < old.size()) {
        diff.add(old.get(i++).show("- ", secret));
      } else {
        diff.add(now.get(j++).show("+ ", secret));
      }
    }
    return secret ? diff.stream().distinct().toList() : diff;
  }

  /** Returns the length of the longest common subsequence for each pair of suffixes. */
  private static int[][] commonLengths(List<Line> old, List<Line> now) {
    int[][] common = new int[old.size() + 1][now.size() + 1];
    for (int i = old.size() - 1; i >= 0; i--) {
      for (int j = now.size() - 1; j >= 0; j--) {
        int without = Math.max(common[i + 1][j], common[i][j + 1]);
        common[i][j] = old.get(i).equals(now.get(j)) ? common[i + 1][j + 1] + 1 : without;
      }
    }
    return common;
  }

  private static boolean isOpaque(ByteString value) {
    return KubernetesValues.describe(value).isPresent() && KubernetesFields.of(value).isEmpty();
  }

  private static List<Line> lines(KeyValue pair) {
    List<Line> lines = new ArrayList<>();
    ByteString value = pair.getValue();
    var fields = KubernetesFields.of(value);
    if (fields.isPresent()) {
      flatten("", fields.get(), lines);
    } else if (new KubernetesObject(value).isReadable()) {
      flatten("", JsonParser.parseString(value.toStringUtf8()), lines);
    } else if (!value.isValidUtf8()) {
      lines.add(new Line("", value));
    } else if (pair.getVersion() > 0) {
      flatten("", value.toStringUtf8(), lines);
    }
    return lines;
  }

  private static void flatten(String path, Object value, List<Line> lines) {
    String parent = path.length() > PATH_CHARS_MAX ? path.substring(0, PATH_CHARS_MAX) : path;
    switch (value) {
      case JsonObject object -> flatten(path, object.asMap(), lines);
      case JsonArray array -> flatten(path, array.asList(), lines);
      case JsonPrimitive primitive -> flatten(path, primitive.getAsString(), lines);
      case List<?> _ when path.equals("metadata.managedFields") -> {}
      case Map<?, ?> map when !map.isEmpty() ->
          map.forEach(
              (name, it) -> flatten(parent + (path.isEmpty() ? "" : ".") + name, it, lines));
      case List<?> list when !list.isEmpty() -> {
        for (int i = 0; i < list.size(); i++) {
          flatten(parent + "[" + i + "]", list.get(i), lines);
        }
      }
      default -> {
        for (String line : value.toString().split("\n", -1)) {
          lines.add(new Line(parent, ByteString.copyFromUtf8(line)));
        }
      }
    }
  }
}
