/**
 * The operator's model of the custom resources, from which the CRDs are generated.
 *
 * <p>To add a field, add a component to its record. This package is not published.
 */
package io.kvorum.operator.crd;
