/**
 * What segments need from the operating system: private files, preallocation, free space and the
 * page cache. This package knows no stored format.
 */
package io.kvorum.mvcc.segment.disk;
