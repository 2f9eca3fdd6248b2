package io.kvorum.server.backup.repository;

import com.google.gson.JsonObject;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.JsonFields.MalformedException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;

/**
 * {@code repository.json}: what the place is.
 *
 * @param id 32 hexadecimal digits, random
 * @param keyCheck in encrypted repositories, what their key makes of the id
 * @param compressed whether new objects are compressed. It raises the format version, so that every command of an older release refuses the whole repository before it reads or changes anything.
 */
record RepositoryFile(String id, Instant createdAt, Optional<String> keyCheck, boolean compressed) {
  static final String NAME = "repository.json";
  static final int BYTES_MAX = JsonStream.PART_CHARS_MAX;

  private static final int FORMAT_PLAIN = 1;
  private static final int FORMAT_COMPRESSED = 2;
  private static final int ID_BYTES = 16;

  static RepositoryFile create(Optional<EncryptionKey> key, boolean compressed, SecureRandom random, Instant now) {
    byte[] bytes = new byte[ID_BYTES];
    random.nextBytes(bytes);
    String id = HexFormat.of().formatHex(bytes);
    return new RepositoryFile(id, now, key.map(k -> HexFormat.of().formatHex(k.check(id))), compressed);
  }

  RepositoryFile withCompression() {
    return new RepositoryFile(id, createdAt, keyCheck, true);
  }

  byte[] encode() {
    JsonObject json = new JsonObject();
    json.addProperty("formatVersion", compressed ? FORMAT_COMPRESSED : FORMAT_PLAIN);
    json.addProperty("id", id);
    json.addProperty("createdAt", createdAt.toString());
    json.addProperty("encrypted", keyCheck.isPresent());
    keyCheck.ifPresent(check -> json.addProperty("keyCheck", check));
    return json.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** A truncated file may be replaced. A whole one that cannot be decoded may be of a newer release, or of another program. */
  static boolean isWhole(byte[] document) {
    return new String(document, StandardCharsets.ISO_8859_1).strip().endsWith("}");
  }

  static RepositoryFile decode(byte[] document) throws BackupException {
    try {
      JsonFields json = JsonFields.parse(document);
      int version = json.smallNumber("formatVersion");
      if (version != FORMAT_PLAIN && version != FORMAT_COMPRESSED) {
        throw new BackupException(Reason.FAILED, NAME + ": format version " + version + " is not supported; this version of Kvorum reads format versions up to " + FORMAT_COMPRESSED);
      }
      String id = json.text("id");
      Instant createdAt = json.time("createdAt");
      Optional<String> keyCheck = json.flag("encrypted") ? Optional.of(json.hex("keyCheck")) : Optional.empty();
      json.end();
      return new RepositoryFile(id, createdAt, keyCheck, version == FORMAT_COMPRESSED);
    } catch (MalformedException e) {
      throw new ContentCorruptException(NAME, e.getMessage());
    }
  }

  /**
   * The key is this repository's, or neither has one.
   *
   * @throws BackupException {@code WRONG_KEY}
   */
  void check(Optional<EncryptionKey> key) throws BackupException {
    if (keyCheck.isPresent() != key.isPresent()) {
      throw new BackupException(
          Reason.WRONG_KEY, keyCheck.isPresent() ? "the repository is encrypted, but no encryption key was given; add --encryption-key-file" : "the repository is not encrypted, but an encryption key was given");
    }
    if (!accepts(key)) {
      throw new BackupException(Reason.WRONG_KEY, "the encryption key does not belong to this repository");
    }
  }

  boolean accepts(Optional<EncryptionKey> key) {
    return keyCheck.isPresent() == key.isPresent() && (key.isEmpty() || MessageDigest.isEqual(key.get().check(id), HexFormat.of().parseHex(keyCheck.get())));
  }
}
