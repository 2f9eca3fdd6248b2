package io.kvorum.operator.console;

/** What somebody may do with one cluster. */
public enum ConsolePermission {
  /** See how it is doing. */
  VIEW("get this KvorumCluster"),
  /** See its Events. */
  EVENTS("list Events in this namespace"),
  /** See its backups. */
  BACKUPS("list KvorumBackups in this namespace"),
  /** See when backups are taken. */
  SCHEDULES("list KvorumBackupSchedules in this namespace"),
  /** Read its keys. */
  KEYS("get kvorumclusters/keys of this cluster"),
  /** Ask for an operation. */
  OPERATE("create KvorumOperations in this namespace"),
  /** Ask for a backup. */
  BACK_UP("create KvorumBackups in this namespace");

  private final String text;

  ConsolePermission(String text) {
    this.text = text;
  }

  /** As a refusal says it, behind "may not". */
  String text() {
    return text;
  }
}
