package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;

/**
 * Translates between S3's versions and the generations of Google's XML API, which uses other names
 * in lists and in requests. Google has a header that selects S3's names, but it is reported to
 * refuse its own headers in a request with Amazon's signature.
 *
 * <p>Each value from a list of Google's gets a prefix, and only such values are sent back under
 * Google's names. Other servers are therefore not affected.
 */
final class S3GoogleGenerations implements ExecutionInterceptor {
  private static final String PREFIX = "google:";

  /** Google's elements, and those of S3. */
  private static final Map<String, String> ELEMENTS =
      Map.of(
          "Generation", "VersionId",
          "NextMarker", "NextKeyMarker",
          "NextGenerationMarker", "NextVersionIdMarker");

  /** S3's query parameters, and those of Google. */
  private static final Map<String, String> PARAMETERS =
      Map.of(
          "versionId", "generation",
          "key-marker", "marker",
          "version-id-marker", "generation-marker");

  static boolean isGeneration(String versionId) {
    return versionId.startsWith(PREFIX);
  }

  @Override
  public SdkHttpRequest modifyHttpRequest(
      Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
    SdkHttpRequest.Builder request = context.httpRequest().toBuilder();
    PARAMETERS.forEach((s3, google) ->
        context
            .httpRequest()
            .firstMatchingRawQueryParameter(s3)
            .filter(value -> value.startsWith(PREFIX))
            .ifPresent(value ->
                request
                    .removeQueryParameter(s3)
                    .putRawQueryParameter(google, value.substring(PREFIX.length()))));
    return request.build();
  }

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    return context.request() instanceof ListObjectVersionsRequest
        ? context.responseBody().map(S3GoogleGenerations::translate)
        : context.responseBody();
  }

  private static InputStream translate(InputStream body) {
    try (body) {
      String page = new String(body.readNBytes(S3ResponseLimit.LIST_BYTES_MAX + 1), UTF_8);
      if (!page.contains("<VersionId>") && !page.contains("<NextKeyMarker>")) {
        for (Map.Entry<String, String> names : ELEMENTS.entrySet()) {
          page =
              page.replace("<" + names.getKey() + ">", "<" + names.getValue() + ">" + PREFIX)
                  .replace("</" + names.getKey() + ">", "</" + names.getValue() + ">");
        }
      }
      return new ByteArrayInputStream(page.getBytes(UTF_8));
    } catch (IOException e) {
      throw RetryableException.create("the list of versions was interrupted", e);
    }
  }
}
