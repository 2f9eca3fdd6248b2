import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What the dynamic linker reads from a 64-bit, little-endian ELF file.
 *
 * @param architecture as images name it, or empty for one that Kvorum does not support
 * @param needed the symbol versions that the file needs, by library
 * @param defined the symbol versions that the file provides
 */
record Elf(
    String architecture,
    Optional<String> soname,
    Map<String, Set<String>> needed,
    Set<String> defined) {
  private static final int MAGIC = 0x464c457f;
  private static final short CLASS_64_LITTLE_ENDIAN = 0x0102;
  private static final int HEADER_BYTES = 64;
  private static final int SHT_DYNAMIC = 6;
  private static final int SHT_GNU_VERDEF = 0x6ffffffd;
  private static final int SHT_GNU_VERNEED = 0x6ffffffe;
  private static final long DT_NEEDED = 1;
  private static final long DT_SONAME = 14;
  private static final int VER_FLG_WEAK = 2;

  /** Returns nothing for a file of another format. */
  static Optional<Elf> parse(byte[] bytes) {
    ByteBuffer file = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    if (bytes.length < HEADER_BYTES
        || file.getInt(0) != MAGIC
        || file.getShort(4) != CLASS_64_LITTLE_ENDIAN) {
      return Optional.empty();
    }
    Optional<String> soname = Optional.empty();
    Map<String, Set<String>> needed = new TreeMap<>();
    Set<String> defined = new TreeSet<>();
    for (int i = 0; i < Short.toUnsignedInt(file.getShort(0x3c)); i++) {
      Section section = Section.at(file, i);
      switch (section.type()) {
        case SHT_DYNAMIC -> {
          section.tagged(DT_NEEDED).forEach(name -> needed.putIfAbsent(name, new TreeSet<>()));
          soname = section.tagged(DT_SONAME).stream().findFirst();
        }
        case SHT_GNU_VERNEED -> needed.putAll(section.neededVersions());
        case SHT_GNU_VERDEF -> defined.addAll(section.definedVersions());
        default -> {}
      }
    }
    String architecture =
        switch (file.getShort(0x12)) {
          case 62 -> "amd64";
          case 183 -> "arm64";
          default -> "";
        };
    return Optional.of(new Elf(architecture, soname, needed, defined));
  }

  /** The offsets are those of Elf64_Shdr, Elf64_Dyn, Elf64_Verneed and Elf64_Verdef in elf.h. */
  private record Section(ByteBuffer file, int type, int start, int size, int link, int entries) {
    static Section at(ByteBuffer file, int index) {
      int header = Math.toIntExact(file.getLong(0x28)) + index * file.getShort(0x3a);
      return new Section(
          file,
          file.getInt(header + 4),
          (int) file.getLong(header + 24),
          (int) file.getLong(header + 32),
          file.getInt(header + 40),
          file.getInt(header + 44));
    }

    Set<String> tagged(long tag) {
      Set<String> values = new TreeSet<>();
      for (int entry = start; entry < start + size; entry += 16) {
        if (file.getLong(entry) == tag) {
          values.add(stringOf(entry + 8));
        }
      }
      return values;
    }

    Map<String, Set<String>> neededVersions() {
      Map<String, Set<String>> libraries = new TreeMap<>();
      int entry = start;
      for (int i = 0; i < entries; i++) {
        Set<String> versions = new TreeSet<>();
        int version = entry + file.getInt(entry + 8);
        for (int j = 0; j < file.getShort(entry + 2); j++) {
          if ((file.getShort(version + 4) & VER_FLG_WEAK) == 0) {
            versions.add(stringOf(version + 8));
          }
          version += file.getInt(version + 12);
        }
        libraries.put(stringOf(entry + 4), versions);
        entry += file.getInt(entry + 12);
      }
      return libraries;
    }

    Set<String> definedVersions() {
      Set<String> versions = new TreeSet<>();
      int entry = start;
      for (int i = 0; i < entries; i++) {
        versions.add(stringOf(entry + file.getInt(entry + 12)));
        entry += file.getInt(entry + 16);
      }
      return versions;
    }

    /** Reads the string that the field at this position points to. */
    private String stringOf(int field) {
      int first = at(file, link).start() + file.getInt(field);
      int end = first;
      while (file.get(end) != 0) {
        end++;
      }
      return new String(file.array(), first, end - first, StandardCharsets.UTF_8);
    }
  }
}
