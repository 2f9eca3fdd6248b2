package io.kvorum.server.load;

import com.google.protobuf.ByteString;

/**
 * Finds the prefix under which a key is counted: its first two directories. It takes a third where
 * Kubernetes needs one to name a resource type, which is after an API group and after {@code
 * services}.
 */
final class KeyPrefix {
  static final ByteString NO_DIRECTORY = ByteString.copyFromUtf8("*");
  static final int BYTES_MAX = 160;

  private static final ByteString SERVICES = ByteString.copyFromUtf8("/registry/services/");

  private KeyPrefix() {}

  /** The result shares the key's memory. It is empty for an empty key. */
  static ByteString of(ByteString key) {
    int length = length(key);
    return length > 0 || key.isEmpty() ? key.substring(0, length) : NO_DIRECTORY;
  }

  /** Returns the length of the prefix, or 0 for a key without a directory. */
  static int length(ByteString key) {
    int size = Math.min(key.size(), BYTES_MAX);
    int end = 0;
    int directories = 0;
    boolean group = false;
    for (int i = 1; i < size; i++) {
      byte letter = key.byteAt(i);
      if (letter == '.' && directories == 1) {
        group = true;
      } else if (letter == '/') {
        end = i + 1;
        directories++;
        group |= end == SERVICES.size() && key.startsWith(SERVICES);
        if (directories == (group ? 3 : 2)) {
          break;
        }
      }
    }
    return end;
  }
}
