package io.kvorum.server.config;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps the bytes of arguments and variables. Java decodes them in the locale's encoding and
 * replaces what does not fit, so a command would address another key than the one that was typed.
 *
 * <p>Linux has the original bytes in /proc/self. If decoding has changed a string, each of its
 * bytes above 127 becomes a lone surrogate, which no decoder produces. Keys and values get their
 * bytes back from {@link #of}. Everything else must pass {@link #requireText}.
 */
public final class ArgumentBytes {
  private static final int ESCAPE = 0xDC00;
  private static final int ASCII_END = 0x80;
  private static final int BYTE_END = 0x100;
  private static final char REPLACEMENT = '\uFFFD';

  private final Path process;
  private final Charset encoding;

  ArgumentBytes(Path process, Charset encoding) {
    this.process = process;
    this.encoding = encoding;
  }

  public static ArgumentBytes ofThisProcess() {
    return new ArgumentBytes(
        Path.of("/proc/self"), Charset.forName(System.getProperty("sun.jnu.encoding")));
  }

  /**
   * Returns the arguments of the main method with their bytes preserved.
   *
   * @throws IllegalArgumentException if bytes were lost and cannot be found
   */
  public List<String> arguments(List<String> decoded) {
    if (decoded.stream().allMatch(ArgumentBytes::isAscii)) {
      return decoded;
    }
    List<String> raw = read("cmdline");
    List<String> restored = new ArrayList<>();
    for (int i = 0; i < decoded.size(); i++) {
      // The JVM's own arguments come first.
      int index = raw.size() - decoded.size() + i;
      restored.add(restore("argument " + (i + 1), decoded.get(i), index < 0 ? "" : raw.get(index)));
    }
    return restored;
  }

  /** As {@link #arguments}, for the variables of etcd, etcdctl and Kvorum. */
  public Map<String, String> variables(Map<String, String> decoded) {
    Map<String, String> restored = new TreeMap<>(decoded);
    restored.replaceAll((name, value) -> {
      if (isAscii(value) || !(name.startsWith("ETCD") || name.startsWith("KVORUM_"))) {
        return value;
      }
      String raw =
          read("environ").stream()
              .filter(entry -> entry.startsWith(name + "="))
              .map(entry -> entry.substring(name.length() + 1))
              .findFirst()
              .orElse("");
      return restore(name, value, raw);
    });
    return restored;
  }

  /** Returns the bytes that the user gave as this argument or variable. */
  public static byte[] of(String argument) {
    return ofThisProcess().encode(argument);
  }

  byte[] encode(String argument) {
    if (isText(argument)) {
      return argument.getBytes(
          encoding.newEncoder().canEncode(argument) ? encoding : StandardCharsets.UTF_8);
    }
    byte[] bytes = new byte[argument.length()];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) argument.charAt(i);
    }
    return bytes;
  }

  /**
   * Returns a value that is used as text, such as a name or a path.
   *
   * @param what names the value in the error, which never quotes it
   * @throws IllegalArgumentException if the value is not valid in the locale's encoding
   */
  public static String requireText(String what, String value) {
    if (isText(value)) {
      return value;
    }
    throw new IllegalArgumentException(ofThisProcess().unrepresentable(what));
  }

  private String unrepresentable(String what) {
    return what
        + " contains characters that the locale of this process cannot represent (encoding "
        + encoding
        + "); "
        + (encoding.equals(StandardCharsets.UTF_8)
            ? "convert it to UTF-8"
            : "set LC_ALL to C.UTF-8 or another UTF-8 locale of this system");
  }

  private String restore(String what, String decoded, String raw) {
    if (raw.equals(new String(decoded.getBytes(encoding), StandardCharsets.ISO_8859_1))) {
      return decoded;
    }
    // An argument file of the JVM may have supplied the argument, so the two must be compared.
    if (!isAscii(raw) && asciiPart(raw).equals(asciiPart(decoded))) {
      StringBuilder escaped = new StringBuilder();
      raw.chars().forEach(c -> escaped.append((char) (c < ASCII_END ? c : ESCAPE + c)));
      return escaped.toString();
    }
    if (decoded.indexOf(REPLACEMENT) >= 0) {
      throw new IllegalArgumentException(
          unrepresentable(what) + ", or give a binary value on standard input");
    }
    return decoded;
  }

  /** Returns the entries of a file, with one char for each byte. The kernel limits its size. */
  private List<String> read(String file) {
    try {
      String[] entries =
          Files.readString(process.resolve(file), StandardCharsets.ISO_8859_1).split("\0", -1);
      return List.of(entries).subList(0, entries.length - 1);
    } catch (IOException notLinux) {
      return List.of();
    }
  }

  private static boolean isText(String value) {
    return value.codePoints().noneMatch(c -> c >= ESCAPE + ASCII_END && c < ESCAPE + BYTE_END);
  }

  private static boolean isAscii(String text) {
    return text.chars().allMatch(c -> c < ASCII_END);
  }

  private static String asciiPart(String text) {
    return text.replaceAll("\\P{ASCII}", "");
  }
}
