package io.kvorum.operator.manual;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Relative links of Markdown pages, to files and to headings as GitHub names them. */
final class Links {
  private static final Pattern FENCED = Pattern.compile("(?ms)^ *(```+|~~~+).*?^ *\\1 *$");
  private static final Pattern CODE = Pattern.compile("`[^`\\n]*`");
  private static final Pattern LINK =
      Pattern.compile("]\\(\\s*<?([^\\s)>]+)>?[^)]*\\)|(?m)^\\[[^]]+]: *(\\S+)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+?) *#*$");
  private static final Pattern ELSEWHERE = Pattern.compile("^([a-zA-Z][a-zA-Z0-9+.-]*:|//).*");

  private Links() {}

  /** Returns the page's broken links, each as {@code PAGE: LINK}. */
  static List<String> broken(Path page) throws IOException {
    List<String> broken = new ArrayList<>();
    String text =
        CODE.matcher(FENCED.matcher(Files.readString(page)).replaceAll("")).replaceAll("code");
    for (String link : targets(text)) {
      if (!ELSEWHERE.matcher(link).matches() && !leads(page, link)) {
        broken.add(page.normalize() + ": " + link);
      }
    }
    return broken;
  }

  private static List<String> targets(String text) {
    return LINK.matcher(text)
        .results()
        .map(found -> found.group(1) == null ? found.group(2) : found.group(1))
        .toList();
  }

  private static boolean leads(Path page, String link) throws IOException {
    String[] parts = link.split("#", 2);
    String name = URLDecoder.decode(parts[0].replace("+", "%2B"), StandardCharsets.UTF_8);
    Path file = name.isEmpty() ? page : page.resolveSibling(name);
    if (!Files.exists(file)) {
      return false;
    }
    return parts.length == 1
        || Files.isRegularFile(file) && headings(Files.readString(file)).contains(parts[1]);
  }

  /** Returns the anchors as GitHub derives them. A repeated heading gets a number. */
  static Set<String> headings(String text) {
    Set<String> names = new HashSet<>();
    Map<String, Integer> taken = new HashMap<>();
    HEADING
        .matcher(FENCED.matcher(text).replaceAll(""))
        .results()
        .forEach(heading -> {
          String shown = heading.group(1).replaceAll("\\[([^]]*)]\\([^)]*\\)", "$1");
          String name =
              shown.toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\p{N}_ -]", "").replace(' ', '-');
          int before = taken.merge(name, 1, Integer::sum) - 1;
          names.add(before == 0 ? name : name + "-" + before);
        });
    return names;
  }
}
