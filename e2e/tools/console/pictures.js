/**
 * Takes the pictures of docs/console.md from `kvorum up` behind a kube-apiserver, while one client floods it with Events.
 *   node pictures.js [DIRECTORY]
 * Environment: KUBE_APISERVER  the program (default: kube-apiserver on PATH)
 * It needs the default ports of both programs, and about five minutes, so that the graphs have something to show.
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import https from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { launch } from './browser.js';
import { base64, gateway, up, workspace } from './cluster.js';
import { holds } from './visit.js';

const directory = process.argv[2] ?? '../../../docs/console';
const STORE = 'http://127.0.0.1:2379';
const DEPLOYMENT = '/registry/deployments/shop/cart';

/** Converts a PNG to WebP, with the browser's encoder. */
async function small(page, png) {
  const text = await page.evaluate(async (base64) => {
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    const picture = await createImageBitmap(new Blob([bytes], { type: 'image/png' }));
    const canvas = new OffscreenCanvas(picture.width, picture.height);
    canvas.getContext('2d').drawImage(picture, 0, 0);
    const blob = await canvas.convertToBlob({ type: 'image/webp', quality: 0.8 });
    return Array.from(new Uint8Array(await blob.arrayBuffer()), (byte) => String.fromCharCode(byte)).join('');
  }, png.toString('base64'));
  return Buffer.from(text, 'latin1');
}

/** Starts kube-apiserver, and returns a function that sends it a request and returns the status. */
async function apiServer(t) {
  const { folder, start } = await workspace(t);
  const token = randomUUID();
  const [key, tokens] = ['key.pem', 'tokens.csv'].map((name) => join(folder, name));
  await writeFile(key, generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format: 'pem' }));
  await writeFile(tokens, `${token},admin,1,system:masters\n`);
  start(process.env.KUBE_APISERVER ?? 'kube-apiserver', [
    `--etcd-servers=${STORE}`, `--cert-dir=${folder}`, `--token-auth-file=${tokens}`, '--bind-address=127.0.0.1', '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none', '--service-cluster-ip-range=10.96.0.0/24', '--disable-admission-plugins=ServiceAccount',
    '--service-account-issuer=kvorum', `--service-account-key-file=${key}`, `--service-account-signing-key-file=${key}`,
  ]);
  let ca;
  const send = (method, path, body) =>
    new Promise((resolve, reject) => {
      const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json', 'User-Agent': 'kubectl' };
      https.request(`https://127.0.0.1:6443${path}`, { method, headers, ca }, (response) => resolve(response.resume().statusCode)).on('error', reject).end(JSON.stringify(body));
    });
  const ready = async () => {
    ca = await readFile(join(folder, 'apiserver.crt'));
    return (await send('GET', '/readyz')) === 200;
  };
  await holds(() => ready().catch(() => false), 'kube-apiserver is ready', 240_000, 1000);
  return send;
}

async function fillKubernetes(send) {
  const make = async (method, path, body) => assert.ok((await send(method, path, body)) < 300, path);
  const pod = (version, memory) => ({
    containers: [{ name: 'cart', image: `example.com/cart:${version}`, resources: { limits: { memory } }, readinessProbe: { httpGet: { path: '/ready', port: 8080 } } }],
  });
  const labels = { app: 'cart' };
  const deployment = (replicas, spec) => ({ metadata: { name: 'cart' }, spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } } });
  for (const name of ['shop', 'batch']) {
    await make('POST', '/api/v1/namespaces', { metadata: { name } });
  }
  await make('POST', '/apis/apps/v1/namespaces/shop/deployments', deployment(2, pod('1.4.0', '256Mi')));
  await make('PUT', '/apis/apps/v1/namespaces/shop/deployments/cart', deployment(2, pod('1.5.0', '128Mi')));
  await make('POST', '/api/v1/namespaces/shop/secrets', { metadata: { name: 'database' }, stringData: { password: randomUUID() } });
  for (let number = 0; number < 30; number++) {
    await make('POST', '/api/v1/namespaces/shop/pods', { metadata: { generateName: 'cart-', labels }, spec: pod('1.5.0', '128Mi') });
  }
}

async function fillServices(call) {
  for (const [index, instance] of ['cart/cart-0', 'cart/cart-1', 'orders/orders-0', 'orders/orders-1', 'orders/orders-2'].entries()) {
    const entry = { Op: 0, Addr: `10.0.${index % 3}.${17 + index}:8080`, Metadata: { version: '1.5.0', zone: 'abc'[index % 3] } };
    await call('kvorum/lease/putwithlease', { key: base64(`services/${instance}`), value: base64(JSON.stringify(entry)), ttl: 900 });
  }
  await call('kv/put', { key: base64('config/checkout'), value: base64('{\n  "currency": "EUR",\n  "express": true,\n  "limit": 500\n}') });
}

/** Repeats a request until the test ends. Failures are part of the picture. */
async function repeat(t, pause, request) {
  while (!t.signal.aborted) {
    await Promise.all([request().catch(() => {}), sleep(pause)]);
  }
}

test('pictures', { timeout: 900_000 }, async (t) => {
  const spec = { replicas: 3, quotaBytes: 64 << 20, tls: { client: { mode: 'Disabled' }, peer: { mode: 'Disabled' } } };
  const { address } = await up(t, spec, ['--console-actions']);
  const call = gateway(STORE);
  await holds(() => call('cluster/member/list', {}).then(({ members }) => members.filter((one) => one.name && !one.isLearner).length === 3, () => false), 'three voters', 240_000, 1000);
  const send = await apiServer(t);
  await fillKubernetes(send);
  await fillServices(call);
  await call('kvorum/quota/set', { quota: { prefix: base64('/registry/events/'), max_bytes: 4 << 20 } });
  await call('kvorum/quota/set', { quota: { prefix: base64('/registry/pods/'), max_keys: 500 } });
  repeat(t, 300, () => gateway(STORE, { localAddress: '127.0.0.21' })('kv/range', { key: base64('config/checkout') }));
  repeat(t, 1000, () => gateway(STORE, { localAddress: '127.0.0.22' })('kv/range', { key: base64('services/'), range_end: base64('services0') }));
  await sleep(60_000);

  const browser = await launch();
  t.after(() => browser.close());
  await mkdir(directory, { recursive: true });
  const page = await browser.newPage({ reducedMotion: 'reduce', locale: 'en-GB' });
  page.setDefaultTimeout(90_000);
  await page.goto(address);
  const cluster = await page.locator('.clusters a').getAttribute('href');
  const take = async (name, colorScheme, height, path, ready) => {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width: 1120, height });
    await page.evaluate((hash) => (location.hash = hash), cluster + path);
    await ready();
    await page.mouse.move(0, 0);
    await sleep(1500);
    await writeFile(`${directory}/${name}-${colorScheme}.webp`, await small(page, await page.screenshot()));
  };
  const shows = (text) => () => page.getByText(text).first().waitFor();
  const key = (prefix, name) => `/keys?${new URLSearchParams({ prefix, key: Buffer.from(name).toString('base64url') })}`;
  // The flood fills the quota of the Events, after which the cluster needs attention.
  await take('healthy', 'light', 740, '', shows('3 of 3 members are healthy'));
  const event = { metadata: { generateName: 'report-' }, involvedObject: { kind: 'Job', namespace: 'batch', name: 'report' }, reason: 'BackOff', message: 'retrying '.repeat(400) };
  repeat(t, 60, () => send('POST', '/api/v1/namespaces/batch/events', event));
  await sleep(110_000);
  await take('graphs', 'light', 1040, '/graphs', () => page.locator('canvas').first().waitFor());
  await take('load', 'light', 1140, '/load', shows('Top clients'));
  await take('usage', 'light', 1140, '/usage', shows('of its quota'));
  await take('diff', 'dark', 1100, key('/registry/deployments/', DEPLOYMENT), () => page.getByRole('link', { name: /^Diff/ }).click());
  await take('edit', 'light', 680, key('config/', 'config/checkout'), async () => {
    await page.getByRole('heading', { name: 'config/checkout' }).waitFor();
    await page.getByRole('button', { name: 'Edit…' }).click();
  });
  await take('services', 'light', 1000, '/services', shows('orders-2'));
  await assert.rejects(async () => {
    for (let number = 0; number < 100; number++) {
      await call('kv/put', { key: base64(`uploads/${number}`), value: base64(Buffer.alloc(1_000_000)) });
    }
  }, /database space exceeded/);
  await take('full', 'light', 610, '', () => page.locator('.verdict.bad').filter({ hasText: 'raise spec.quotaBytes' }).waitFor());
});
