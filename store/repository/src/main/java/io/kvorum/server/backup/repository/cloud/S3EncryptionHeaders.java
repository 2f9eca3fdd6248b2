package io.kvorum.server.backup.repository.cloud;

import software.amazon.awssdk.core.SdkRequest;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/** Asks for server-side encryption in the requests that create an object. Others must not ask. */
record S3EncryptionHeaders(ServerSideEncryption encryption) implements ExecutionInterceptor {
  @Override
  public SdkRequest modifyRequest(Context.ModifyRequest context, ExecutionAttributes attributes) {
    String key = encryption.kmsKeyId().orElse(null);
    return switch (context.request()) {
      case PutObjectRequest put ->
          put.toBuilder().serverSideEncryption(encryption.algorithm()).ssekmsKeyId(key).build();
      case CreateMultipartUploadRequest create ->
          create.toBuilder().serverSideEncryption(encryption.algorithm()).ssekmsKeyId(key).build();
      default -> context.request();
    };
  }
}
