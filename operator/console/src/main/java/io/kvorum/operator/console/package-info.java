/**
 * The server of the web console, for clusters on Kubernetes or on one machine. It reads the
 * operator's data, and authorizes every request.
 */
package io.kvorum.operator.console;
