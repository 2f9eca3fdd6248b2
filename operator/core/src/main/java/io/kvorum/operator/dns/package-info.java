/** The resolver settings that Kubernetes gives to pods. Nothing here sends a query. */
package io.kvorum.operator.dns;
