package io.kvorum.server.backup.repository;

/** A current, replaced or deleted version of an object. */
public record ObjectVersion(StoredObject object, String id) {}
