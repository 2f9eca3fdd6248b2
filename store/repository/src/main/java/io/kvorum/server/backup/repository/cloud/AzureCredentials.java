package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.client.LimitedInput;
import io.kvorum.client.TextFile;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.FileErrorText;
import io.kvorum.server.backup.repository.RateLimit;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Chooses how requests to Azure are signed: by account key, SAS token or workload identity. */
final class AzureCredentials {
  private static final String HMAC = "HmacSHA256";
  private static final Pattern BROKEN_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");

  /** The standard headers of a Shared Key signature, in its order. */
  private static final List<String> SIGNED_HEADERS =
      List.of(
          "content-encoding",
          "content-language",
          "content-length",
          "content-md5",
          "content-type",
          "date",
          "if-modified-since",
          "if-match",
          "if-none-match",
          "if-unmodified-since",
          "range");

  private AzureCredentials() {}

  static RestClient.Signer of(
      String account,
      String endpoint,
      S3Options options,
      RateLimit.Sleeper sleeper,
      InstantSource clock)
      throws BackupException {
    String key = options.variable("AZURE_STORAGE_KEY");
    if (!key.isEmpty()) {
      SecretKeySpec decoded = decode(key);
      return request ->
          request.header(
              "Authorization", "SharedKey " + account + ":" + signature(account, decoded, request));
    }
    Proxies proxies = new Proxies(options.environment());
    proxies.requireConfidential("--azure-endpoint", endpoint);
    String sas = options.variable("AZURE_STORAGE_SAS_TOKEN").replaceFirst("^\\?", "");
    if (!sas.isEmpty()) {
      if (BROKEN_ESCAPE.matcher(sas).find()) {
        throw new BackupException(
            Reason.DESTINATION_UNAVAILABLE,
            "AZURE_STORAGE_SAS_TOKEN is not a URL query; set it to the token as Azure shows it");
      }
      return request -> request.query(sas);
    }
    for (String name :
        List.of("AZURE_FEDERATED_TOKEN_FILE", "AZURE_CLIENT_ID", "AZURE_TENANT_ID")) {
      if (options.variable(name).isEmpty()) {
        throw new BackupException(
            Reason.DESTINATION_UNAVAILABLE,
            "no credentials for Azure, because "
                + name
                + " is not set; enable workload identity and annotate the ServiceAccount with"
                + " azure.workload.identity/client-id, or set AZURE_STORAGE_KEY or"
                + " AZURE_STORAGE_SAS_TOKEN");
      }
    }
    String authority = options.variable("AZURE_AUTHORITY_HOST");
    String url =
        RestRequest.baseUrl(
                "AZURE_AUTHORITY_HOST",
                authority.isEmpty() ? "https://login.microsoftonline.com" : authority)
            + "/"
            + RestRequest.encode(options.variable("AZURE_TENANT_ID"))
            + "/oauth2/v2.0/token";
    proxies.requireConfidential("AZURE_AUTHORITY_HOST", url);
    return new AccessTokens(
        new RestClient(proxies, StorageTrust.forTokenServices(options), _ -> {}, sleeper),
        () -> tokenRequest(url, options),
        "check that client "
            + options.variable("AZURE_CLIENT_ID")
            + " has a federated credential for this ServiceAccount",
        clock);
  }

  /** Reads the ServiceAccount's token each time, because the kubelet rotates it. */
  private static RestRequest tokenRequest(String url, S3Options options) throws BackupException {
    Path file = Path.of(options.variable("AZURE_FEDERATED_TOKEN_FILE"));
    try {
      Map<String, String> form =
          Map.of(
              "grant_type", "client_credentials",
              "scope", "https://storage.azure.com/.default",
              "client_id", options.variable("AZURE_CLIENT_ID"),
              "client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
              "client_assertion", TextFile.read(file).strip());
      return new RestRequest("POST", url)
          .body("application/x-www-form-urlencoded", RestRequest.form(form).getBytes(UTF_8));
    } catch (LimitedInput.TooLargeException e) {
      throw new BackupException(
          Reason.DESTINATION_UNAVAILABLE, "AZURE_FEDERATED_TOKEN_FILE " + e.getMessage());
    } catch (IOException e) {
      throw new BackupException(
          Reason.DESTINATION_UNAVAILABLE,
          "cannot read AZURE_FEDERATED_TOKEN_FILE " + file + ": " + FileErrorText.reason(e));
    }
  }

  private static SecretKeySpec decode(String key) throws BackupException {
    try {
      return new SecretKeySpec(Base64.getDecoder().decode(key), HMAC);
    } catch (IllegalArgumentException e) {
      throw new BackupException(
          Reason.DESTINATION_UNAVAILABLE,
          "AZURE_STORAGE_KEY is not base64; set it to an access key of the storage account");
    }
  }

  private static String signature(String account, SecretKeySpec key, RestRequest request) {
    Map<String, String> headers = new TreeMap<>(request.headers);
    if (request.body.length > 0) {
      headers.put("content-length", Integer.toString(request.body.length));
    }
    List<String> lines = new ArrayList<>(List.of(request.method));
    SIGNED_HEADERS.forEach(name -> lines.add(headers.getOrDefault(name, "")));
    headers.keySet().stream()
        .filter(name -> name.startsWith("x-ms-"))
        .forEach(name -> lines.add(name + ":" + headers.get(name)));
    lines.add("/" + account + request.uri().getRawPath());
    request.parameters.forEach((name, value) -> lines.add(name + ":" + value));
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(key);
      return Base64.getEncoder()
          .encodeToString(mac.doFinal(String.join("\n", lines).getBytes(UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(HMAC + " is part of every runtime", e);
    }
  }
}
