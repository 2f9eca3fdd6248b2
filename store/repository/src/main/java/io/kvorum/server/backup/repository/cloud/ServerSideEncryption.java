package io.kvorum.server.backup.repository.cloud;

import java.util.Optional;
import java.util.Set;

/**
 * The encryption that uploads ask S3 for.
 *
 * @param kmsKeyId empty for the key that AWS manages
 */
public record ServerSideEncryption(String algorithm, Optional<String> kmsKeyId) {
  public ServerSideEncryption {
    if (!Set.of("AES256", "aws:kms", "aws:kms:dsse").contains(algorithm)) {
      throw new IllegalArgumentException("--s3-sse must be AES256, aws:kms or aws:kms:dsse");
    }
    if (algorithm.equals("AES256") && kmsKeyId.isPresent()) {
      throw new IllegalArgumentException(
          "--s3-sse=AES256 uses no KMS key; remove it or --s3-sse-kms-key-id");
    }
  }
}
