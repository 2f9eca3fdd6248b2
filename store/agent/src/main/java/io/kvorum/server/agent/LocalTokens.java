package io.kvorum.server.agent;

import io.kvorum.client.TokenFile;
import io.kvorum.server.base.Digests;
import io.kvorum.server.base.FileIdentity;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The tokens of local callers: the lines of a file, any of which lets in, so that one can be replaced without a gap. The file is looked at twice a second; calls that came
 * with a token which is no longer in it are ended. A file that cannot be read or is half-written leaves the former tokens in force; one without tokens lets nobody in.
 */
final class LocalTokens {
  private static final Log LOG = Log.of(LocalTokens.class);

  /** A file that stays empty for so many looks, or ten seconds, was emptied to revoke its tokens. */
  static final int REVOKING_LOOKS = 20;

  private final Path file;
  private final Map<Runnable, byte[]> calls = new ConcurrentHashMap<>();
  private volatile List<byte[]> digests;

  // After the constructor, only the thread that looks uses the remaining fields.
  private Version inUse;
  private Version seen;
  private int unchangedLooks;
  private boolean complained;
  private int unreadable;

  /**
   * @throws IOException when the file cannot be read
   */
  LocalTokens(Path file) throws IOException {
    this.file = file;
    take(read());
  }

  private record Version(FileIdentity identity, String text) {
    /** A cut between two lines is how a token is removed, so it is no evidence. */
    boolean isCutFrom(Version whole) {
      String removed = whole.text.startsWith(text) ? whole.text.substring(text.length()) : "";
      return identity.equals(whole.identity) && !text.endsWith("\n") && !removed.isBlank() && (text.isEmpty() || !removed.matches("(?s)\\R.*"));
    }

    @Override
    public String toString() {
      return identity.toString();
    }
  }

  private Version read() throws IOException {
    return new Version(FileIdentity.of(file), TokenFile.text(file));
  }

  private void take(Version version) {
    inUse = version;
    List<String> all = TokenFile.tokensIn(version.text).toList();
    List<String> readable = all.stream().filter(token -> token.indexOf('\uFFFD') < 0 && token.indexOf(0) < 0).toList();
    if (all.size() - readable.size() > unreadable) {
      LOG.warn("ignoring local tokens that are not UTF-8 text; save the file as UTF-8", "file", file.toString());
    }
    unreadable = all.size() - readable.size();
    digests = readable.stream().map(LocalTokens::digest).toList();
  }

  private static byte[] digest(String token) {
    return Digests.sha256().digest(token.getBytes(StandardCharsets.UTF_8));
  }

  /** Looks at the file. */
  void look() {
    try {
      Version before = seen;
      seen = read();
      unchangedLooks = seen.equals(before) ? Math.min(unchangedLooks + 1, REVOKING_LOOKS) : 0;
      if (seen.isCutFrom(inUse) && !(seen.text.isEmpty() && unchangedLooks == REVOKING_LOOKS)) {
        throw new IOException("the file looks half-written; write it in full, or leave it empty for ten seconds to remove all tokens");
      }
      // A writer may be between two lines, so a change must be there at two looks.
      if (unchangedLooks > 0) {
        take(seen);
      }
      complained = false;
    } catch (IOException e) {
      if (!complained) {
        complained = true;
        LOG.warn("cannot read the file with the local tokens; keeping the previous ones", "file", file.toString(), "error", String.valueOf(e.getMessage()));
      }
      return;
    }
    calls.forEach(
        (end, digest) -> {
          if (!knows(digest) && calls.remove(end) != null) {
            end.run();
          }
        });
  }

  boolean isValid(String token) {
    return knows(digest(token));
  }

  /** In the same time for all: by digest, so that neither content nor length shows. */
  private boolean knows(byte[] digest) {
    boolean known = false;
    for (byte[] each : digests) {
      known |= MessageDigest.isEqual(each, digest);
    }
    return known;
  }

  /**
   * Takes note of a call.
   *
   * @param end ends it when its token has been taken away
   */
  void began(String token, Runnable end) {
    byte[] digest = digest(token);
    calls.put(end, digest);
    if (!knows(digest) && calls.remove(end) != null) {
      end.run();
    }
  }

  void ended(Runnable end) {
    calls.remove(end);
  }
}
