import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, test } from 'node:test';
import { launch } from './browser.js';
import { healthy, rolling } from './scenes.js';
import { holds, says, visit } from './visit.js';

const browser = await launch();
after(() => browser.close());
const open = (t, address, options) => visit(t, browser, address, options);

test('all clusters are there, the worst first, each with a word for how it is', async (t) => {
  const { page } = await open(t, '#/');
  await says(page, '1 of 5 clusters');
  const rows = await page.locator('.clusters li').allInnerTexts();
  assert.deepEqual(
    rows.map((row) => row.split('\n').filter((line) => line !== 'shop').slice(0, 2)),
    [['carts', 'Quorum lost'], ['sessions', 'Updating'], ['orders', 'Healthy'], ['search', 'Healthy'], ['staging', 'Hibernated']],
  );
});

test('one of a thousand clusters is found by name', async (t) => {
  const names = Array.from({ length: 1000 }, (_, number) => `tenant-${number}`);
  const { page } = await open(t, '#/', { before: (mock) => mock.show(...names.map(healthy)) });
  await page.getByLabel('Find by name').fill('tenant-77');
  await holds(async () => (await page.locator('.clusters li').count()) === 11, 'tenant-77 and tenant-770 to 779');
  await page.getByRole('link', { name: 'tenant-777' }).click();
  await page.getByRole('heading', { name: 'tenant-777', level: 1 }).waitFor();
});

test('a broken cluster says what is wrong and what the operator waits for', async (t) => {
  const { page } = await open(t, '#/shop/carts');
  await says(page, 'Members are missing, but their volumes exist');
  await says(page, 'bring back one of the two members');
  await says(page, 'writes are refused until space is freed');
  const member = page.getByRole('row', { name: /^carts-2/ });
  assert.match(await member.innerText(), /Alarm NOSPACE[\s\S]*1\.9 GiB of 2 GiB \(2\.1 GB\), nearly full/);
  assert.match(await page.getByRole('row', { name: /^carts-members/ }).innerText(), /5 days/);
  assert.equal(await page.title(), 'carts: Quorum lost – Kvorum');
});

for (const [mode, counted, quiet] of [['local', '9 of 9', 'since kvorum up started'], ['kubernetes', '9 of 11', 'Kubernetes deletes Events']]) {
  test(`backups, fault domains and the expiry of Events matter only on Kubernetes: ${mode}`, async (t) => {
    const cluster = { ...healthy(), events: [] };
    cluster.conditions = cluster.conditions.map((one) => (/^(Backup|Fault)/.test(one.type) ? { ...one, good: false, message: 'it is missing' } : one));
    const before = (mock) => {
      mock.me.mode = mode;
      mock.show(cluster);
    };
    const { page } = await open(t, '#/shop/orders', { before });
    assert.equal(await page.getByRole('region', { name: 'Conditions' }).locator('summary').innerText(), `${counted} are healthy`);
    assert.equal(await page.getByRole('region', { name: 'Other problems' }).count(), mode === 'local' ? 0 : 1);
    await says(page, quiet);
  });
}

test('a leader that changes is seen and said without a reload', async (t) => {
  const { mock, page } = await open(t, '#/shop/orders');
  await page.getByRole('row', { name: /^orders-1.*Leader/ }).waitFor();
  const after = healthy();
  after.leader = 'orders-2';
  after.memberList[1] = { ...after.memberList[1], role: 'down', message: 'The member does not respond.' };
  after.memberList[2] = { ...after.memberList[2], role: 'leader' };
  mock.show(after);
  await page.getByRole('row', { name: /^orders-2.*Leader/ }).waitFor();
  const seen = await page.getByRole('region', { name: 'Live changes' }).innerText();
  assert.match(seen, /orders-2 is the leader\./);
  assert.match(seen, /orders-1 does not respond\./);
  assert.match(await page.locator('#news').textContent(), /orders-2 is the leader\./);
});

test('a lost connection is said, tried again with pauses, and over by itself', async (t) => {
  const { mock, page } = await open(t, '#/shop/orders');
  await says(page, 'Live');
  mock.away = true;
  mock.cut();
  await says(page, 'Connection lost, trying again.');
  await says(page, 'Not live');
  await page.getByRole('heading', { name: 'orders' }).waitFor(); // what was known stays
  const tries = mock.asked.length;
  await new Promise((done) => setTimeout(done, 2000));
  assert.ok(mock.asked.length - tries <= 2, `${mock.asked.length - tries} tries in 2 s`);
  mock.away = false;
  mock.show({ ...healthy(), message: 'as good as before' });
  await says(page, 'As good as before');
  await page.locator('.lost').waitFor({ state: 'detached' });
});

test('a cluster that is not there, or not for this caller, is no dead end', async (t) => {
  const { mock, page } = await open(t, '#/shop/nobody');
  await says(page, 'there is no cluster nobody in shop');
  mock.show(healthy('nobody'));
  await page.getByRole('button', { name: 'Try again' }).click();
  await says(page, '3 of 3 members are healthy');
  mock.hidden = true;
  await page.getByRole('link', { name: 'Keys' }).click();
  await says(page, 'Permission denied');
});

test('keys and values are text, whatever they hold', async (t) => {
  const { page } = await open(t, '#/shop/orders/keys?prefix=%2Fhtml');
  await page.getByRole('link', { name: '<img src=x' }).click();
  await says(page, '<script>document.body.remove()</script><b>bold</b>');
  assert.equal(await page.locator('main img, main b, main script').count(), 0);
  await page.getByRole('link', { name: '/html/turned' }).click();
  await says(page, 'U+202E');
  assert.match(await page.getByRole('region', { name: 'Value' }).textContent(), /^accessU\+202E txt\.exeU\+200B ends here$/);
});

test('bytes that are no text are shown as bytes, and found by them', async (t) => {
  const { page } = await open(t, '#/shop/orders/keys');
  await page.getByLabel('Key prefix').fill('\\x01/');
  await page.getByRole('link', { name: '\\x01/\\xff' }).click();
  await says(page, 'a key that is no text');
  await page.getByLabel('Key prefix').fill('/registry');
  await page.getByRole('link', { name: 'cart-7d9f' }).click();
  await says(page, '000000  6b 38 73 00 0a 09 0a 02');
});

test('keys come page by page, and the browser goes back', async (t) => {
  const { page } = await open(t, '#/shop/orders/keys?prefix=%2Fsessions%2F');
  const first = (key) => page.locator('.list tbody th').first().filter({ hasText: key }).waitFor();
  await first('/sessions/0001');
  await page.getByRole('link', { name: 'Next 100' }).click();
  await first('/sessions/0101');
  await page.getByRole('link', { name: 'Next 100' }).click();
  await first('/sessions/0201');
  assert.equal(await page.getByRole('link', { name: 'Next 100' }).count(), 0);
  await page.goBack();
  await first('/sessions/0101');
  await page.getByLabel('Key prefix').fill('/none');
  await says(page, 'No key begins with');
});

test('a key is followed while it is open, and former values can be seen', async (t) => {
  const { mock, page } = await open(t, '#/shop/orders/keys?prefix=%2Fconfig');
  await page.getByRole('link', { name: '/config/currency' }).click();
  const value = page.getByRole('region', { name: 'Value' });
  await value.filter({ hasText: 'CHF' }).waitFor();
  await says(page, 'Live');
  mock.store.put('/config/currency', 'SEK');
  await value.filter({ hasText: 'SEK' }).waitFor();
  await page.locator('.history li').filter({ hasText: 'EUR' }).getByRole('link').click();
  await value.filter({ hasText: 'EUR' }).waitFor();
  await says(page, 'This is the value at revision 2.');
  mock.store.delete('/config/currency');
  await page.getByRole('link', { name: 'Show the latest revision' }).click();
  await says(page, 'This key does not exist');
  await page.locator('.history li').first().filter({ hasText: 'deleted' }).waitFor();
});

test('a key’s history has the times that are known, also of a change that has just arrived', async (t) => {
  const { mock, page } = await open(t, '#/shop/orders/keys?key=L2NvbmZpZy9jdXJyZW5jeQ', { timezoneId: 'Europe/Berlin' });
  const row = (text) => page.locator('.history li').filter({ hasText: text });
  assert.equal(await row('CHF').locator('time').innerText(), '24/12/2026, 13:04:02');
  assert.equal(await row('EUR').locator('time').count(), 0);
  const sent = Date.now();
  mock.store.delete('/config/currency');
  assert.ok(Date.parse(await row('deleted').locator('time').getAttribute('datetime')) >= sent);
});

test('changes are seen as they happen, and no more than can be read', async (t) => {
  const { mock, page } = await open(t, '#/shop/orders/keys?prefix=%2Fnew%2F');
  await page.getByRole('button', { name: 'Watch' }).click();
  await says(page, 'Live');
  mock.store.put('/old/key', 'not here');
  for (let number = 0; number < 250; number++) {
    mock.store.put(`/new/${number}`, 'x');
  }
  mock.store.delete('/new/249');
  await says(page, '251 changes, the newest 200 are shown');
  assert.match(await page.locator('.history li').first().innerText(), /\/new\/249\n[\s\S]*deleted/);
  assert.equal(await page.locator('.history li').count(), 200);
  mock.cut();
  mock.store.put('/new/unseen', 'while the connection was lost');
  await says(page, '252 changes');
  await page.getByRole('button', { name: 'Stop' }).click();
  await says(page, 'Choose a key');
});

test('the token of an address goes into the tab’s memory, and nowhere else', async (t) => {
  const secret = 'a-token';
  const { mock, page } = await open(t, `#token=${secret}`, { before: (one) => (one.token = secret) });
  await says(page, '1 of 5 clusters');
  assert.equal(new URL(page.url()).hash, '#/');
  assert.ok(!(await page.content()).includes(secret));
  assert.deepEqual(await page.evaluate(() => [localStorage.length, document.cookie, sessionStorage.length]), [0, '', 1]);
  mock.token = 'another'; // the old one is not valid any more
  mock.cut();
  await says(page, 'This token is invalid or has expired.');
  await page.getByLabel('Token').fill('another');
  await page.keyboard.press('Enter');
  await says(page, '1 of 5 clusters');
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByRole('heading', { name: 'Sign in' }).waitFor();
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
});

test('there are no buttons that change something unless they are allowed', async (t) => {
  const { page } = await open(t, '#/shop/orders');
  await says(page, '3 of 3 members are healthy');
  assert.deepEqual(await page.getByRole('button').allInnerTexts(), []);
});

test('a task asks first, by keyboard alone, and says what came of it', async (t) => {
  const { mock, page } = await open(t, '#/shop/orders', {
    before: (one) => {
      one.me.actions = true;
      one.show({ ...healthy(), may: { events: true, backups: true, keys: true, operate: true, backUp: true } });
    },
  });
  const button = page.getByRole('button', { name: 'Transfer leadership…' });
  await button.focus();
  await page.keyboard.press('Enter');
  await page.getByRole('dialog', { name: 'Transfer leadership: orders' }).waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  assert.ok(await button.evaluate((element) => element === document.activeElement), 'the focus is back');
  assert.deepEqual(mock.posted, []);
  await page.keyboard.press('Enter');
  const member = page.getByLabel('New leader');
  await member.waitFor();
  assert.deepEqual(await member.locator('option').allInnerTexts(), ['The operator chooses', 'orders-0', 'orders-2']);
  await member.selectOption('orders-2');
  await page.getByRole('dialog').getByRole('button', { name: 'Transfer leadership' }).press('Enter');
  await says(page, 'orders-1 was created.');
  assert.deepEqual(mock.posted, [{ path: 'clusters/shop/orders/operations', type: 'moveLeader', member: 'orders-2' }]);
});

test('a cluster that refuses writes is red and first in the list', async (t) => {
  const full = { ...healthy('uploads'), phase: 'Degraded', healthy: false, writesRefused: true };
  const { page } = await open(t, '#/', { before: (mock) => mock.show(full, healthy('carts')) });
  await page.locator('.clusters li.bad:first-child').first().filter({ hasText: /uploads.*Writes refused/s }).waitFor();
});

test('a standby shows its state and its lag', async (t) => {
  const standby = { state: 'Following', source: ['https://etcd:2379'], lagRevisions: '1200', lagSeconds: 90, verifiedRevision: '0', problem: 'the source does not respond' };
  const { page } = await open(t, '#/shop/orders', { before: (mock) => mock.show({ ...healthy(), standby }) });
  assert.match(await page.getByRole('region', { name: 'Standby' }).innerText(), /Following.*1,200 revisions, 1 min.*not yet.*etcd:2379.*The source does not respond/s);
});

test('a key that changes often is not read again for each change', async (t) => {
  const { mock, page } = await open(t, '#/shop/orders/keys?key=L2NvbmZpZy9jdXJyZW5jeQ');
  await says(page, 'This is the whole history.');
  const reads = (what) => mock.asked.filter((path) => path.endsWith(what)).length;
  const [keys, histories] = [reads('/key'), reads('/history')];
  for (let number = 1; number <= 60; number++) {
    mock.store.put('/config/currency', `value ${number}`);
  }
  await page.getByRole('region', { name: 'Value' }).filter({ hasText: 'value 60' }).waitFor();
  await says(page, 'Earlier revisions are not shown.');
  assert.equal(await page.locator('.history li').count(), 50);
  assert.equal(reads('/history'), histories);
  assert.ok(reads('/key') - keys < 30, `${reads('/key') - keys} reads`);
});

test('the key tree opens at the largest prefix, and names a full quota', async (t) => {
  const { page } = await open(t, '#/shop/orders/usage');
  await says(page, '/registry/events/ uses 100% of its quota.');
  assert.match(await page.getByRole('row', { name: /^events\// }).innerText(), /100% of quota\s+88%\s+9,000\s+8 MiB/);
  await page.getByRole('button', { name: '/registry/' }).click();
  await page.getByRole('row', { name: /^events\// }).waitFor({ state: 'detached' });
});

test('a quota also has the decimal size that the commands print', async (t) => {
  const { page } = await open(t, '#/shop/orders/usage');
  assert.match(await page.getByRole('table', { name: 'Quotas' }).innerText(), /8 MiB of 8 MiB \(8\.4 MB\)/);
  const said = await page.evaluate(async () => [999, 1000, 1150, 1e8, 2 ** 33].map((await import('/console/units.js')).bothUnits));
  assert.deepEqual(said, ['999 B', '1000 B (1.0 kB)', '1.1 KiB (1.2 kB)', '95 MiB (100.0 MB)', '8 GiB (8.6 GB)']);
});

test('names that clients choose stay text on every page', async (t) => {
  const { page } = await open(t, '#/shop/orders');
  for (const tab of ['Load', 'Usage', 'Leases', 'Services']) {
    await page.getByRole('link', { name: tab, exact: true }).click();
    await holds(async () => (await page.title()).includes(tab.toLowerCase()), tab);
    await says(page, '<img src=x>');
    assert.equal(await page.locator('main img').count(), 0);
  }
});

test('members of an older release are named as the reason for an empty page', async (t) => {
  for (const tab of ['usage', 'load']) {
    const { page } = await open(t, `#/shop/orders/${tab}`, { before: (mock) => Object.assign(mock.reports, { usage: 501, quotas: 501, load: 501 }) });
    await says(page, 'This needs a later version of Kvorum');
  }
});

test('the graphs are drawn, and show the values under the mouse', async (t) => {
  const { page } = await open(t, '#/shop/orders/graphs');
  const keys = page.getByRole('region', { name: 'Keys' });
  await keys.filter({ hasText: '1,359' }).waitFor();
  await holds(async () => (await page.locator('canvas').count()) === 8, 'eight charts');
  await keys.locator('.u-over').hover();
  await keys.filter({ hasText: /1,1[78]\d/ }).waitFor();
});

const EVERYWHERE = ['#/', '#/shop/orders', '#/shop/sessions', '#/shop/carts', '#/shop/orders/keys?prefix=%2Fconfig&key=L2NvbmZpZy9mZWF0dXJlcw', '#/shop/none',
  ...['graphs', 'load', 'usage', 'leases', 'services', 'keys?key=L2NvbmZpZy9jdXJyZW5jeQ&from=2&deleted=1'].map((tab) => `#/shop/orders/${tab}`)];
const axe = await readFile(new URL('node_modules/axe-core/axe.min.js', import.meta.url), 'utf8');

for (const [colorScheme, width] of [['light', 1120], ['dark', 360]]) {
  test(`every page can be used by everybody: ${colorScheme}, ${width} px wide`, async (t) => {
    const { page, url } = await open(t, '#/', { colorScheme, viewport: { width, height: 740 } });
    for (const address of EVERYWHERE) {
      await page.goto('about:blank');
      await page.goto(url + address);
      await page.locator('.clusters, .log, .history, .notice, canvas, .controls ~ * table').first().waitFor();
      await page.evaluate(`${axe};0`);
      const { violations } = await page.evaluate(() => globalThis.axe.run(document, { resultTypes: ['violations'] }));
      assert.deepEqual(violations.map(({ id, nodes }) => `${address} ${id}: ${nodes.map((node) => node.html).join(' ')}`), []);
      const [content, window] = await page.evaluate(() => [document.documentElement.scrollWidth, innerWidth]);
      assert.ok(content <= window, `${address} is ${content} px wide in ${window}`);
    }
  });
}

test('everything is reached by Tab, in sight, and nothing holds the focus', async (t) => {
  const { page } = await open(t, '#/shop/orders/keys?prefix=%2Fconfig&key=L2NvbmZpZy9mZWF0dXJlcw');
  await says(page, 'This is the whole history.');
  await page.locator('.skip').focus();
  const reached = [];
  for (let press = 0; press < 40 && reached.at(-1) !== 'body'; press++) {
    await page.keyboard.press(press ? 'Tab' : 'Shift');
    reached.push(
      await page.evaluate(() => {
        const element = document.activeElement;
        const { outlineStyle } = getComputedStyle(element);
        return element === document.body ? 'body' : `${outlineStyle === 'none' ? 'hidden ' : ''}${(element.ariaLabel ?? element.innerText) || element.name}`;
      }),
    );
  }
  assert.deepEqual(reached, [
    'Skip to the content', 'Kvorum', 'Clusters', 'Status', 'Graphs', 'Load', 'Usage', 'Keys', 'Leases', 'Services', 'prefix', 'Watch', 'Deleted keys', '/config/currency', '/config/features', '/config/greeting', 'Refresh',
    'Close', 'Value', 'Show the raw value', 'Download', '3', 'body',
  ]);
});

test('numbers, times and JSON are written as people read them', async (t) => {
  const { page } = await open(t, '#/');
  const said = await page.evaluate(async () => {
    const [words, bytes, feed, route, health] = await Promise.all(['words', 'bytes', 'feed', 'route', 'health'].map((name) => import(`/console/${name}.js`)));
    const now = Date.parse('2026-12-24T12:00:00Z');
    const events = new feed.Events();
    const keys = { page: 'keys', namespace: 'a', name: 'b', prefix: '/x&y=%+ü', after: '', key: 'L2E', revision: '7', from: '', id: '', deleted: '1' };
    return {
      bytes: [0, 1023, 1024, 1536, 412 << 20, 5e13].map(words.bytes),
      count: words.count('12345678901234567890'),
      ago: ['2026-12-24T12:00:04Z', '2026-12-24T11:59:30Z', '2026-12-24T09:00:00Z', '2026-12-20T09:00:00Z', '2026-12-24T14:00:00Z'].map((time) => words.ago(time, now)),
      sentences: ['frozen', 'the disk is full', 'demo-0 is starting', 'demo-0'].map(words.sentence),
      json: bytes.indented('{"a":[1.50,{}],"b":"[,]"}'),
      noJson: [bytes.indented('{a}'), bytes.indented('12')],
      typed: bytes.base64url(bytes.typed('a\\x00\\xffü')),
      events: [events.read('event: a\ndata: {"x"'), events.read(':1}\n\n:\n\ndata: y\nda'), events.read('ta: z\n\n')],
      pauses: [0, 1, 9, 1000].map((losses) => feed.pause(losses, 0.5)),
      route: JSON.stringify(route.parse(route.address(keys))) === JSON.stringify(keys),
      nowhere: ['#/a', '#/a/b/c', '#/%E0%A4%A/b'].map((hash) => route.parse(hash).page),
      leaderless: health.verdict({ phase: 'Running', healthy: false, members: 3, leader: null }).word,
    };
  });
  assert.deepEqual(said, {
    bytes: ['0 B', '1023 B', '1 KiB', '1.5 KiB', '412 MiB', '45 TiB'],
    count: '12,345,678,901,234,567,890',
    ago: ['just now', '30 s ago', '3 h ago', '4 days ago', 'in 2 h'],
    sentences: ['Frozen', 'The disk is full', 'demo-0 is starting', 'demo-0'],
    json: '{\n  "a": [\n    1.50,\n    {}\n  ],\n  "b": "[,]"\n}',
    noJson: [null, null],
    typed: 'YQD_w7w',
    events: [[], [{ event: 'a', data: '{"x":1}' }], [{ event: 'message', data: 'y\nz' }]],
    pauses: [1000, 2000, 30000, 30000],
    route: true,
    nowhere: ['unknown', 'unknown', 'unknown'],
    leaderless: 'No leader',
  });
});

test('a rolling update tells how far it is', async (t) => {
  const { mock, page } = await open(t, '#/shop/sessions');
  await says(page, '2 members with 0.2.0, 1 member with 0.1.0.');
  const next = rolling();
  next.memberList[0] = { ...next.memberList[1], name: 'sessions-0', role: 'follower', version: '0.2.0' };
  mock.show(next);
  await says(page, 'sessions-0 responds again.');
});
