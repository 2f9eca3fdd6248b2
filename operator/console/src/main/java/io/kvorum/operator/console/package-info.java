/**
 * The server side of the console: what people see in a browser, of clusters on Kubernetes or on one
 * machine. It reads what the operator knows, and never more than its caller may.
 */
package io.kvorum.operator.console;
