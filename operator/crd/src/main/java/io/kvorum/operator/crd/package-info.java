/**
 * The operator's model of the custom resources, from which the CRDs are generated.
 *
 * <p>To add a field, add a component to its record. This package is not published, and the
 * deprecated records of {@code kvorum-operator-api} stay as they are. They ignore new fields, so a
 * new status field does not depend on {@code spec.extendedStatus}.
 */
package io.kvorum.operator.crd;
