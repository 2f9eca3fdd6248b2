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
  /** Read its keys. */
  KEYS("get kvorumclusters/keys of this cluster"),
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
