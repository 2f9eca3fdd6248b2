/** The console on Kubernetes, where the API server authenticates and authorizes callers. */
package io.kvorum.operator.console.kubernetes;
