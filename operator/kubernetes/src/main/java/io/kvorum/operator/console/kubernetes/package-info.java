/** The console on Kubernetes: callers and their rights as the API server knows them. */
package io.kvorum.operator.console.kubernetes;
