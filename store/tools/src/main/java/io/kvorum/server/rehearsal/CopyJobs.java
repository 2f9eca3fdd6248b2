package io.kvorum.server.rehearsal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Searches crontabs, units and the scripts that they name for commands that copy etcd's files. */
final class CopyJobs {
  private static final int DEPTH_MAX = 3;
  private static final int FILE_BYTES_MAX = 256 << 10;
  private static final Pattern PATH = Pattern.compile("(?<![\\w/])/[\\w./@+-]+");
  private static final Pattern CHANGED_DIRECTORY =
      Pattern.compile("\\bcd (/[^\\s;&]+)\\s*(&&|;)\\s*(\\w*sh )?(\\./)?(?=\\w)");
  private static final Pattern COPIES =
      Pattern.compile(
          "\\b(s?cp|rsync|tar|dd|g?zip|restic|borg|rclone|sync|bbolt|snapshot status)\\s");

  /** This command always reads a data directory, so the path does not matter. */
  private static final Pattern BACKUP = Pattern.compile("etcd[cu]tl\\s(.*\\s)?backup\\s+--");

  final Set<Path> found = new TreeSet<>();
  final Set<Path> unreadable = new TreeSet<>();
  private final Pattern data;

  CopyJobs(Path dataDir) {
    String usual = "|/var/lib/etcd(?![\\w-])|\\$\\{?ETCD_DATA_DIR|member/(snap|wal)";
    data = Pattern.compile(Pattern.quote(dataDir.normalize().toString()) + "(?![\\w-])" + usual);
  }

  /** Searches a file or a directory. The depth counts directories and calls, and begins at 0. */
  void search(Path place, int depth) {
    try {
      if (depth < DEPTH_MAX && CheckedFiles.isDirectory(place)) {
        CheckedFiles.list(place).forEach(file -> search(file, depth + 1));
      } else if (CheckedFiles.isRegularFile(place) && Files.size(place) <= FILE_BYTES_MAX) {
        String text = Files.readString(place, ISO_8859_1).replaceAll("(?m)^\\h*#.*", "");
        if (text.indexOf('\0') >= 0) {
          return;
        } else if ((data.matcher(text).find() && COPIES.matcher(text).find())
            || BACKUP.matcher(text.replace("\\\n", " ")).find()) {
          found.add(place.toRealPath());
        }
        String absolute = CHANGED_DIRECTORY.matcher(text).replaceAll("$1/");
        for (MatchResult named : PATH.matcher(absolute).results().toList()) {
          Path script = Path.of(named.group());
          boolean runs = Files.isExecutable(script) || named.group().endsWith(".sh");
          if (depth < DEPTH_MAX && runs && CheckedFiles.isRegularFile(script)) {
            search(script, DEPTH_MAX);
          }
        }
      }
    } catch (IOException failed) {
      unreadable.add(place);
    }
  }
}
