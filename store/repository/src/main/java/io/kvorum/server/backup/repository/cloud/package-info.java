/**
 * The object stores of S3, Azure and Google Cloud, with their credentials and HTTP clients. {@link
 * Destination} opens one. The repository does not depend on this package.
 */
package io.kvorum.server.backup.repository.cloud;
