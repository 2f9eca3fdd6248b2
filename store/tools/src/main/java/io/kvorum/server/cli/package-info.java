/** The everyday commands that talk to a running cluster: put, get, del, watch, status, reload. */
package io.kvorum.server.cli;
