/** Tests the console of `kvorum up` while the leader is killed. */
import assert from 'node:assert/strict';
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { launch } from './browser.js';
import { up } from './cluster.js';
import { says } from './visit.js';

/** Finds a member's process by its command line. */
async function processOf(options) {
  const numbers = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  for (const number of numbers) {
    const command = await readFile(`/proc/${number}/cmdline`, 'utf8').catch(() => '');
    if (command.includes(options)) {
      return Number(number);
    }
  }
  return assert.fail(`no process has ${options}`);
}

test('somebody looks on while the leader is killed', { timeout: 100_000 }, async (t) => {
  const { folder, address } = await up(t);
  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(60_000);
  const complaints = [];
  page.on('pageerror', (error) => complaints.push(error.message));
  await page.goto(address);
  await page.locator('.clusters a').click();
  await says(page, '3 of 3 members are healthy');
  await says(page, /^(\d+) of \1 are healthy$/);
  const leads = () => page.getByRole('row', { name: /★? ?Leader/ }).locator('th').innerText().then((text) => text.split('\n')[0]);
  const former = await leads();
  const killed = Date.now();
  process.kill(await processOf(join(folder, 'config', `${former}.yaml`)), 'SIGKILL');
  const seen = page.getByRole('region', { name: 'Live changes' });
  await seen.filter({ hasText: new RegExp(`(?<!\\S)(?!${former} )\\S+ is the leader\\.`) }).waitFor();
  t.diagnostic(`another leader was seen after ${Date.now() - killed} ms`);
  assert.notEqual(await leads(), former);
  await seen.filter({ hasText: `${former} responds again.` }).waitFor();
  await says(page, '3 of 3 members are healthy');
  await page.getByRole('link', { name: 'Keys' }).click();
  await says(page, 'The store is empty');
  assert.deepEqual(complaints, []);
});
