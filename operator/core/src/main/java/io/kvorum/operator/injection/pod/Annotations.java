package io.kvorum.operator.injection.pod;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.keys.Key;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds mistakes in the annotations of pods that ask for an agent. */
public final class Annotations {
  private static final List<String> KNOWN = InjectionKeys.OF_PODS.stream().map(Key::name).toList();

  private static final Pattern ODD_PREFIX = Pattern.compile("^[#\\[\"']|\\s");
  private static final Pattern SECOND_PAIR = Pattern.compile("\\s[-\\w.]+=");

  private Annotations() {}

  /** Describes what is valid, but probably not what its author meant. */
  static List<String> warnings(Map<String, String> annotations, Set<String> labels) {
    List<String> warnings = new ArrayList<>(warnOfUnknown(annotations.keySet()));
    KNOWN.stream()
        .filter(name -> labels.contains(name) && !annotations.containsKey(name))
        .forEach(name -> warnings.add("the label " + name + " is ignored; make it an annotation"));
    for (Key<List<String>> key :
        List.of(InjectionKeys.PREFIXES, InjectionKeys.MIRROR, InjectionKeys.REGISTER_METADATA)) {
      key.decode(annotations.getOrDefault(key.name(), "")).orElseThrow().stream()
          .filter(
              (key.equals(InjectionKeys.REGISTER_METADATA) ? SECOND_PAIR : ODD_PREFIX)
                  .asPredicate())
          .findFirst()
          .ifPresent(item ->
              warnings.add(
                  key
                      + ": \""
                      + item
                      + "\" is taken literally as one item; separate items only with commas or"
                      + " newlines"));
    }
    return warnings;
  }

  private static List<String> warnOfUnknown(Set<String> names) {
    return names.stream()
        .filter(name -> name.startsWith(Api.GROUP + "/") && !KNOWN.contains(name))
        .sorted()
        .map(name -> "the unknown annotation " + name + " is ignored; " + advice(name))
        .toList();
  }

  private static String advice(String name) {
    if (name.equals(InjectionKeys.INJECT.name())) {
      return "only the label of that name counts";
    }
    return KNOWN.stream()
        .filter(known -> similarity(known, name) >= 0.5)
        .max(Comparator.comparingDouble(known -> similarity(known, name)))
        .map(known -> "did you mean " + known + "?")
        .orElse("remove it");
  }

  /** Returns the share of adjacent letters that both names have (Dice's coefficient). */
  private static double similarity(String known, String name) {
    String one = known.substring(Api.GROUP.length());
    String other = name.substring(Api.GROUP.length()).toLowerCase(Locale.ROOT);
    int shared = 0;
    for (int i = 2; i <= one.length(); i++) {
      shared += other.contains(one.substring(i - 2, i)) ? 1 : 0;
    }
    return 2.0 * shared / (one.length() + other.length() - 2);
  }
}
