/**
 * The custom resources as the operator reads them, where they differ from the published library.
 *
 * <p>A record in {@code io.kvorum.operator.api} never gains a component, because users' code calls
 * its constructor. To add a field, copy its record to this package, together with the types that
 * contain it. All other types are shared with the library.
 *
 * <p>Programs with an older library reject fields that they do not know. A new field therefore has
 * no default in the schema, and the operator writes it only for users who have asked for it.
 */
package io.kvorum.operator.crd;
