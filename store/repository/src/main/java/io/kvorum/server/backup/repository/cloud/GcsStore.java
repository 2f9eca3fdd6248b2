package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Bucket;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.ObjectLock;
import io.kvorum.server.backup.repository.ObjectLockedException;
import io.kvorum.server.backup.repository.ObjectNames;
import io.kvorum.server.backup.repository.ObjectVersion;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.StoredObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A bucket of Google Cloud Storage, reached through the JSON API with access tokens. */
final class GcsStore implements Bucket {
  private static final int RESUME_INCOMPLETE = 308;
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final int GONE = 410;
  private static final int SESSIONS_MAX = 3;

  private static final Set<String> PAGE_FIELDS =
      Set.of("kind", "items", "prefixes", "nextPageToken");
  private static final String JSON = "application/json";
  private static final Pattern REASON = Pattern.compile("\"reason\":\\s*\"(\\w{1,60})\"");

  /** Google also reports locks with the general reason "forbidden". */
  private static final Pattern LOCKED =
      Pattern.compile(
          "(retentionPolicyNotMet|objectUnderActiveHold|cannot be deleted(,| or) overwritten)");

  private final String endpoint;
  private final String bucket;
  private final String prefix;
  private final RestClient client;

  /** The prefix is empty or ends with a slash. */
  GcsStore(
      String bucket,
      String prefix,
      S3Options options,
      RateLimit.Sleeper sleeper,
      InstantSource clock)
      throws IOException {
    this.endpoint =
        RestRequest.baseUrl(
            "--gcs-endpoint",
            options.endpoint().map(URI::toString).orElse("https://storage.googleapis.com"));
    this.bucket = bucket;
    this.prefix = prefix;
    Proxies proxies = new Proxies(options.environment());
    proxies.requireConfidential("--gcs-endpoint", endpoint);
    String file = options.variable("GOOGLE_APPLICATION_CREDENTIALS");
    RestClient.Signer signer =
        file.isEmpty()
            ? tokens(options, sleeper, clock)
            : new GoogleCredentialsFile(file, options, sleeper);
    this.client = new RestClient(proxies, StorageTrust.forStorage(options), signer, sleeper);
  }

  private static AccessTokens tokens(
      S3Options options, RateLimit.Sleeper sleeper, InstantSource clock) {
    String hmac = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to an HMAC key";
    String host = options.variable("GCE_METADATA_HOST");
    String url =
        RestRequest.baseUrl(
                "GCE_METADATA_HOST",
                "http://" + (host.isEmpty() ? "metadata.google.internal" : host))
            + "/computeMetadata/v1/instance/service-accounts/default/token";
    // A proxy would get the token of its own machine.
    RestClient direct = new RestClient(new Proxies(Map.of()), sleeper);
    return new AccessTokens(
        direct,
        () -> new RestRequest("GET", url).header("Metadata-Flavor", "Google"),
        "check the ServiceAccount and that its node pool has Workload Identity, or " + hmac,
        clock);
  }

  @Override
  public Optional<StoredObject> find(String name) throws IOException {
    RestResponse response = send("find", name, object("GET", name));
    return isMissing(response)
        ? Optional.empty()
        : Optional.of(require(response).json(this::version).object());
  }

  /** The time "updated" would also change with the lock. */
  private ObjectVersion version(JsonObject json) {
    return new ObjectVersion(
        new StoredObject(
            json.get("name").getAsString().substring(prefix.length()),
            json.get("size").getAsLong(),
            Instant.parse(json.get("timeCreated").getAsString())),
        json.get("generation").getAsString());
  }

  @Override
  public InputStream open(String name) throws IOException {
    return download(name, "");
  }

  @Override
  public InputStream openVersion(ObjectVersion version) throws IOException {
    return download(version.object().name(), version.id());
  }

  private InputStream download(String name, String generation) throws IOException {
    RestRequest request =
        object("GET", name).parameter("alt", "media").parameter("generation", generation);
    return new RangeDownload(range -> {
      RestResponse response = send("read", name, request.header("Range", range));
      if (isMissing(response)) {
        throw new BackupException(Reason.NOT_FOUND, response.describe("no such object"));
      }
      return response.status() == RangeDownload.NOT_SATISFIABLE ? response : require(response);
    });
  }

  @Override
  public void put(String name, Content content) throws IOException {
    for (int session = 1; ; session++) {
      RestResponse response = upload(name, content);
      boolean lost = response.status() == GONE || response.status() == NOT_FOUND;
      if (!lost || session == SESSIONS_MAX) {
        require(response);
        return;
      }
    }
  }

  /** Uploads the content in a new session, and returns the response that ended the session. */
  private RestResponse upload(String name, Content content) throws IOException {
    String url = endpoint + "/upload/storage/v1/b/" + bucket + "/o";
    RestRequest start =
        new RestRequest("POST", url)
            .parameter("uploadType", "resumable")
            .parameter("name", prefix + ObjectNames.object(name));
    RestResponse started = require(send("write", name, start));
    // Only the query is used, because the session's host may bypass a private endpoint.
    RestRequest request =
        started.parse(() ->
            new RestRequest("PUT", url)
                .query(URI.create(started.header("Location")).getRawQuery()));
    MessageDigest md5 = UploadParts.md5();
    try (UploadParts parts = new UploadParts(content, UploadParts.PART_BYTES, uri(name))) {
      long offset = 0;
      while (true) {
        byte[] part = parts.next();
        md5.update(part);
        if (!parts.hasNext()) {
          request.header("X-Goog-Hash", "md5=" + Base64.getEncoder().encodeToString(md5.digest()));
        }
        RestResponse response = putPart(name, request, part, offset, content.bytes());
        if (!parts.hasNext() || !(response.isSuccess() || response.status() == RESUME_INCOMPLETE)) {
          return response;
        }
        offset += part.length;
      }
    }
  }

  /** The server may keep only the beginning of a part, and ignores bytes that it already has. */
  private RestResponse putPart(
      String name, RestRequest request, byte[] part, long offset, long total) throws IOException {
    long end = offset + part.length;
    long from = offset;
    for (int attempt = 1; ; attempt++) {
      request.header(
          "Content-Range", "bytes " + (from == end ? "*" : from + "-" + (end - 1)) + "/" + total);
      request.body(
          "application/octet-stream",
          from == offset ? part : Arrays.copyOfRange(part, (int) (from - offset), part.length));
      RestResponse response = send("write", name, request);
      if (response.status() != RESUME_INCOMPLETE) {
        return response;
      }
      String kept = response.header("Range");
      from =
          kept.isEmpty()
              ? 0
              : response.parse(() -> Long.parseLong(kept.substring(kept.indexOf('-') + 1)) + 1);
      if (from == end && end < total) {
        return response;
      }
      if (from < offset || from > end || attempt == RestClient.ATTEMPTS_MAX) {
        throw response.failure(
            "but the upload is stuck at byte " + from + " of " + total + "; try again");
      }
    }
  }

  @Override
  public List<StoredObject> list(String name) throws IOException {
    return listPages(name, false).stream()
        .map(ObjectVersion::object)
        .sorted(Comparator.comparing(StoredObject::name))
        .toList();
  }

  @Override
  public List<ObjectVersion> versions() throws IOException {
    return listPages("", true).stream()
        .sorted(Comparator.comparing(version -> version.object().modified()))
        .toList();
  }

  private List<ObjectVersion> listPages(String name, boolean versions) throws IOException {
    RestRequest request =
        new RestRequest("GET", bucketUrl() + "/o")
            .parameter("prefix", prefix + name)
            .parameter("versions", Boolean.toString(versions))
            .parameter("maxResults", "1000")
            .parameter("fields", "nextPageToken,items(name,size,timeCreated,generation)");
    List<ObjectVersion> found = new ArrayList<>();
    ListingLimit limit = new ListingLimit(uri(name));
    while (true) {
      limit.addPage();
      List<ObjectVersion> items = new ArrayList<>();
      String next =
          require(send("list", name, request))
              .json(json -> {
                if (!PAGE_FIELDS.containsAll(json.keySet())) {
                  throw new IllegalArgumentException("not a list of objects");
                }
                if (json.has("items")) {
                  json.getAsJsonArray("items")
                      .forEach(item -> items.add(version(item.getAsJsonObject())));
                }
                return text(json, "nextPageToken").orElse("");
              });
      for (ObjectVersion item : items) {
        found.add(limit.add(item));
      }
      if (next.isEmpty()) {
        // A name with a final slash is a folder that the console has made.
        return found.stream().filter(version -> !version.object().name().endsWith("/")).toList();
      }
      request.parameter("pageToken", next);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    RestResponse response = send("delete", name, object("DELETE", name));
    if (!isMissing(response)) {
      require(response);
    }
  }

  @Override
  public Optional<ObjectLock> lock(String name) throws IOException {
    RestResponse response = require(send("read the lock", name, object("GET", name)));
    Optional<Instant> until =
        response.json(json ->
            Stream.of(
                    text(json, "retentionExpirationTime"),
                    text(json, "retention", "retainUntilTime"))
                .flatMap(Optional::stream)
                .map(Instant::parse)
                .max(Comparator.naturalOrder()));
    if (until.isEmpty()) {
      return Optional.empty();
    }
    Optional<String> mode = response.json(json -> text(json, "retention", "mode"));
    return Optional.of(new ObjectLock(until.get(), mode.isPresent() ? mode.get() : modeOfPolicy()));
  }

  private String modeOfPolicy() throws IOException {
    RestResponse response =
        require(
            send(
                "read the retention policy, which needs storage.buckets.get",
                "",
                new RestRequest("GET", bucketUrl())));
    return response
            .json(json -> text(json, "retentionPolicy", "isLocked"))
            .equals(Optional.of("true"))
        ? "Locked"
        : "Unlocked";
  }

  @Override
  public void extendLock(String name, ObjectLock lock) throws IOException {
    JsonObject retention = new JsonObject();
    retention.addProperty("mode", lock.mode());
    retention.addProperty("retainUntilTime", lock.until().toString());
    JsonObject patch = new JsonObject();
    patch.add("retention", retention);
    require(
        send(
            "extend the lock, which needs a bucket with object retention and"
                + " storage.objects.setRetention",
            name,
            object("PATCH", name)
                .parameter("projection", "noAcl")
                .body(JSON, patch.toString().getBytes(UTF_8))));
  }

  /** Google discards an unfinished upload after a week. */
  @Override
  public int removePartial(Instant before) {
    return 0;
  }

  @Override
  public String uri(String name) {
    return "gs://" + bucket + "/" + prefix + name;
  }

  @Override
  public void close() {
    client.close();
  }

  private static Optional<String> text(JsonObject json, String... path) {
    Optional<JsonElement> at = Optional.of(json);
    for (String field : path) {
      at = at.map(parent -> parent.getAsJsonObject().get(field));
    }
    return at.map(JsonElement::getAsString);
  }

  private String bucketUrl() {
    return endpoint + "/storage/v1/b/" + bucket;
  }

  private RestRequest object(String method, String name) {
    return new RestRequest(
        method, bucketUrl() + "/o/" + RestRequest.encode(prefix + ObjectNames.object(name)));
  }

  private RestResponse send(String action, String name, RestRequest request) throws IOException {
    return client.send(uri(name) + ": " + action, request);
  }

  /** Only the message tells a missing object from a missing bucket, or from a proxy's page. */
  private static boolean isMissing(RestResponse response) {
    return response.status() == NOT_FOUND
        && !response.text().contains("bucket does not exist")
        && (response.text().contains("No such object")
            || !response.text().stripLeading().startsWith("<"));
  }

  private static RestResponse require(RestResponse response) throws BackupException {
    if (response.isSuccess()) {
      return response;
    }
    String reason = response.find(REASON);
    if (response.status() == FORBIDDEN && !response.find(LOCKED).isEmpty()) {
      throw new ObjectLockedException(response.describe(reason));
    }
    throw response.failure(
        reason
            + switch (response.status()) {
              case FORBIDDEN -> "; check the identity's roles on the bucket";
              case NOT_FOUND -> "; check that the bucket exists";
              default -> "";
            });
  }
}
