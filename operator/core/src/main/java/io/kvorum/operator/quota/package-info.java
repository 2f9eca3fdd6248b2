/**
 * Quotas by prefix, as KvorumClusters and KvorumUsers ask for them and as the store has them. Pure.
 */
package io.kvorum.operator.quota;
