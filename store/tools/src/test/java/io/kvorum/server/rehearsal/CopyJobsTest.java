package io.kvorum.server.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CopyJobsTest {
  @TempDir Path root;

  private Path write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    return Files.writeString(root.resolve(file), text).toRealPath();
  }

  @Test
  void onlyJobsThatCopyEtcdsFilesAreFound() throws IOException {
    Path script = write("opt/backup.sh", "from=/srv/store\nrsync -a $from backup:\n");
    write("jobs/backup.service", "[Service]\nExecStart=/bin/sh " + script + "\n");
    Path crontab = write("jobs/crontabs/root", "@daily cp /data/member/snap/db /backup\n");
    Path dropIn = write("jobs/a.service.d/b.conf", "ExecStop=/bin/tar cf /b.tar /var/lib/etcd\n");
    Path old = write("jobs/old", "etcdctl --debug \\\n backup --data-dir $1\n");
    Path relative = write("opt/nightly.sh", "cp member/snap/db /backup\n");
    write("jobs/nightly", "@daily root cd " + relative.getParent() + " && ./nightly.sh\n");
    write("jobs/commented", "# @daily cp -r /srv/store /backup\n");
    write("jobs/snapshot", "@daily etcdctl snapshot save /b.db && gzip /b.db\n");
    write("jobs/neighbour", "@daily cp -r /srv/store-backups /var/lib/etcd-backups\n");
    write("jobs/etcd.service", "ExecStart=/usr/bin/etcd --data-dir /srv/store\n");
    Files.createSymbolicLink(root.resolve("jobs/loop"), root.resolve("jobs"));
    Files.createSymbolicLink(root.resolve("jobs/masked.service"), Path.of("/dev/null"));
    CopyJobs jobs = new CopyJobs(Path.of("/srv/store/"));

    jobs.search(root.resolve("jobs"), 0);
    jobs.search(root.resolve("missing"), 0);

    assertThat(jobs.found).containsExactlyInAnyOrder(script, crontab, dropIn, old, relative);
    assertThat(jobs.unreadable).isEmpty();
  }
}
