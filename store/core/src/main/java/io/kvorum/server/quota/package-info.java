/** The rules of quotas by prefix. They are pure: the package {@code apply} holds the state. */
package io.kvorum.server.quota;
