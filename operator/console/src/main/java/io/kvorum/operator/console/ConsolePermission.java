package io.kvorum.operator.console;

/** What a caller may do with one cluster. */
public enum ConsolePermission {
  /** View the cluster's status. */
  VIEW("get this KvorumCluster"),
  /** List its Events. */
  EVENTS("list Events in this namespace"),
  /** List its backups. */
  BACKUPS("list KvorumBackups in this namespace"),
  /** List its backup schedules. */
  SCHEDULES("list KvorumBackupSchedules in this namespace"),
  /** Read all its keys. */
  KEYS("get kvorumclusters/keys of this cluster"),
  /** Log in as one of its store users, and read what that user may read. */
  LOG_IN("create kvorumclusters/login of this cluster"),
  /** Create, edit and delete its keys, as far as the caller's store user may. */
  EDIT("update kvorumclusters/keys of this cluster"),
  /** Disarm its alarms, if the caller's store user may. */
  DISARM("delete kvorumclusters/alarms of this cluster"),
  /** Create an operation. */
  OPERATE("create KvorumOperations in this namespace"),
  /** Create a backup. */
  BACK_UP("create KvorumBackups in this namespace");

  private final String text;

  ConsolePermission(String text) {
    this.text = text;
  }

  /** Returns the words that follow "may not" in an error message. */
  String text() {
    return text;
  }
}
