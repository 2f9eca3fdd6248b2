/** Tests the pages that read and change data, against real members. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launch } from './browser.js';
import { alone, asRoot, base64, up } from './cluster.js';
import { holds, says } from './visit.js';

const browser = await launch();
after(() => browser.close());

/** Encodes protobuf fields with numbers below 16 and contents below 128 bytes. */
const message = (fields) => Buffer.concat(Object.entries(fields).flatMap(([number, content]) => [Buffer.from([number * 8 + 2, Buffer.byteLength(content)]), Buffer.from(content)]));

/** Encodes a ConfigMap or a Secret as kube-apiserver stores it. */
const stored = (kind, name, key, value) =>
  Buffer.concat([Buffer.from('k8s\0'), message({ 1: message({ 1: 'v1', 2: kind }), 2: message({ 1: message({ 1: name }), 2: message({ 1: key, 2: value }) }) })]);

async function enter(t, address, call) {
  const page = await browser.newPage();
  page.setDefaultTimeout(60_000);
  const complaints = [];
  page.on('pageerror', (error) => complaints.push(error.stack));
  page.on('console', (line) => line.text().includes('Content Security Policy') && complaints.push(line.text()));
  t.after(async () => {
    await page.close();
    assert.deepEqual(complaints, []);
  });
  await page.goto(address);
  const cluster = await page.locator('.clusters a').getAttribute('href');
  const go = (path) => page.evaluate((hash) => (location.hash = hash), cluster + path);
  const dialog = page.getByRole('dialog');
  return {
    page,
    go,
    dialog,
    value: page.getByRole('region', { name: 'Value' }),
    press: (name) => page.getByRole('button', { name, exact: true }).click(),
    closed: () => dialog.waitFor({ state: 'detached' }),
    async open(key) {
      await go(`/keys?${new URLSearchParams({ prefix: key, key: Buffer.from(key).toString('base64url') })}`);
      await page.getByRole('heading', { name: key, level: 2 }).waitFor();
    },
    put: (key, value, lease = 0) => call('kv/put', { key: base64(key), value: base64(value), lease }),
    get: async (key) => (await call('kv/range', { key: base64(key) })).kvs?.[0],
  };
}

test('kvorum up with mTLS and authentication', { timeout: 400_000 }, async (t) => {
  const { folder, address } = await up(t, { replicas: 1, auth: { enabled: true }, tls: { client: { mode: 'Managed', clientAuth: 'Required' } } }, ['--console-actions']);
  const call = await asRoot(folder);
  const { page, go, dialog, value, press, closed, open, put, get } = await enter(t, address, call);
  await call('auth/role/add', { name: 'shop' });
  await call('auth/role/grant', { name: 'shop', perm: { permType: 'READWRITE', key: base64('shop/'), range_end: base64('shop0') } });
  await call('auth/user/add', { name: 'ann', password: 'secret' });
  await call('auth/user/grant', { user: 'ann', role: 'shop' });
  await call('lease/grant', { ID: 255, TTL: 900 });
  await put('shop/colour', 'blue', 255);
  await put('bank/balance', '100');
  await put('services/orders/orders-1', '{"Op":0,"Addr":"10.0.0.1:8080","Metadata":{"zone":"a"}}', 255);
  await put('services/orders/notes', 'plain text');

  await t.test('a service leads to its lease, and the lease to its keys', async () => {
    await go('/services');
    await page.getByRole('row', { name: /^notes Not a registration/ }).waitFor();
    await page.getByRole('row', { name: /^orders-1 10\.0\.0\.1:8080 zone=a/ }).getByRole('link', { name: 'ff' }).click();
    await page.getByRole('link', { name: 'All leases' }).click();
    await page.getByRole('row', { name: /^ff \d+ min of 15 min services\/orders\/orders-1 shop\/colour$/ }).getByRole('link', { name: 'shop/colour' }).click();
    await value.filter({ hasText: 'blue' }).waitFor();
  });

  await t.test('a Kubernetes object is shown and compared as YAML', async () => {
    await put('/registry/configmaps/shop/flags', stored('ConfigMap', 'flags', 'express', 'slow'));
    await put('/registry/configmaps/shop/flags', stored('ConfigMap', 'flags', 'express', 'fast'));
    await open('/registry/configmaps/shop/flags');
    await value.filter({ hasText: 'kind: ConfigMap' }).filter({ hasText: 'express: fast' }).waitFor();
    await page.getByRole('link', { name: /^Diff/ }).click();
    await page.locator('.diff').waitFor();
    assert.deepEqual(await page.locator('.diff .removed, .diff .added').allTextContents(), ['-  express: slow', '+  express: fast']);
  });

  await t.test('a Secret is hidden until it is revealed, also in its diff', async () => {
    await put('/registry/secrets/shop/db', stored('Secret', 'db', 'pin', 'first'));
    await put('/registry/secrets/shop/db', stored('Secret', 'db', 'pin', 'second'));
    await open('/registry/secrets/shop/db');
    const answer = page.waitForResponse(/\/diff\?/);
    await page.getByRole('link', { name: /^Diff/ }).click();
    assert.equal((await answer).status(), 409);
    await says(page, 'This is a Kubernetes Secret');
    assert.doesNotMatch(await page.content(), new RegExp(`second|${base64('second')}`));
    await press('Reveal the Secret');
    await says(page, `pin: ${base64('second')}`);
  });

  await t.test('an edit needs a store user, checks the revision and keeps the lease', async () => {
    await page.getByRole('button', { name: 'Log in to the store…' }).waitFor();
    await open('shop/colour');
    await press('Edit…');
    await dialog.getByLabel('Value').fill('green');
    await dialog.getByLabel('Store user').fill('ann');
    await dialog.getByLabel('Password').fill('wrong');
    await press('Save');
    await says(dialog, 'The store user or the password is wrong');
    await put('shop/colour', 'red', 255);
    await dialog.getByLabel('Password').fill('secret');
    await press('Save');
    await says(dialog, 'Nothing was changed, because the key was changed or deleted');
    assert.equal(await dialog.getByLabel('Value').inputValue(), 'green');
    await press('Cancel');
    await value.filter({ hasText: 'red' }).waitFor();
    await press('Edit…');
    await dialog.getByLabel('Value').fill('green');
    await press('Save');
    await value.filter({ hasText: 'green' }).waitFor();
    const saved = await get('shop/colour');
    assert.deepEqual([saved.value, saved.lease, saved.version], [base64('green'), '255', '3']);
  });

  await t.test('a store user reads and writes only its own keys', async () => {
    await open('bank/balance');
    await says(page.getByRole('region', { name: 'Details' }), 'the store refuses this for your user');
    await press('New key…');
    await dialog.getByLabel('Key').fill('bank/loan');
    await press('Create');
    await says(dialog, 'permission denied');
    assert.equal(await get('bank/loan'), undefined);
    await dialog.getByLabel('Key').fill('shop/colour');
    await press('Create');
    await says(dialog, 'the key already exists');
    await dialog.getByLabel('Key').fill('shop/\\xff');
    await press('Create');
    await closed();
    assert.ok(await get(Buffer.from('shop/\xff', 'latin1')));
  });

  await t.test('an instance is drained, reweighted and restored with the rights of the store user', async () => {
    const entry = '{"Op":0,"Addr":"10.0.0.2:80","Metadata":{"weight":"2"}}';
    const row = page.getByRole('row', { name: /^web-1 / });
    await call('auth/role/grant', { name: 'shop', perm: { permType: 'READ', key: base64('services/'), range_end: base64('services0') } });
    await call('lease/grant', { ID: 254, TTL: 900 });
    await put('shop/apps/web/web-1', entry, 254);
    await go('/services');
    await press('Drain orders-1');
    await says(dialog, 'Its registrant does not know of drains');
    await press('Drain anyway');
    await says(dialog, 'permission denied');
    assert.ok(await get('services/orders/orders-1'));
    await press('Cancel');

    await go('/services?prefix=shop/apps/');
    await press('Drain web-1');
    await dialog.getByLabel('Reason').fill('<b>disk</b>');
    await press('Drain anyway');
    await row.filter({ hasText: /10\.0\.0\.2:80.*Drained\s*<b>disk<\/b>/s }).waitFor();
    await says(page, '1 service with 1 instance, 1 drained');
    assert.equal(await get('shop/apps/web/web-1'), undefined);
    await press('Weight web-1');
    await dialog.getByLabel('Weight').fill('7');
    await press('Save');
    await row.filter({ hasText: 'weight=7' }).waitFor();
    await press('Restore web-1');
    await press('Restore');
    await row.filter({ hasText: 'Serving' }).waitFor();
    const restored = await get('shop/apps/web/web-1');
    assert.deepEqual([restored.value, restored.lease], [base64(entry.replace('"2"', '"7"')), '254']);
    await press('Weight web-1');
    await dialog.getByLabel('Weight').fill('');
    await press('Save');
    await row.filter({ hasText: 'weight=2' }).waitFor();
    assert.equal(await get('shop/apps/web/web-1#kvorum-override'), undefined);
    await call('lease/revoke', { ID: 254 });
    await call('auth/role/revoke', { role: 'shop', key: base64('services/'), range_end: base64('services0') });
  });

  await t.test('the next page of services begins after a whole instance', async () => {
    const puts = Array.from({ length: 499 }, (_, index) => ({ request_put: { key: base64(`shop/many/a/${1000 + index}`), value: base64('{"Addr":"10.0.0.3:80"}') } }));
    for (let first = 0; first < puts.length; first += 100) {
      await call('kv/txn', { success: puts.slice(first, first + 100) });
    }
    await put('shop/many/b/last#kvorum-drained', 'kvorum-drained {"Addr":"10.0.0.4:80"}');
    await put('shop/many/b/last#kvorum-override', 'kvorum-override {"drained":true,"reason":"split"}');
    await go('/services?prefix=shop/many/');
    await says(page, '1 service with 499 instances on this page');
    await page.getByRole('link', { name: 'Next services' }).click();
    await page.getByRole('row', { name: /^last 10\.0\.0\.4:80.*Drained split/ }).waitFor();
  });

  await t.test('huge entries are reported and do not hide the next service', async () => {
    const huge = 'x'.repeat(1_250_000);
    for (let index = 0; index < 4; index++) {
      await put(`shop/huge/a/key-${index}${huge}`, '{"Addr":"10.0.0.5:80"}');
      await put(`shop/huge/a/value-${index}`, huge);
    }
    await put('shop/huge/b/small', '{"Addr":"10.0.0.6:80"}');
    await go('/services?prefix=shop/huge/');
    await says(page, 'Clients skip it, because its key has 1250017 bytes, and the limit is 1024');
    await page.getByRole('link', { name: 'Next services' }).click();
    await says(page, 'Clients skip it, because its value has 1250000 bytes, and the limit is 32768');
    await page.getByRole('row', { name: /^small 10\.0\.0\.6:80/ }).waitFor();
    await call('kv/deleterange', { key: base64('shop/huge/'), range_end: base64('shop/huge0') });
  });

  await t.test('a store user sees only its own sizes and load', async () => {
    await go('/usage');
    await says(page, 'The sizes cover only the keys that your store user may read.');
    await page.getByRole('row', { name: /^shop\// }).waitFor();
    assert.doesNotMatch(await page.getByRole('main').innerText(), /bank|registry|services\//);
    await go('/load');
    await says(page, 'This is only the load of your store user.');
  });

  await t.test('every byte survives an edit, a deletion and a restore', async () => {
    for (const [key, bytes] of [['shop/binary', Array.from({ length: 256 }, (_, byte) => byte)], ['shop/dos', '\ufeffa\r\nb'], ['shop/text', '\n\ufeffü \t\n']]) {
      await put(key, bytes);
      await open(key);
      await press('Edit…');
      await dialog.getByLabel('Base64').check();
      await press('Save');
      await closed();
      const saved = await get(key);
      assert.deepEqual([saved.value, saved.version], [base64(bytes), '2']);
    }
    await page.locator('.about').filter({ hasText: /Version\s*2/ }).waitFor();
    await press('Delete…');
    await press('Delete');
    await says(page, 'This key does not exist');
    assert.equal(await get('shop/text'), undefined);
    await page.locator('.history .number a').first().click();
    await press('Restore this value…');
    await press('Save');
    await closed();
    assert.equal((await get('shop/text')).value, base64('\n\ufeffü \t\n'));
  });

  await t.test('deleted keys are found and restored, but that of an ended lease only on request', async () => {
    await call('lease/grant', { ID: 253, TTL: 900 });
    await put('shop/gone/lock', 'held', 253);
    await call('lease/grant', { ID: 252, TTL: 900 });
    await put('shop/gone/leased', 'alive', 252);
    await put('shop/gone/raced', 'old');
    await call('lease/revoke', { ID: 253 });
    await call('kv/deleterange', { key: base64('shop/gone/'), range_end: base64('shop/gone0') });
    await go('/keys?prefix=bank/&deleted=1');
    await says(page, 'the store refuses this for your user');
    await go('/keys?prefix=shop/gone/');
    await page.getByRole('link', { name: 'Look for deletions' }).click();
    await page.getByRole('row', { name: 'shop/gone/raced' }).locator('time').waitFor();
    const restore = async (name, text) => {
      await page.getByRole('table', { name: 'Deleted keys' }).getByRole('link', { name }).click();
      await value.filter({ hasText: text }).waitFor();
      await press('Restore this value…');
    };
    await restore('shop/gone/raced', 'old');
    await put('shop/gone/raced', 'new');
    await press('Save');
    await says(dialog, 'the key already exists');
    await press('Cancel');
    await restore('shop/gone/leased', 'alive');
    await press('Save');
    await closed();
    assert.equal((await get('shop/gone/leased')).lease, '252');
    await call('lease/revoke', { ID: 252 });
    await restore('shop/gone/lock', 'held');
    await press('Save');
    await says(dialog, 'lease not found');
    assert.equal(await get('shop/gone/lock'), undefined);
    await dialog.getByLabel('Restore it without a lease').check();
    await press('Save');
    await closed();
    const lock = await get('shop/gone/lock');
    assert.deepEqual([lock.value, lock.lease], [base64('held'), undefined]);
  });

  await t.test('the graphs show the member’s metrics', async () => {
    await go('/graphs');
    await page.getByRole('region', { name: 'Watchers and leases' }).filter({ hasText: /Leases\s*1$/m }).waitFor();
    await page.getByRole('region', { name: 'Database size' }).filter({ hasText: /Total\s*[1-9]/ }).locator('canvas').waitFor();
    await holds(async () => {
      await put('shop/load', 'x');
      return /Write p99\s*\d/.test(await page.getByRole('region', { name: 'Latency' }).innerText());
    }, 'a write latency', 60_000, 200);
  });
});

test('a deleted namespace, CRD and object come back', { timeout: 280_000 }, async (t) => {
  const { call, address } = await alone(t, [], []);
  const { page, go, dialog, press, closed, put, get } = await enter(t, address, call);
  const write = (key, more = {}) => put(`/registry/${key}`, JSON.stringify({ apiVersion: 'v1', kind: 'Kind', metadata: { name: key.split('/').at(-1), uid: key, ...more } }));
  const remove = (key) => call('kv/deleterange', { key: base64(`/registry/${key}`) });
  const read = (key) => get(`/registry/${key}`);
  const deleteAndChoose = async (root, content) => {
    await write(root, { deletionTimestamp: '2026-12-31T11:07:02Z' });
    await Promise.all(content.map(remove));
    await write(root, { deletionTimestamp: '2026-12-31T11:07:02Z' });
    await remove(root);
    await go(`/keys?prefix=/registry/${root}&deleted=1`);
    await page.getByRole('table', { name: 'Deleted keys' }).getByRole('link', { name: root }).first().click();
    await page.getByRole('heading', { name: root, level: 2 }).waitFor();
    await page.getByRole('button', { name: 'Bring back…' }).waitFor();
    assert.equal(await page.getByRole('button', { name: 'Restore this value…' }).count(), 0);
  };
  const previews = (key, action) => dialog.getByRole('row', { name: new RegExp(`^/registry/${key} ${action}`) }).waitFor();
  const [crd, widget, owned] = ['apiextensions.k8s.io/customresourcedefinitions/widgets.example.com', 'example.com/widgets/shop/w', 'configmaps/shop/owned'];
  const others = Array.from({ length: 30 }, (_, number) => `configmaps/other/c${number}`);
  await Promise.all([crd, 'namespaces/shop', widget, 'events/shop/e', 'roles/shop/raced', ...others].map((key) => write(key)));
  await write(owned);
  await write('configmaps/shop/orphan', { ownerReferences: [{ kind: 'Widget', name: 'gone', uid: 'gone' }] });
  const order = ['namespaces/shop', owned, widget];
  const before = await Promise.all(order.map(read));
  const leftOut = ['events/shop/e', 'configmaps/shop/orphan', others[0]];

  await deleteAndChoose('namespaces/shop', [widget, owned, 'roles/shop/raced', ...leftOut]);
  await press('Bring back…');
  await previews('configmaps/shop/orphan', 'unsafe its owner is gone');
  const { header } = await write('roles/shop/raced');
  await says(dialog, 'Objects to create: 4.');
  await press('Bring back');
  await says(dialog, 'the objects differ from the preview');
  await previews('roles/shop/raced', 'exists');
  await press('Bring back');
  await closed();
  const back = await Promise.all(order.map(read));
  assert.deepEqual(back.map(({ value }) => value), before.map(({ value }) => value));
  assert.deepEqual(back.map((pair) => pair.mod_revision - header.revision), [1, 2, 3]);
  assert.deepEqual(await Promise.all(leftOut.map(read)), [undefined, undefined, undefined]);

  for (const [root, ...content] of [[crd, widget], [owned]]) {
    await deleteAndChoose(root, content);
    await press('Bring back…');
    await previews(root, 'create');
    assert.equal(await dialog.getByRole('rowheader').count(), 1 + content.length);
    await press('Bring back');
    await closed();
    assert.ok((await Promise.all([root, ...content].map(read))).every(Boolean));
  }

  await write(owned, { ownerReferences: [{ kind: 'Widget', name: 'w', uid: widget }] });
  await deleteAndChoose(widget, [owned]);
  await press('Bring back…');
  await says(dialog, 'the garbage collector could delete these objects again');
  await press('Cancel');
  await closed();

  await write(widget);
  await deleteAndChoose(widget, []);
  // An earlier compaction could reach the page's second read of the key, which would remove the button.
  await page.route(/\/undo\?/, async (route) => {
    await call('kv/compaction', { revision: (await write(others[1])).header.revision });
    await route.continue();
  });
  await press('Bring back…');
  await says(dialog, 'which can also read backups');
});

test('kvorum console on a member that is full', { timeout: 280_000 }, async (t) => {
  const { call, address } = await alone(t, ['--quota-backend-bytes=4194304', '--warning-unary-request-duration=1ns'], ['KVORUM_FAIL_POINT=raft.log.before-sync:60ms']);
  const { page, go, press, closed, open, put, get } = await enter(t, address, call);
  await put('config/a', 'small');
  await call('kvorum/quota/set', { quota: { prefix: base64('config/'), max_keys: 1 } });
  await assert.rejects(async () => {
    for (let number = 0; number < 20; number++) {
      await put(`uploads/${number}`, Buffer.alloc(500_000));
    }
  }, /database space exceeded/);

  await t.test('the key tree names the prefix that fills the store, and its quota', async () => {
    await go('/usage');
    await page.getByRole('row', { name: /^uploads\/ 99% / }).waitFor();
    await says(page, 'config/ uses 100% of its quota.');
    await page.getByRole('button', { name: 'config/' }).click();
    await page.getByRole('link', { name: 'a', exact: true }).click();
    await says(page, 'small');
  });

  await t.test('the load names the client, its prefix and its slow requests', async () => {
    await go('/load');
    const row = (table, name) => page.getByRole('table', { name: table }).getByRole('row', { name });
    await holds(
      async () => {
        await Promise.all(Array.from({ length: 5 }, () => get('config/a')));
        const found = await Promise.all([row('Top clients', /^127\.0\.0\.1 /), row('Top requests', /KV\/Range config\//), row('Slow requests', /^KV\/Range config\/a /)].map((one) => one.count()));
        return found.every(Boolean);
      },
      'the reads are in all three tables',
      60_000,
      200,
    );
  });

  await t.test('a slow disk is named and drawn', async () => {
    const whileWriting = (name, hasText) =>
      holds(async () => (await call('kv/deleterange', { key: base64('none') })) && page.getByRole('region', { name }).filter({ hasText }).count(), name, 60_000, 200);
    await go('');
    await whileWriting('Causes of slowness', /The WAL fsyncs of default take \d+ ms\.\s*Give it a faster/);
    await go('/graphs');
    await whileWriting('Slowest disk and link', /WAL fsync p99\s*\d{2,} ms/);
    await whileWriting('Most paused member', /Garbage collection\s*[\d.]+%/);
  });

  await t.test('a key is deleted and the alarm is disarmed', async () => {
    await open('uploads/0');
    await press('Delete…');
    await press('Delete');
    await closed();
    assert.equal(await get('uploads/0'), undefined);
    await go('');
    await says(page, 'Writes refused');
    assert.deepEqual(await page.getByRole('main').getByRole('button').allInnerTexts().then((names) => names.filter((name) => !name.startsWith('Disarm'))), []);
    await press('Disarm NOSPACE…');
    await press('Disarm');
    await closed();
    assert.equal((await call('maintenance/alarm', { action: 'GET' })).alarms, undefined);
  });
});
