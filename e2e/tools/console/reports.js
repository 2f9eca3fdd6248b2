/** Sample responses for the pages that the mock's store cannot derive. */
import { before } from './scenes.js';

const HTML = '<img src=x>';
const MIB = 1 << 20;
const text = (value) => ({ text: value });
const size = (keys, liveBytes, historyBytes = 0) => ({ keys, liveBytes, historyBytes });
const node = (name, amount) => ({ name: text(name), key: !name.endsWith('/'), size: amount });

const TREE = {
  '': [node('/registry/', size(9100, 9 * MIB)), node(HTML, size(1, 40))],
  '/registry/': [node('/registry/events/', size(9000, 8 * MIB)), node('/registry/pods/', size(100, MIB))],
};

function usage(query) {
  const children = TREE[Buffer.from(query.get('prefix') ?? '', 'base64url').toString()] ?? [];
  const sum = (field) => children.reduce((total, child) => total + child.size[field], 0);
  return { revision: '9200', restricted: false, size: size(sum('keys'), sum('liveBytes')), children, omittedChildren: 0, omitted: size(0, 0) };
}

function graphs() {
  const now = Math.floor(Date.now() / 1000);
  const fields = ['reads', 'writes', 'errors', 'receivedBytes', 'sentBytes', 'databaseBytes', 'inUseBytes', 'keys', 'leases', 'watchers'];
  const point = (_, index) => ({
    time: now - 10 * (359 - index),
    ...Object.fromEntries(fields.map((field) => [field, index === 50 ? null : 1000 + index])),
    fsyncP99Seconds: 0.004,
    roundTripP99Seconds: 0.001,
    throttledShare: null,
    gcShare: 0.02,
    readMeanSeconds: null,
    readP99Seconds: null,
    writeMeanSeconds: 0.002,
    writeP99Seconds: 0.011,
  });
  return { now, intervalSeconds: 10, problems: [], points: Array.from({ length: 360 }, point) };
}

function load() {
  const client = { user: HTML, address: '' };
  const row = { client, method: 'KV/Txn', prefix: text(`/${HTML}/`), other: false, requests: 812.5, errors: 3, queued: 1, refused: 0, receivedBytes: MIB, sentBytes: 9000, p50Micros: 900, p99Micros: 14_000 };
  const range = { member: 'orders-0', client, key: text(HTML), rangeEnd: text('z') };
  return {
    ownLoadOnly: false,
    total: row,
    ...Object.fromEntries(['clients', 'methods', 'prefixes', 'rows'].map((list) => [list, [row]])),
    watchers: [{ ...range, lagRevisions: '5000', blocked: true }],
    slow: [{ ...range, method: 'KV/Range', at: before(20), micros: 480_000, queuedMicros: 0, limit: '500', count: 9000, requestBytes: 50, responseBytes: MIB, code: 'OK' }],
    missing: [],
  };
}

export function reports() {
  return {
    access: () => ({ login: false, edit: false, disarm: false }),
    graphs,
    diagnosis: () => [{ finding: `The client ${HTML} causes 90% of the load.`, advice: 'See its requests with kvorum top.' }],
    deleted: () => ({ items: [{ key: text(HTML), revision: '7' }], more: true, compacted: false, times: { 7: '2026-12-24T12:00:07Z' } }),
    usage,
    load,
    quotas: () => ({ items: [{ prefix: text('/registry/events/'), maxBytes: 8 * MIB, maxKeys: 0, size: size(9000, 8 * MIB) }] }),
    diff: () => ({ equal: false, lines: ['@@ -1,1 +1,1 @@', '-EUR', '+CHF'] }),
    leases: () => ({ total: 1, next: null, items: [{ id: '694d9a3c51f2e07b', ttl: 7, grantedTtl: 10, keyCount: 5, keys: [text(HTML)] }] }),
    services: () => ({
      more: false,
      last: null,
      items: [{ key: text('services/a/b'), service: HTML, name: HTML, address: HTML, metadata: { [HTML]: HTML }, lease: null, status: 'drained', drainReason: HTML, weightOverride: 5, obeysOverrides: false }],
    }),
  };
}
