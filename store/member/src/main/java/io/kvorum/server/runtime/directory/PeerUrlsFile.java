package io.kvorum.server.runtime.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.files.WriteGuard;
import io.kvorum.server.base.ChecksummedFile;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The peer URLs of the other members, one on each line. A member that has lost its store finds its
 * peers by them, because the genesis and the flags do not name members that joined or moved later.
 * The list is only a hint, so a failure to keep it stops nothing.
 */
public final class PeerUrlsFile {
  private static final Log LOG = Log.of(PeerUrlsFile.class);

  private final ChecksummedFile file;

  public PeerUrlsFile(Path memberDirectory) {
    this.file = new ChecksummedFile(memberDirectory.resolve("peers"));
  }

  /** Returns no URLs if the file is missing or damaged. */
  List<String> read() throws IOException {
    return new String(file.read().orElse(new byte[0]), UTF_8).lines().toList();
  }

  /** Writes the file unless it has these URLs already. */
  public void update(List<String> urls, WriteGuard guard) {
    try {
      if (!urls.equals(read())) {
        guard.check();
        file.write(String.join("\n", urls).getBytes(UTF_8));
      }
    } catch (IOException failed) {
      LOG.warn(
          "cannot save the peers' URLs; a repair of the whole database may not find them",
          "file",
          file.path().toString(),
          "error",
          failed.toString());
    }
  }
}
