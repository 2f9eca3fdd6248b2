package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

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
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/** A container of Azure Blob Storage, whose objects are block blobs. */
final class AzureStore implements Bucket {
  private static final String API_VERSION = "2021-12-02";
  private static final String LOCK_UNTIL = "x-ms-immutability-policy-until-date";
  private static final String LOCK_MODE = "x-ms-immutability-policy-mode";
  private static final String MISSING = "BlobNotFound";
  private static final int UPLOADS_MAX = 3;

  /** Azure needs two digits for the day, which the JDK's RFC 1123 format does not write. */
  private static final DateTimeFormatter HTTP_DATE =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
          .withZone(ZoneOffset.UTC);

  private final String container;
  private final String containerUrl;
  private final String prefix;
  private final InstantSource clock;
  private final RestClient client;

  /** The prefix is empty or ends with a slash. */
  AzureStore(
      String container,
      String prefix,
      S3Options options,
      RateLimit.Sleeper sleeper,
      InstantSource clock)
      throws IOException {
    String account = options.variable("AZURE_STORAGE_ACCOUNT");
    if (!account.matches("[a-z0-9]{3,24}")) {
      throw new IllegalArgumentException(
          "set --azure-account or AZURE_STORAGE_ACCOUNT to the name of the storage account, which"
              + " has 3 to 24 lowercase letters and digits");
    }
    this.container = container;
    this.containerUrl =
        RestRequest.baseUrl(
                "--azure-endpoint",
                options
                    .endpoint()
                    .map(URI::toString)
                    .orElse("https://" + account + ".blob.core.windows.net"))
            + "/"
            + container;
    this.prefix = prefix;
    this.clock = clock;
    this.client =
        new RestClient(
            new Proxies(options.environment()),
            StorageTrust.forStorage(options),
            AzureCredentials.of(account, containerUrl, options, sleeper, clock),
            sleeper);
  }

  @Override
  public Optional<StoredObject> find(String name) throws IOException {
    RestResponse response = send("find", name, blob("HEAD", name));
    if (code(response).equals(MISSING)) {
      return Optional.empty();
    }
    return Optional.of(
        require(response)
            .parse(() ->
                new StoredObject(
                    name,
                    Long.parseLong(response.header("Content-Length")),
                    time(response.header("Last-Modified")),
                    response.header("x-ms-access-tier").equals("Archive"))));
  }

  @Override
  public InputStream open(String name) throws IOException {
    return download(name, "");
  }

  @Override
  public InputStream openVersion(ObjectVersion version) throws IOException {
    return download(version.object().name(), version.id());
  }

  private InputStream download(String name, String version) throws IOException {
    RestRequest request = blob("GET", name).parameter("versionid", version);
    return new RangeDownload(range -> {
      RestResponse response = send("read", name, request.header("x-ms-range", range));
      return response.status() == RangeDownload.NOT_SATISFIABLE ? response : require(response);
    });
  }

  @Override
  public void put(String name, Content content) throws IOException {
    RestResponse response = upload(name, content);
    // Another writer that commits the same blob discards this upload's blocks.
    for (int i = 1; i < UPLOADS_MAX && code(response).equals("InvalidBlockList"); i++) {
      response = upload(name, content);
    }
    require(response);
  }

  /** Returns the response to the request that creates the blob. */
  private RestResponse upload(String name, Content content) throws IOException {
    try (UploadParts parts = new UploadParts(content, UploadParts.PART_BYTES, uri(name))) {
      if (content.bytes() <= UploadParts.PART_BYTES) {
        return write(name, blob("PUT", name).header("x-ms-blob-type", "BlockBlob"), parts.next());
      }
      StringBuilder list =
          new StringBuilder("<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList>");
      while (parts.hasNext()) {
        // Random ids keep the blocks of two writers apart, who encrypt with different salts.
        String id =
            Base64.getEncoder().encodeToString(UUID.randomUUID().toString().getBytes(UTF_8));
        require(
            write(
                name,
                blob("PUT", name).parameter("comp", "block").parameter("blockid", id),
                parts.next()));
        list.append("<Latest>").append(id).append("</Latest>");
      }
      return send(
          "write",
          name,
          blob("PUT", name)
              .parameter("comp", "blocklist")
              .body("application/xml", (list + "</BlockList>").getBytes(UTF_8)));
    }
  }

  private RestResponse write(String name, RestRequest request, byte[] bytes) throws IOException {
    return send(
        "write",
        name,
        request
            .header("Content-MD5", UploadParts.contentMd5(bytes))
            .body("application/octet-stream", bytes));
  }

  @Override
  public List<StoredObject> list(String name) throws IOException {
    return listPages(name, "").stream()
        .map(ObjectVersion::object)
        .sorted(Comparator.comparing(StoredObject::name))
        .toList();
  }

  /** The id of a version is its time. */
  @Override
  public List<ObjectVersion> versions() throws IOException {
    return listPages("", "versions").stream()
        .sorted(
            Comparator.comparing((ObjectVersion version) -> version.object().modified())
                .thenComparing(ObjectVersion::id))
        .toList();
  }

  private List<ObjectVersion> listPages(String name, String include) throws IOException {
    RestRequest request =
        containerRequest()
            .parameter("comp", "list")
            .parameter("prefix", prefix + name)
            .parameter("include", include)
            .parameter("maxresults", "1000");
    List<ObjectVersion> found = new ArrayList<>();
    ListingLimit limit = new ListingLimit(uri(name));
    while (true) {
      limit.addPage();
      RestResponse response = require(send("list", name, request));
      AzureListPage page = response.parse(() -> AzureListPage.parse(response.body(), prefix));
      for (ObjectVersion blob : page.blobs()) {
        found.add(limit.add(blob));
      }
      if (page.nextMarker().isEmpty()) {
        return found;
      }
      request.parameter("marker", page.nextMarker());
    }
  }

  @Override
  public void delete(String name) throws IOException {
    RestResponse response = send("delete", name, blob("DELETE", name));
    if (!code(response).equals(MISSING)) {
      require(response);
    }
  }

  @Override
  public Optional<ObjectLock> lock(String name) throws IOException {
    RestResponse response =
        require(send("read the lock", name, blob("HEAD", name))).requireObject();
    if (!response.header(LOCK_UNTIL).isEmpty()) {
      String mode = response.header(LOCK_MODE).equalsIgnoreCase("locked") ? "Locked" : "Unlocked";
      return Optional.of(
          new ObjectLock(response.parse(() -> time(response.header(LOCK_UNTIL))), mode));
    }
    // A SAS token may not be allowed to ask, and the response then has neither header.
    RestResponse policy = send("read the immutability policy", "", containerRequest());
    if (Boolean.parseBoolean(policy.header("x-ms-has-immutability-policy"))
        && !Boolean.parseBoolean(policy.header("x-ms-immutable-storage-with-versioning-enabled"))) {
      throw new BackupException(
          Reason.FAILED,
          uri("")
              + ": a container-level policy cannot be extended for single blobs; enable"
              + " version-level immutability");
    }
    return Optional.empty();
  }

  @Override
  public void extendLock(String name, ObjectLock lock) throws IOException {
    require(
        send(
            "extend the lock, which needs the role Storage Blob Data Owner",
            name,
            blob("PUT", name)
                .parameter("comp", "immutabilityPolicies")
                .header(LOCK_UNTIL, HTTP_DATE.format(lock.until()))
                .header(LOCK_MODE, lock.mode())));
  }

  /** Azure discards uncommitted blocks after a week. */
  @Override
  public int removePartial(Instant before) {
    return 0;
  }

  @Override
  public String uri(String name) {
    return "azblob://" + container + "/" + prefix + name;
  }

  @Override
  public void close() {
    client.close();
  }

  static Instant time(String httpDate) {
    return DateTimeFormatter.RFC_1123_DATE_TIME.parse(httpDate, Instant::from);
  }

  private RestRequest containerRequest() {
    return new RestRequest("GET", containerUrl).parameter("restype", "container");
  }

  private RestRequest blob(String method, String name) {
    return new RestRequest(method, containerUrl + "/" + prefix + ObjectNames.object(name));
  }

  /** Azure accepts a date for 15 minutes, which is longer than all attempts take. */
  private RestResponse send(String action, String name, RestRequest request) throws IOException {
    return client.send(
        uri(name) + ": " + action,
        request
            .header("x-ms-version", API_VERSION)
            .header("x-ms-date", HTTP_DATE.format(clock.instant())));
  }

  private static String code(RestResponse response) {
    return response.header("x-ms-error-code");
  }

  private static RestResponse require(RestResponse response) throws BackupException {
    if (response.isSuccess()) {
      return response;
    }
    String id = response.header("x-ms-request-id");
    String detail = code(response) + (id.isEmpty() ? "" : " (request " + id + ")");
    throw switch (code(response)) {
      case MISSING -> new BackupException(Reason.NOT_FOUND, response.describe(detail));
      case "BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold", "SnapshotsPresent" ->
          new ObjectLockedException(response.describe(detail));
      case "AuthorizationPermissionMismatch" ->
          response.failure(detail + "; check the identity's roles on the container");
      default -> response.failure(detail);
    };
  }
}
