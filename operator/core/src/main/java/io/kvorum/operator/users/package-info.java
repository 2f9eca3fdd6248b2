/** Decides what a KvorumUser gets in the store, in its Secret and in its status. No I/O. */
package io.kvorum.operator.users;
