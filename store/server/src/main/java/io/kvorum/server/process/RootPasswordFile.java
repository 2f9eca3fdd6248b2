package io.kvorum.server.process;

import io.kvorum.client.LimitedInput;
import io.kvorum.client.TextFile;
import io.kvorum.server.auth.RequiredAuth;
import io.kvorum.server.logging.Log;
import io.kvorum.server.runtime.directory.StartException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the root password with which a member enables authentication when it starts.
 *
 * <p>The setting is an environment variable because releases that do not know it ignore it, whereas
 * they refuse an unknown flag. The operator can therefore set it for every version.
 */
final class RootPasswordFile {
  static final String VARIABLE = "KVORUM_AUTH_ROOT_PASSWORD_FILE";

  private static final Log LOG = Log.of(RootPasswordFile.class);

  private RootPasswordFile() {}

  /**
   * Returns the file's whole content, as a client that reads the same Secret would send it.
   *
   * @throws StartException if the variable is set and names no usable password
   */
  static Optional<String> read(Map<String, String> environment) throws StartException {
    String file = environment.getOrDefault(VARIABLE, "");
    if (file.isEmpty()) {
      return Optional.empty();
    }
    try {
      String password = TextFile.read(Path.of(file));
      if (password.isBlank() || !RequiredAuth.isUsable(password)) {
        throw refusal(file + " must contain a password of 1 to 72 bytes");
      }
      if (!password.equals(password.strip())) {
        LOG.warn(
            "root's password includes the newline or the spaces at the ends of its file."
                + " --password-file logs in with this file, but a typed password does not. To"
                + " remove them, write the file with printf %s and restart the member",
            "path", file);
      }
      return Optional.of(password);
    } catch (NoSuchFileException missing) {
      throw refusal(file + " does not exist; create it, or unset the variable");
    } catch (LimitedInput.TooLargeException tooLarge) {
      throw refusal(tooLarge.getMessage());
    } catch (IOException unreadable) {
      throw refusal(file + " cannot be read: " + unreadable);
    }
  }

  private static StartException refusal(String why) {
    return new StartException("cannot use " + VARIABLE, why);
  }
}
