/**
 * The retention rules for backups, which the operator and the commands share. They use only the
 * JDK. This package is not a part of the client's public interface.
 */
package io.kvorum.client.retention;
