// Tests typical uses of npm's etcd3 client against a running cluster.
//   NODE_PATH=… node etcd3_check.js HOST:PORT,...
// The last line is "N passed, N failed".
'use strict';

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { Etcd3, EtcdAuthenticationFailedError, EtcdLockFailedError, EtcdPermissionDeniedError } = require('etcd3');

const hosts = process.argv[2].split(',').map((host) => `http://${host}`);
const client = new Etcd3({ hosts });
const cases = {
  async 'put, get, delete'(kv) {
    await kv.put('a').value('1');
    assert.equal(await kv.get('a').string(), '1');
    assert.equal(await kv.get('a').number(), 1);
    assert.equal(await kv.get('b').string(), null);
    assert.equal((await kv.delete().key('a')).deleted, '1');
    assert.equal(await kv.get('a').exists(), false);
  },
  async 'values of any bytes'(kv) {
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
    await kv.put('bytes').value(bytes);
    assert.deepEqual(await kv.get('bytes').buffer(), bytes);
  },
  async 'ranges, sorted and limited'(kv) {
    await Promise.all(Array.from({ length: 20 }, (_, i) => kv.put(`k${10 + i}`).value(i)));
    assert.equal(await kv.getAll().prefix('k').count(), 20);
    assert.deepEqual(await kv.getAll().prefix('k').sort('Key', 'Descend').limit(2).keys(), ['k29', 'k28']);
    assert.deepEqual(await kv.getAll().inRange({ start: 'k10', end: 'k13' }).numbers(), { k10: 0, k11: 1, k12: 2 });
  },
  async 'a transaction and its other branch'(kv) {
    const swap = () => kv.if('t', 'Create', '==', 0).then(kv.put('t').value('mine')).else(kv.get('t')).commit();
    assert.equal((await swap()).succeeded, true);
    const second = await swap();
    assert.equal(second.succeeded, false);
    assert.equal(second.responses[0].response_range.kvs[0].value.toString(), 'mine');
  },
  async 'a watch, with the value before'(kv) {
    const watcher = await kv.watch().prefix('w').withPreviousKV().create();
    const put = once(watcher, 'put');
    await kv.put('w1').value('new');
    assert.equal((await put)[0].value.toString(), 'new');
    const gone = once(watcher, 'delete');
    await kv.delete().key('w1');
    assert.equal((await gone)[1].value.toString(), 'new');
    await watcher.cancel();
  },
  async 'a watch from an old revision'(kv) {
    const revision = (await kv.put('old').value('1')).header.revision;
    await kv.put('old').value('2');
    const seen = [];
    const watcher = kv.watch().key('old').startRevision(revision).watcher();
    await new Promise((done) => watcher.on('put', (kv) => seen.push(kv.value.toString()) === 2 && done()));
    assert.deepEqual(seen, ['1', '2']);
    await watcher.cancel();
  },
  async 'a lease: kept alive, then revoked with its key'(kv) {
    const lease = kv.lease(2);
    await lease.put('leased').value('x');
    await sleep(3000); // This exceeds the lease's TTL, so the client has to keep it alive.
    assert.equal(await kv.get('leased').string(), 'x');
    await lease.revoke();
    assert.equal(await kv.get('leased').string(), null);
  },
  async 'a lock that one holds'(kv) {
    const lock = await kv.lock('lock').ttl(5).acquire();
    await assert.rejects(kv.lock('lock').acquire(), EtcdLockFailedError);
    await lock.release();
    assert.equal(await kv.lock('lock').do(() => 'done'), 'done');
  },
  async 'an election: the second leads when the first resigns'(kv) {
    const election = kv.election('chair', 5);
    const first = await election.campaign('one').wait();
    const second = election.campaign('two');
    assert.equal(await election.leader(), 'one');
    const elected = once(second, 'elected');
    await first.resign();
    await elected;
    assert.equal(await election.leader(), 'two');
    await second.resign();
  },
  async 'software transactions that meet'(kv) {
    await kv.put('sum').value(0);
    const add = () => kv.stm({ retries: 100 }).transact(async (tx) => tx.put('sum').value(Number(await tx.get('sum').string()) + 1));
    await Promise.all(Array.from({ length: 10 }, add));
    assert.equal(await kv.get('sum').number(), 10);
  },
  async 'users, roles and a login'() {
    const role = await client.role('reader').create();
    await role.grant({ permission: 'Read', key: 'shown' });
    const user = await client.user('ada').create('secret');
    await user.addRole('reader');
    const root = await client.user('root').create('rootpw');
    await root.addRole(await client.role('root').create());
    await client.put('shown').value('1');
    await client.auth.authEnable();
    const admin = new Etcd3({ hosts, auth: { username: 'root', password: 'rootpw' } });
    const ada = new Etcd3({ hosts, auth: { username: 'ada', password: 'secret' } });
    const stranger = new Etcd3({ hosts, auth: { username: 'ada', password: 'wrong' } });
    try {
      assert.equal(await ada.get('shown').string(), '1');
      await assert.rejects(async () => ada.get('hidden').string(), EtcdPermissionDeniedError);
      await assert.rejects(async () => stranger.get('shown').string(), EtcdAuthenticationFailedError);
    } finally {
      await admin.auth.authDisable();
      for (const one of [admin, ada, stranger]) one.close();
    }
  },
};

(async () => {
  let passed = 0;
  let failed = 0;
  for (const [name, run] of Object.entries(cases)) {
    try {
      await Promise.race([run(client.namespace(`${name}/`)), sleep(30_000, null, { ref: false }).then(() => assert.fail('not done within 30 s'))]);
      passed += 1;
      console.log(`ok   ${name}`);
    } catch (problem) {
      failed += 1;
      console.log(`FAIL ${name}: ${problem.stack}`);
    }
  }
  client.close();
  console.log(`${passed} passed, ${failed} failed`);
  process.exit(failed ? 1 : 0);
})();
