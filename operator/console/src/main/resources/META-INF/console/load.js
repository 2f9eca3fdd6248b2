import { html, nothing } from './lit-html/lit-html.js';
import { choice, foreign, head, notice, table, when } from './parts.js';
import { escaped, line } from './bytes.js';
import { Query } from './query.js';
import { address, resource } from './route.js';
import { amount, bytes, count, duration, plural } from './words.js';

const ORDERS = { requests: 'Requests', bytes: 'Bytes', time: 'Total time' };
const GROUPS = { rows: 'Client, method and prefix', prefixes: 'Prefix', methods: 'Method' };
const EVERY = 3000;
const FEW = 8;

const size = (value) => bytes(Math.round(value));
const micros = (value) => (value ? duration(value / 1e6) : '–');

const NUMBERS = [
  { title: 'Requests/s', number: true, cell: ({ requests }) => amount(requests) },
  { title: 'Failed/s', number: true, cell: ({ errors }) => (errors ? html`<strong class="error">${amount(errors)}</strong>` : '–') },
  { title: 'Received/s', number: true, cell: ({ receivedBytes }) => size(receivedBytes) },
  { title: 'Sent/s', number: true, cell: ({ sentBytes }) => size(sentBytes) },
  { title: 'p50', number: true, cell: ({ p50Micros }) => micros(p50Micros) },
  { title: 'p99', number: true, cell: ({ p99Micros }) => micros(p99Micros) },
];

/** Who loads the cluster, which requests are slow, and which watchers lag. */
export class LoadPage {
  #app;
  #route;
  #query;
  #order = 'requests';
  #group = 'rows';
  #paused = false;
  #whole = new Set(); // The tables that show all their rows.

  constructor(app, route) {
    this.#app = app;
    this.#route = route;
    this.#query = new Query(app, `${resource(route)}/load`, {}, { every: EVERY, then: () => this.#paused && this.#query.close() });
  }

  get title() {
    return `${this.#route.name}: load`;
  }

  get live() {
    return this.#paused ? false : this.#query.live;
  }

  close() {
    this.#query.close();
  }

  view() {
    return html`${head(this.#route)}${this.#query.view((load) => this.#content(load))}`;
  }

  #pause() {
    this.#paused = !this.#paused;
    this.#paused ? this.#query.close() : this.#query.refresh();
    this.#app.changed();
  }

  #content(load) {
    const { total, ownLoadOnly, missing, clients, slow, watchers } = load;
    const sort = (order) => {
      this.#order = order;
      this.#query.refresh({ order });
    };
    const group = (value) => {
      this.#group = value;
      this.#app.changed();
    };
    const client = { title: 'Client', cell: (row) => html`${who(row.client, row.other)}${limited(row)}` };
    const method = { title: 'Method', cell: (row) => html`<span class="flag">${row.method || '–'}</span>` };
    const prefix = { title: 'Prefix', cell: (row) => this.#prefix(row) };
    const columns = { rows: [client, method, prefix], prefixes: [prefix], methods: [method] }[this.#group];
    return html`<div class="controls">
        <p class="sum"><strong>${amount(total.requests)} requests per second</strong> in the last 10 seconds, with a p99 of ${micros(total.p99Micros)}</p>
        ${choice('Sort by', ORDERS, this.#order, sort)}
        <button type="button" @click=${() => this.#pause()}>${this.#paused ? 'Resume' : 'Pause'}</button>
      </div>
      ${ownLoadOnly ? html`<p class="former">This is only the load of your store user. A user with the role root sees all clients.</p>` : nothing}
      ${missing.map(({ member, error }) => notice('warn', html`The load of ${foreign(member)} is missing`, foreign(error)))}
      <section aria-labelledby="clients"><h2 id="clients">Top clients</h2>${this.#table('Top clients', [client, ...NUMBERS], clients, 'There are no requests.')}</section>
      <section aria-labelledby="requests">
        <div class="titled"><h2 id="requests">Top requests</h2>${choice('Group by', GROUPS, this.#group, group)}</div>
        ${this.#table('Top requests', [...columns, ...NUMBERS], load[this.#group], 'There are no requests.')}
      </section>
      <section aria-labelledby="slow"><h2 id="slow">Slow requests</h2>
        ${this.#table('Slow requests', SLOW, slow, html`No request has taken longer than <code>--warning-unary-request-duration</code>.`)}
      </section>
      <section aria-labelledby="lagging"><h2 id="lagging">Lagging watchers</h2>${this.#table('Lagging watchers', WATCHERS, watchers, 'No watcher is behind.')}</section>`;
  }

  #table(label, columns, rows, empty) {
    if (!rows.length) {
      return html`<p class="muted">${empty}</p>`;
    }
    const whole = this.#whole.has(label);
    const turn = () => {
      whole ? this.#whole.delete(label) : this.#whole.add(label);
      this.#app.changed();
    };
    return html`${table(label, columns, whole ? rows : rows.slice(0, FEW))}
      ${rows.length > FEW ? html`<button type="button" class="plain" @click=${turn}>${whole ? 'Show fewer' : `Show all ${rows.length}`}</button>` : nothing}`;
  }

  #prefix({ prefix, other }) {
    const text = line(prefix);
    if (!text || text === '*') {
      return html`<span class="muted">${other ? 'others' : text ? 'keys without a directory' : 'no key'}</span>`;
    }
    const { namespace, name } = this.#route;
    return html`<a class="key" href=${address({ page: 'keys', namespace, name, prefix: escaped(prefix) })}>${foreign(text)}</a>`;
  }
}

const SLOW = [
  { title: 'Request', cell: (row) => html`${row.method} ${row.code === 'OK' ? nothing : html`<span class="tag bad">${row.code}</span>`}${range(row)}` },
  { title: 'Client', cell: ({ client, member }) => html`${who(client)}<span class="muted below">on ${foreign(member)}</span>` },
  { title: 'Took', number: true, cell: (row) => html`${micros(row.micros)}${row.queuedMicros ? html`<span class="muted below">${micros(row.queuedMicros)} queued</span>` : nothing}` },
  { title: 'Keys', number: true, cell: (row) => html`${count(row.count)}${row.limit === '0' ? nothing : html`<span class="muted below">limit ${count(row.limit)}</span>`}` },
  { title: 'Received', number: true, cell: ({ requestBytes }) => bytes(requestBytes) },
  { title: 'Sent', number: true, cell: ({ responseBytes }) => bytes(responseBytes) },
  { title: 'When', number: true, cell: ({ at }) => when(at) },
];

const WATCHERS = [
  { title: 'Watcher', cell: (row) => html`${who(row.client)}${range(row)}` },
  { title: 'Member', cell: ({ member }) => foreign(member) },
  { title: 'Cause', cell: ({ blocked }) => (blocked ? 'The client reads too slowly.' : 'It is reading old revisions.') },
  { title: 'Behind', number: true, cell: ({ lagRevisions }) => plural(Number(lagRevisions), 'revision') },
];

function who({ user, address: from }, other = false) {
  return user || from ? html`${foreign(user || from)}${user && from ? html` <span class="muted">${foreign(from)}</span>` : nothing}` : html`<span class="muted">${other ? 'others' : 'unknown'}</span>`;
}

/** Shows that a client is being slowed down by its fair share or its rate limit. */
function limited({ queued, refused }) {
  return queued || refused ? html`<span class="tag below">${amount(queued)}/s queued, ${amount(refused)}/s refused</span>` : nothing;
}

function range({ key, rangeEnd }) {
  return html`<span class="key below">${foreign(line(key))}${line(rangeEnd) ? html` <span class="muted">to</span> ${foreign(line(rangeEnd))}` : nothing}</span>`;
}
