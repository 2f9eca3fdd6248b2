/**
 * The key index: which revisions each key has, in key order. A B+tree with one writer, and any number of readers on published roots. It holds no
 * values and does no I/O.
 */
package io.kvorum.mvcc.index;
