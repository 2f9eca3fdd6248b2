/** Checks what the build refuses, on a small manual. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const SITE = fileURLToPath(new URL('../../../site/', import.meta.url));

test('the build names an unlisted page, an entry without a page, and links to no file of the repository', (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'site-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'root/docs'), { recursive: true });
  writeFileSync(join(cwd, 'root/docs/listed.md'), '[a](new.md) [b](../lost.yaml) [c](../../nav.yml) `[d](code.md)`');
  writeFileSync(join(cwd, 'root/docs/new.md'), '# New');
  writeFileSync(join(cwd, 'nav.yml'), 'nav: [{Task: [listed.md, gone.md]}]');

  const result = spawnSync(`${SITE}target/tools/bin/python`, [`${SITE}pages.py`, 'root', 'nav.yml', 'out'], { cwd, encoding: 'utf8', timeout: 60_000 });

  assert.equal(result.status, 1);
  assert.deepEqual(result.stderr.match(/(?<=site\/build: )[^;]*/g), [
    'docs/new.md is not in the sidebar',
    'docs/listed.md links to ../lost.yaml',
    'docs/listed.md links to ../../nav.yml',
    'the sidebar has gone.md, which is no page',
  ]);
});
