package io.kvorum.server.backup.repository.cloud;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.ObjectLockedException;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.exception.SdkServiceException;

/**
 * Describes failures of object storage for users. The server's own message is omitted, because it
 * may repeat secret parts of the request.
 */
final class S3Failures {
  private static final int NOT_FOUND = 404;
  private static final Pattern REGION = Pattern.compile("[a-z0-9-]{1,40}");

  /** Google and Cloudflare refuse to change a locked object, where S3 adds a version. */
  private static final Set<String> LOCKED =
      Set.of("RetentionPolicyNotMet", "ObjectUnderActiveHold", "ObjectLockedByBucketPolicy");

  private S3Failures() {}

  /**
   * @param where the beginning of the message
   * @param region the region that the request was sent to
   */
  static BackupException of(String where, SdkException failure, String region) {
    if (failure instanceof AwsServiceException answer && LOCKED.contains(code(answer).strip())) {
      return new ObjectLockedException(where + why(failure));
    }
    // S3 also returns 404 for a missing bucket or user.
    boolean missing =
        failure instanceof AwsServiceException answer
            && answer.statusCode() == NOT_FOUND
            && code(answer).equals(" NoSuchKey");
    String regionHint =
        failure instanceof AwsServiceException answer ? regionHint(answer, region) : "";
    return new BackupException(
        missing ? Reason.NOT_FOUND : Reason.DESTINATION_UNAVAILABLE,
        where + why(failure) + regionHint);
  }

  static boolean isTemporary(Throwable failure) {
    return failure instanceof SdkServiceException response
        && (RestClient.TEMPORARY.contains(response.statusCode())
            || response.isThrottlingException());
  }

  static String why(SdkException failure) {
    if (failure instanceof AwsServiceException answer) {
      return answer.statusCode()
          + code(answer)
          + (answer.requestId() == null ? "" : " (request " + answer.requestId() + ")");
    }
    if (failure instanceof ApiCallTimeoutException
        || failure instanceof ApiCallAttemptTimeoutException) {
      return "timed out after " + S3Clients.CALL_TIMEOUT.toMinutes() + " minutes";
    }
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return (root instanceof SdkException ? "" : root.getClass().getSimpleName() + ": ")
        // The JDK quotes an invalid header, such as the token of a file with several lines.
        + String.valueOf(root.getMessage()).replaceFirst("(?s)(header value):.*", "$1");
  }

  private static String code(AwsServiceException answer) {
    return answer.awsErrorDetails() == null || answer.awsErrorDetails().errorCode() == null
        ? ""
        : " " + answer.awsErrorDetails().errorCode();
  }

  /** Returns a hint if the bucket is in another region, which S3 names in its response. */
  private static String regionHint(AwsServiceException answer, String region) {
    Optional<String> right =
        Optional.ofNullable(answer.awsErrorDetails())
            .flatMap(details -> Optional.ofNullable(details.sdkHttpResponse()))
            .flatMap(response -> response.firstMatchingHeader("x-amz-bucket-region"))
            .filter(name -> REGION.matcher(name).matches() && !name.equals(region));
    return right
        .map(name ->
            "; the bucket is in region "
                + name
                + ", not "
                + region
                + "; set --s3-region or AWS_REGION")
        .orElse("");
  }
}
