/** Starts real members and consoles, and calls a member's JSON gateway. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { holds } from './visit.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
export const UP = process.env.KVORUM_UP ?? `${root}operator/target/kvorum-operator/bin/kvorum-up`;
const STORE = process.env.KVORUM_STORE ?? `${root}store/server/target/kvorum/bin/kvorum`;
const VERSION = /<version>([^<]+)</.exec(await readFile(`${root}pom.xml`, 'utf8'))[1];
const STARTUP = 120_000;

export const base64 = (data) => Buffer.from(data).toString('base64');

/** Makes a directory, and returns it with a function that starts programs. The test stops them, and then deletes the directory. */
export async function workspace(t) {
  const folder = await mkdtemp(join(tmpdir(), 'console-'));
  const stops = [];
  t.after(async () => {
    for (const stop of stops.reverse()) {
      await stop();
    }
    await rm(folder, { recursive: true });
  });
  const start = (program, options, output = ['ignore', 'ignore']) => {
    const child = spawn(program, options, { env: { ...process.env, KVORUM_STORE: STORE }, stdio: ['ignore', ...output] });
    const ended = new Promise((done) => child.on('close', done));
    stops.push(() => {
      child.kill();
      return ended;
    });
    return child;
  };
  return { folder, start };
}

async function serve(start, program, options) {
  const { stdout } = start(program, options, ['pipe', 'inherit']);
  let address;
  for await (const line of createInterface({ input: stdout })) {
    address = /^Console: (\S+)/.exec(line)?.[1];
    if (address) {
      break;
    }
  }
  stdout.resume();
  assert.ok(address, `${program} has printed the address of its console`);
  return address;
}

/** Runs `kvorum up`, with the default cluster or with these fields in its spec. */
export async function up(t, spec = null, options = []) {
  const { folder, start } = await workspace(t);
  const [data, file] = spec ? [join(folder, 'data'), join(folder, 'cluster.yaml')] : [folder];
  if (spec) {
    const cluster = { apiVersion: 'kvorum.io/v1alpha1', kind: 'KvorumCluster', metadata: { name: 'demo' }, spec: { version: VERSION, storage: { size: '4Gi' }, ...spec } };
    await writeFile(file, JSON.stringify(cluster));
  }
  return { folder: data, address: await serve(start, UP, [...(spec ? [file] : []), '--data', data, ...options]) };
}

/** Runs one member without an operator, and `kvorum console --actions` for it. */
export async function alone(t, options, environment = []) {
  const { folder, start } = await workspace(t);
  start('env', [...environment, STORE, '--data-dir', join(folder, 'data'), ...options]);
  const call = gateway('http://127.0.0.1:2379');
  await holds(() => call('kv/range', { key: base64('a') }).catch(() => false), 'the member serves', STARTUP, 200);
  return { call, address: await serve(start, UP.replace(/up$/, 'console'), ['--actions']) };
}

/** Returns a gateway to the first member of `kvorum up`, logged in as root, once mTLS and authentication work. */
export async function asRoot(folder) {
  let call;
  const logIn = async () => {
    const [ca, cert, key, password] = await Promise.all(['tls/ca.crt', 'tls/operator/tls.crt', 'tls/operator/tls.key', 'root-password'].map((file) => readFile(join(folder, file), 'utf8')));
    const { token } = await gateway('https://127.0.0.1:2379', { ca, cert, key })('auth/authenticate', { name: 'root', password: password.trim() });
    call = gateway('https://127.0.0.1:2379', { ca, cert, key, headers: { Authorization: token } });
    return true;
  };
  await holds(() => logIn().catch(() => false), 'root logs in', STARTUP, 500);
  return call;
}

/** Returns a function that posts a request to a path below /v3/, and rejects with the member's error. */
export function gateway(url, options = {}) {
  return (path, body) =>
    new Promise((resolve, reject) => {
      const request = (url.startsWith('https') ? https : http).request(`${url}/v3/${path}`, { method: 'POST', timeout: 30_000, ...options }, async (response) => {
        try {
          const text = Buffer.concat(await response.toArray()).toString();
          response.statusCode === 200 ? resolve(JSON.parse(text)) : reject(new Error(text));
        } catch (error) {
          reject(error);
        }
      });
      request.on('error', reject).on('timeout', () => request.destroy(new Error(`no response to ${path}`))).end(JSON.stringify(body));
    });
}
