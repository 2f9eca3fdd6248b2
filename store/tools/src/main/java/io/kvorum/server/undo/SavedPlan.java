package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.files.CheckedFiles;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.base.Digests;
import io.kvorum.server.cli.KeyRange;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.security.DigestOutputStream;
import java.util.Arrays;
import java.util.zip.CRC32;
import picocli.CommandLine.Option;

/**
 * The changes of a run that is not atomic. After a compaction, they are the values' last copy.
 *
 * <p>The file has {@link #MAGIC}, the SHA-256 of the rest, a header that names the run, and the
 * changes. Version 0.7.0 saved only the changes.
 */
final class SavedPlan {
  static final long ANY_REVISION = -1;
  private static final byte[] MAGIC = "kvorum undo plan 1\n".getBytes(StandardCharsets.US_ASCII);
  private static final int CHECKSUM_BYTES = 32;
  private static final String DAMAGED =
      "are damaged; move the file away, and preview again with --from-backup or --from-wal";
  private static final String FOREIGN =
      "are of another cluster, KEY or --base-rev; use the command that their run has printed";

  @Option(names = "--plan", paramLabel = "FILE", description = "the changes of an interrupted run")
  Path file;

  @Option(
      names = "--accept-old-plan",
      description = "use changes that 0.7.0 saved without checksum")
  private boolean acceptOld;

  private long clusterId;
  private KeyRange target;
  private UserPrincipal user;
  private String prefix;
  private long base;
  private String request;

  /** Names the file after its run. Returns false if the given file is not of this run. */
  boolean bindTo(long clusterId, KeyRange target, long base) {
    this.clusterId = clusterId;
    this.target = target;
    this.base = base;
    prefix = "kvorum-undo-%x-%x-".formatted(clusterId, crc(target.key().concat(target.end())));
    String name = "%s%x-\\d+\\.plan".formatted(prefix, base);
    return file == null || String.valueOf(file.getFileName()).matches(name);
  }

  /**
   * Adopts the plan that an interrupted run of the same request has left, and returns the base
   * revision. Other users can write to the directory, so their files do not count.
   *
   * @param own a directory of this run beside the plans
   * @param revision that of the source, or {@link #ANY_REVISION}
   */
  long find(Path own, String description, long revision, boolean anyBase) throws IOException {
    user = Files.getOwner(own);
    request = "%010d".formatted(crc(ByteString.copyFromUtf8(description)));
    request += revision == ANY_REVISION ? "" : "%019d".formatted(revision);
    String glob = prefix + (anyBase ? "*" : Long.toHexString(base)) + "-" + request + "*.plan";
    try (var plans = Files.newDirectoryStream(own.toAbsolutePath().getParent(), glob)) {
      for (Path plan : plans) {
        if (file == null && isOwn(plan) && Files.size(plan) > 0) {
          file = plan;
          base = Long.parseLong(plan.getFileName().toString().split("-", -1)[4], 16);
        }
      }
    }
    return base;
  }

  private static long crc(ByteString bytes) {
    CRC32 crc = new CRC32();
    crc.update(bytes.toByteArray());
    return crc.getValue();
  }

  boolean exists() throws IOException {
    return file != null && CheckedFiles.exists(file);
  }

  private boolean isOwn(Path plan) throws IOException {
    return Files.getOwner(plan, LinkOption.NOFOLLOW_LINKS).equals(user);
  }

  private KeyValue header() {
    var header = KeyValue.newBuilder().setKey(target.key()).setValue(target.end());
    return header.setCreateRevision(clusterId).setModRevision(base).build();
  }

  /**
   * Saves a complete plan outside the directory that ends with the run, and returns that file.
   *
   * @param plan a sequence of delimited KeyValues, which stays as it is
   */
  Path keep(Path plan, Path directory) throws IOException {
    Path sealed = Files.createTempFile(plan.toAbsolutePath().getParent(), "sealed", "");
    try (FileChannel channel = FileChannel.open(sealed, StandardOpenOption.WRITE)) {
      channel.position(MAGIC.length + CHECKSUM_BYTES);
      var rest = new DigestOutputStream(Channels.newOutputStream(channel), Digests.sha256());
      header().writeDelimitedTo(rest);
      Files.copy(plan, rest);
      OutputStream start = Channels.newOutputStream(channel.position(0));
      start.write(MAGIC);
      start.write(rest.getMessageDigest().digest());
      channel.force(false);
    }
    String name = "%s%x-%s".formatted(prefix, base, request);
    file = exists() ? file : Files.createTempFile(directory, name, ".plan").toAbsolutePath();
    return Files.move(sealed, file, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Checks the whole file, and then returns its changes as a sequence of delimited KeyValues. */
  InputStream open() throws IOException {
    if (!isOwn(file)) {
      throw refusal("belong to another user; if you trust them, run the command as that user");
    }
    // The file is opened once, so that no other file can take its name after the checks.
    FileChannel channel = FileChannel.open(file, LinkOption.NOFOLLOW_LINKS);
    try {
      boolean sealed = Arrays.equals(from(channel, 0).readNBytes(MAGIC.length), MAGIC);
      long start = sealed ? checkSeal(channel) : 0;
      checkKeys(from(channel, start));
      if (!sealed && !acceptOld) {
        throw refusal("have no checksum; if 0.7.0 has saved them, add --accept-old-plan");
      }
      return from(channel, start);
    } catch (IOException refused) {
      channel.close();
      throw refused instanceof InvalidProtocolBufferException ? refusal(DAMAGED) : refused;
    }
  }

  /** Returns the position of the first change. */
  private long checkSeal(FileChannel channel) throws IOException {
    InputStream in = from(channel, MAGIC.length);
    byte[] expected = in.readNBytes(CHECKSUM_BYTES);
    var rest = new DigestOutputStream(OutputStream.nullOutputStream(), Digests.sha256());
    in.transferTo(rest);
    if (!Arrays.equals(expected, rest.getMessageDigest().digest())) {
      throw refusal(DAMAGED);
    }
    // This stream has no buffer, so the channel stops at the end of the header.
    channel.position(MAGIC.length + CHECKSUM_BYTES);
    if (!header().equals(KeyValue.parseDelimitedFrom(Channels.newInputStream(channel)))) {
      throw refusal(FOREIGN);
    }
    return channel.position();
  }

  private void checkKeys(InputStream changes) throws IOException {
    for (KeyValue change; (change = KeyValue.parseDelimitedFrom(changes)) != null; ) {
      if (!target.contains(change.getKey())) {
        throw refusal(FOREIGN);
      }
    }
  }

  private static InputStream from(FileChannel channel, long position) throws IOException {
    return new BufferedInputStream(Channels.newInputStream(channel.position(position)));
  }

  private IOException refusal(String why) {
    return new IOException("nothing was written, because the changes in " + file + " " + why);
  }

  void delete() throws IOException {
    if (file != null) {
      Files.deleteIfExists(file);
    }
  }
}
