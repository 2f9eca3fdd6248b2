package io.kvorum.server.backup.repository.cloud;

import io.kvorum.client.LimitedInput;
import java.io.InputStream;
import java.util.Optional;
import java.util.Set;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.interceptor.SdkExecutionAttribute;

/**
 * Limits the responses that the AWS SDK parses into a tree, which are all but an object's content.
 * It also refuses a web page in place of an object.
 */
final class S3ResponseLimit implements ExecutionInterceptor {
  /** A page has at most 1,000 objects, whose names have at most 1 KiB. */
  static final int LIST_BYTES_MAX = 2 << 20;

  /** Several of the other responses are parsed at the same time. */
  static final int OTHER_BYTES_MAX = 256 << 10;

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    String operation = attributes.getAttribute(SdkExecutionAttribute.OPERATION_NAME);
    if (context.httpResponse().isSuccessful()
        && Set.of("GetObject", "HeadObject").contains(operation)
        && context
            .httpResponse()
            .firstMatchingHeader("Content-Type")
            .filter(RestResponse::isWebPage)
            .isPresent()) {
      throw SdkClientException.create(
          "the response is a web page; check the endpoint and any proxy");
    }
    if (context.httpResponse().isSuccessful() && operation.equals("GetObject")) {
      return context.responseBody();
    }
    int bytesMax = operation.startsWith("List") ? LIST_BYTES_MAX : OTHER_BYTES_MAX;
    return context
        .responseBody()
        .map(body -> new LimitedInput(body, "the response to " + operation, bytesMax));
  }
}
