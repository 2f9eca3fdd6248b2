/** The services and metrics that report usage by prefix and manage quotas. */
package io.kvorum.server.usage;
