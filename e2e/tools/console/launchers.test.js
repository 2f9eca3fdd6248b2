/** Tests what the programs print when their real launchers start them. It needs no browser. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { userInfo } from 'node:os';
import { test } from 'node:test';
import { UP, base64, gateway, workspace } from './cluster.js';
import { holds } from './visit.js';

const STARTUP = 120_000;

/** Starts a program with a console, creates a key through it, and waits for the log line. */
async function logsAChange(start, program, options, cluster, key) {
  const child = start(program, options, ['pipe', 'pipe']);
  let [out, log] = ['', ''];
  child.stdout.on('data', (data) => (out += data));
  child.stderr.on('data', (data) => (log += data));
  const address = () => /^Console: (\S+)#token=(\S+)\n/m.exec(out);
  await holds(address, `${program} prints the address of its console`, STARTUP, 200);
  const [, url, token] = address();
  const headers = { Authorization: `Bearer ${token}` };
  const body = JSON.stringify({ key: Buffer.from(key).toString('base64url'), value: Buffer.from('S3CRET').toString('base64url'), revision: '0' });
  const put = async () => (await fetch(`${url}api/v1/clusters/${cluster}/put`, { method: 'POST', headers, body })).ok;
  await holds(put, 'the console creates the key', STARTUP, 500);
  await holds(() => log.includes(`the key "${key}"`), `${program} logs the change`, 30_000, 100);
  assert.match(log, new RegExp(`INFO console user ${userInfo().username} `));
  assert.doesNotMatch(out + log, /S3CRET/);
}

test('kvorum up and kvorum console log a change without its value', async (t) => {
  const { folder, start } = await workspace(t);
  await logsAChange(start, UP, ['--members', '1', '--data', folder, '--console-actions'], 'local/kvorum', 'a');
  const { header } = await gateway('http://127.0.0.1:2379')('kv/range', { key: base64('a') });
  await logsAChange(start, UP.replace(/up$/, 'console'), ['--actions'], `cluster/${BigInt(header.cluster_id).toString(16)}`, 'b');
});

test('no launcher repeats the value of a misspelt flag', () => {
  for (const program of ['kvorum-up', 'kvorum-console', 'kubectl-kvorum']) {
    const { status, stdout, stderr } = spawnSync(UP.replace(/kvorum-up$/, program), ['--pasword=S3CRET'], { encoding: 'utf8' });
    assert.equal(status, 2, stderr);
    assert.match(stderr, /--pasword/);
    assert.doesNotMatch(stdout + stderr, /S3CRET/);
  }
});
