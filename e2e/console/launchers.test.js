/** Tests what the programs print when their real launchers start them. It needs no browser. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { UP } from './cluster.js';

test('no launcher repeats the value of a misspelt flag', () => {
  for (const program of ['kvorum-up', 'kvorum-console', 'kubectl-kvorum']) {
    const { status, stdout, stderr } = spawnSync(UP.replace(/kvorum-up$/, program), ['--pasword=S3CRET'], { encoding: 'utf8' });
    assert.equal(status, 2, stderr);
    assert.match(stderr, /--pasword/);
    assert.doesNotMatch(stdout + stderr, /S3CRET/);
  }
});
