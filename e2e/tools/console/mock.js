/**
 * A mock of the console's API that serves the pages from the sources, so that they can be tested without a cluster.
 *   node mock.js [PORT]     prints the address
 */
import { createServer } from 'node:http';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { extname, normalize } from 'node:path';
import { fileURLToPath } from 'node:url';
import { reports } from './reports.js';
import { Store } from './store.js';
import { asleep, broken, fill, healthy, rolling } from './scenes.js';

const operator = fileURLToPath(new URL('../../../operator/console/', import.meta.url));
const PAGES = `${operator}src/main/resources/META-INF/console`;
const BUILT = `${operator}target/classes/META-INF/console`; // The build unpacks the libraries there.
const TYPES = { '.html': 'text/html; charset=utf-8', '.js': 'text/javascript; charset=utf-8', '.css': 'text/css; charset=utf-8', '.svg': 'image/svg+xml' };
const POLICY = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
const NAMES = ['namespace', 'name', 'what'];

export class Mock {
  me = { name: 'system:serviceaccount:shop:viewer', mode: 'kubernetes', actions: false, version: '0.1.0' };
  token = null;
  store = new Store();
  reports = reports(); // The fixed responses, by their path below a cluster. A number is a status.
  posted = [];
  asked = []; // The paths of the requests so far.
  away = false; // If true, every API request fails.
  hidden = false; // If true, reading keys is forbidden.
  #clusters = new Map();
  #streams = new Set();
  #server = createServer((request, response) => this.#answer(request, response));

  async start(port = 0) {
    if (!existsSync(`${BUILT}/uplot`)) {
      throw new Error('The pages need lit-html and uPlot, which the build lays out: ./mvnw -DskipTests -pl operator -am package');
    }
    await new Promise((done) => this.#server.listen(port, '127.0.0.1', done));
    return `http://127.0.0.1:${this.#server.address().port}/console/`;
  }

  stop() {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  /** Adds or updates clusters, and notifies all open streams. */
  show(...clusters) {
    clusters.forEach((cluster) => this.#clusters.set(`${cluster.namespace}/${cluster.name}`, cluster));
    this.#streams.forEach((stream) => stream.tell());
  }

  /** Closes all connections. */
  cut() {
    this.#server.closeAllConnections();
  }

  async #answer(request, response) {
    const url = new URL(request.url, 'http://127.0.0.1');
    const path = decodeURIComponent(url.pathname).replace(/^\/console\//, '');
    response.setHeader('Content-Security-Policy', POLICY);
    if (!path.startsWith('api/v1/')) {
      await file(path || 'index.html', response);
      return;
    }
    this.asked.push(path.slice(7));
    if (this.away) {
      request.socket.destroy();
    } else if (this.token && request.headers.authorization !== `Bearer ${this.token}`) {
      refuse(response, 401, request.headers.authorization ? 'this token is invalid or has expired' : 'a token is required');
    } else if (request.method === 'POST') {
      let body = '';
      for await (const piece of request) {
        body += piece;
      }
      this.posted.push({ path: path.slice(7), ...JSON.parse(body) });
      json(response, 201, { name: `orders-${this.posted.length}` });
    } else {
      this.#get(path.slice(7), url.searchParams, response);
    }
  }

  #get(path, query, response) {
    if (path === 'me') {
      json(response, 200, this.me);
      return;
    }
    if (path === 'clusters/stream') {
      this.#stream(response, 'clusters', () => ({ items: [...this.#clusters.values()].map(summary) }));
      return;
    }
    const { namespace, name, what } = Object.fromEntries(path.split('/').slice(1).map((part, index) => [NAMES[index], part]));
    const find = () => this.#clusters.get(`${namespace}/${name}`);
    if (!find()) {
      refuse(response, 404, `there is no cluster ${name} in ${namespace}`);
    } else if (what === 'stream') {
      this.#stream(response, 'cluster', find);
    } else if (typeof this.reports[what] === 'number') {
      refuse(response, this.reports[what], `the members of cluster ${namespace}/${name} run a release that does not report this`);
    } else if (this.reports[what]) {
      json(response, 200, this.reports[what](query));
    } else if (this.hidden) {
      refuse(response, 403, `you may not read the keys of ${name}: it takes the right to get kvorumclusters/keys`);
    } else {
      this.#keys(what, query, response);
    }
  }

  #keys(what, query, response) {
    const bytes = (field) => Buffer.from(query.get(field) ?? '', 'base64url');
    switch (what) {
      case 'keys':
        json(response, 200, this.store.keys(bytes('prefix'), bytes('after'), Number(query.get('limit'))));
        break;
      case 'key': {
        const found = this.store.key(bytes('key'), query.has('revision') ? Number(query.get('revision')) : undefined);
        found ? json(response, 200, found) : refuse(response, 404, 'there is no such key');
        break;
      }
      case 'history':
        json(response, 200, this.store.history(bytes('key'), Number(query.get('limit'))));
        break;
      case 'watch':
        begin(response);
        response.on('close', this.#watch(query.has('key') ? bytes('key') : bytes('prefix'), query.get('after'), response));
        break;
      default:
        refuse(response, 404, 'there is nothing here');
    }
  }

  #watch(prefix, after, response) {
    return this.store.watch(prefix, Number(after ?? this.store.revision), (change) => send(response, 'change', change));
  }

  #stream(response, event, data) {
    begin(response);
    const stream = { response, tell: () => send(response, event, data()) };
    this.#streams.add(stream);
    response.on('close', () => this.#streams.delete(stream));
    stream.tell();
  }
}

function summary({ namespace, name, phase, healthy: well, writesRefused, members, ready, leader, message, version }) {
  return { namespace, name, phase, healthy: well, writesRefused, members, ready, leader, message, version };
}

function begin(response) {
  response.writeHead(200, { 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-store' });
  const beat = setInterval(() => response.write(':\n\n'), 5000);
  response.on('close', () => clearInterval(beat));
  response.write(':\n\n');
}

function send(response, event, data) {
  response.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`);
}

function json(response, status, body) {
  response.writeHead(status, { 'Content-Type': 'application/json; charset=utf-8' }).end(JSON.stringify(body));
}

function refuse(response, status, message) {
  json(response, status, { message });
}

async function file(path, response) {
  const name = normalize(`/${path}`);
  try {
    const content = await readFile((/^\/(lit-html|uplot)\//.test(name) ? BUILT : PAGES) + name);
    response.writeHead(200, { 'Content-Type': TYPES[extname(name)] ?? 'text/plain' }).end(content);
  } catch {
    refuse(response, 404, 'there is no such page');
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const mock = new Mock();
  fill(mock.store);
  mock.show(healthy(), healthy('search'), rolling(), broken(), asleep());
  console.log(await mock.start(Number(process.argv[2] ?? 8088)));
}
