package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.LineDiff;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.GoQuoting;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Compares two versions of a key: objects of Kubernetes by field, and other values by line. */
final class Differences {
  private static final int SHOWN_LINES_MAX = 4_000;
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
    return !showSecrets && StoredObject.isSecret(pair);
  }

  /** Returns the removed and the added lines. The version 0 means that the key is absent. */
  List<String> between(KeyValue before, KeyValue after) {
    if (!wanted) {
      return List.of();
    } else if (Math.max(before.getValue().size(), after.getValue().size())
        > StoredObject.TREE_BYTES_MAX) {
      return List.of("(values above 256 KiB are not compared)");
    }
    Optional<List<Line>> old = lines(before);
    Optional<List<Line>> now = lines(after);
    if (old.isEmpty() || now.isEmpty()) {
      return List.of(
          "(encrypted or damaged values are not compared, nor those with too many fields)");
    }
    boolean secret = hides(before) || hides(after);
    List<String> diff = new ArrayList<>();
    for (var delta : LineDiff.of(old.get(), now.get()).getDeltas()) {
      delta.getSource().getLines().forEach(line -> add(line, "- ", secret, diff));
      delta.getTarget().getLines().forEach(line -> add(line, "+ ", secret, diff));
    }
    return secret ? diff.stream().distinct().toList() : diff;
  }

  private static void add(Line line, String sign, boolean secret, List<String> diff) {
    if (diff.size() < SHOWN_LINES_MAX) {
      diff.add(line.show(sign, secret));
    } else if (diff.size() == SHOWN_LINES_MAX) {
      diff.add("(the rest is not shown)");
    }
  }

  /** Returns empty for an object that cannot be decoded. */
  private static Optional<List<Line>> lines(KeyValue pair) {
    List<Line> lines = new ArrayList<>();
    ByteString value = pair.getValue();
    StoredObject object = StoredObject.of(value);
    var fields = object.fields();
    if (fields.isPresent()) {
      flatten("", fields.get(), lines);
    } else if (object.summary().isPresent()) {
      return Optional.empty();
    } else if (!value.isValidUtf8()) {
      lines.add(new Line("", value));
    } else if (pair.getVersion() > 0) {
      flatten("", value.toStringUtf8(), lines);
    }
    return Optional.of(lines);
  }

  private static void flatten(String path, Object value, List<Line> lines) {
    String parent = path.length() > PATH_CHARS_MAX ? path.substring(0, PATH_CHARS_MAX) : path;
    switch (value) {
      case List<?> _ when path.equals("metadata.managedFields") -> {}
      case Map<?, ?> map when !map.isEmpty() ->
          map.forEach(
              (name, it) -> flatten(parent + (path.isEmpty() ? "" : ".") + name, it, lines));
      case List<?> list when !list.isEmpty() -> {
        for (int i = 0; i < list.size(); i++) {
          flatten(parent + "[" + i + "]", list.get(i), lines);
        }
      }
      case null, default -> {
        for (String line : String.valueOf(value).split("\n", -1)) {
          lines.add(new Line(parent, ByteString.copyFromUtf8(line)));
        }
      }
    }
  }
}
