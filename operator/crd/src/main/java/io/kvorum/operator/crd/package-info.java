/**
 * The operator's model of the custom resources, from which the CRDs are generated.
 *
 * <p>To add a field, add a component to its record. This package is not published, and the
 * deprecated records of {@code kvorum-operator-api} stay as they are. They reject new status
 * fields, except in a backup, so write those only with {@code spec.extendedStatus}.
 */
package io.kvorum.operator.crd;
