import { html, nothing } from './lit-html/lit-html.js';
import { bar, choice, foreign, head, notice, sign, table } from './parts.js';
import { base64url, bytesOf, content, escaped, line } from './bytes.js';
import { bothUnits } from './units.js';
import { Query } from './query.js';
import { address, resource } from './route.js';
import { bytes, count, plural } from './words.js';

const ORDERS = { bytes: 'Size', keys: 'Number of keys', name: 'Name' };
const LIMITS = [12, 100, 1000];
const INDENTS = 6;

/** At first the tree opens a prefix that has most of the bytes, down to this many levels. */
const FOLLOWED = 1;

const total = ({ liveBytes, historyBytes }) => liveBytes + historyBytes;
const idOf = (name) => base64url(bytesOf(name));

/** The key tree with its sizes, and the quotas by prefix. Each level is read when it is opened. */
export class UsagePage {
  live = null;
  #app;
  #route;
  #quotas;
  #order = 'bytes';
  #levels = new Map(); // The open prefixes in base64url, each with its query and its limit.

  constructor(app, route) {
    this.#app = app;
    this.#route = route;
    this.#quotas = new Query(app, `${resource(route)}/quotas`);
    this.#open('', FOLLOWED);
  }

  get title() {
    return `${this.#route.name}: usage`;
  }

  close() {
    this.#quotas.close();
    this.#levels.forEach(({ query }) => query.close());
  }

  #open(prefix, follow = 0) {
    let left = follow;
    const then = ({ size, children: [largest] }) => {
      if (left && largest && !largest.key && 2 * total(largest.size) > total(size) && !this.#levels.has(idOf(largest.name))) {
        this.#open(idOf(largest.name), left - 1);
      }
      left = 0;
    };
    const query = new Query(this.#app, `${resource(this.#route)}/usage`, { prefix, order: this.#order, limit: LIMITS[0] }, { then });
    this.#levels.set(prefix, { query, limit: LIMITS[0] });
    this.#app.changed();
  }

  #shut(prefix) {
    const { query } = this.#levels.get(prefix);
    query.close();
    this.#levels.delete(prefix);
    query.data?.children.map(({ name }) => idOf(name)).filter((child) => this.#levels.has(child)).forEach((child) => this.#shut(child));
    this.#app.changed();
  }

  /** Reads one level after the other, because a member limits the number of these requests. */
  async #refresh(order = this.#order) {
    this.#order = order;
    this.#quotas.refresh();
    for (const { query } of this.#levels.values()) {
      await query.refresh({ order });
    }
  }

  view() {
    return html`${head(this.#route)}${this.#levels.get('').query.view((root) => this.#content(root))}`;
  }

  #content({ revision, restricted, size, children }) {
    const quotas = this.#quotas.data?.items ?? [];
    const reached = quotas.filter((quota) => share(quota) >= 0.9);
    return html`<div class="controls">
        <p class="sum"><strong>${plural(size.keys, 'key')}</strong> with ${bytes(size.liveBytes)}, and ${bytes(size.historyBytes)} of history</p>
        ${choice('Sort by', ORDERS, this.#order, (order) => this.#refresh(order))}
        <span class="muted">At revision ${count(revision)}</span>
        <button type="button" class="plain" @click=${() => this.#refresh()}>Refresh</button>
      </div>
      ${restricted ? html`<p class="former">The sizes cover only the keys that your store user may read.</p>` : nothing}
      ${reached.map((quota) => html`<p class="reached bad">${sign('bad')}${prefixOf(quota.prefix)} uses ${percent(share(quota))} of its quota.</p>`)}
      <section aria-labelledby="tree" class="tree"><h2 id="tree">Key tree</h2>
        ${children.length ? this.#tree(total(size), quotas) : notice('rest', 'There are no keys', 'The tree appears when a key is written.')}
      </section>
      <section aria-labelledby="quotas"><h2 id="quotas">Quotas</h2>${this.#quotas.view(({ items }) => this.#quotaTable(items))}</section>`;
  }

  #tree(whole, quotas) {
    const sized = (cell) => (row) => (row.size ? cell(row.size) : nothing);
    // The tree skips levels that do not branch, so a row also stands for the quotas of those levels.
    const tag = ({ all, skip }) => {
      const covers = (prefix) => prefix.length > skip && prefix.every((byte, index) => byte === all[index]);
      const used = Math.max(...(all ? quotas : []).filter(({ prefix }) => covers(bytesOf(prefix))).map(share));
      return used >= 0 ? html` <span class="tag ${used >= 0.9 ? 'bad' : 'rest'}">${percent(used)} of quota</span>` : nothing;
    };
    return table(
      'Key tree',
      [
        { title: 'Prefix or key', cell: (row) => html`<div class="node depth-${Math.min(row.depth, INDENTS)}">${row.label}${tag(row)}</div>` },
        { title: 'Share', cell: sized((size) => html`<div class="share">${bar(whole, total(size), size.liveBytes, false)}<span>${percent(total(size) / whole)}</span></div>`) },
        { title: 'Keys', number: true, cell: (row) => (row.list ? html`<a href=${row.list}>${count(row.size.keys)}</a>` : sized(({ keys }) => count(keys))(row)) },
        { title: 'Live', number: true, cell: sized(({ liveBytes }) => bytes(liveBytes)) },
        { title: 'History', number: true, cell: sized(({ historyBytes }) => bytes(historyBytes)) },
      ],
      this.#rows('', 0, 0),
    );
  }

  /** Returns the rows below an open prefix, which is `skip` bytes long. */
  #rows(prefix, skip, depth) {
    const level = this.#levels.get(prefix);
    const { data, error } = level.query;
    if (!data) {
      return [{ depth, label: error ? html`<span class="error">${error.message}</span>` : html`<span class="muted">Loading…</span>` }];
    }
    const rows = data.children.flatMap(({ name, key, size }) => {
      const [id, all] = [idOf(name), bytesOf(name)];
      // A key can be equal to its prefix.
      const text = foreign(line(content(base64url(all.subarray(all.length > skip ? skip : 0)))));
      if (key) {
        const link = html`<a class="key" href=${this.#keys({ prefix: escaped(content(prefix)), key: id })}>${text}</a>`;
        return [{ depth, size, label: html`<span class="leaf">${link}${size.keys ? nothing : html` <span class="muted">deleted</span>`}</span>` }];
      }
      const open = this.#levels.has(id);
      const label = html`<button type="button" class="plain key" aria-expanded=${open} @click=${() => (open ? this.#shut(id) : this.#open(id))}>${text}</button>`;
      return [{ all, skip, depth, size, label, list: this.#keys({ prefix: escaped(name) }) }, ...(open ? this.#rows(id, all.length, depth + 1) : [])];
    });
    return data.omittedChildren ? [...rows, { depth, size: data.omitted, label: this.#more(prefix, level) }] : rows;
  }

  #more(prefix, level) {
    const limit = LIMITS.find((one) => one > level.limit);
    const more = () => {
      level.limit = limit;
      level.query.refresh({ limit });
    };
    return html`<span class="leaf"><span class="muted">${plural(level.query.data.omittedChildren, 'other')}</span>
      ${limit ? html`<button type="button" class="plain" @click=${more}>Show more</button>` : html`<a href=${this.#keys({ prefix: escaped(content(prefix)) })}>List the keys</a>`}</span>`;
  }

  #keys(query) {
    const { namespace, name } = this.#route;
    return address({ page: 'keys', namespace, name, ...query });
  }

  #quotaTable(quotas) {
    if (!quotas.length) {
      return html`<p class="muted">No prefix has a quota. Set one with <code>kvorum quota set</code>.</p>`;
    }
    const used = (now, max, format, formatMax = format) => (max ? html`${format(now)} of ${formatMax(max)}${bar(max, now)}` : html`${format(now)} <span class="muted">(no limit)</span>`);
    return table(
      'Quotas',
      [
        { title: 'Prefix', cell: ({ prefix }) => html`<a href=${this.#keys({ prefix: escaped(prefix) })}>${prefixOf(prefix)}</a>` },
        { title: 'Live bytes', cell: ({ size, maxBytes }) => used(size.liveBytes, maxBytes, bytes, bothUnits) },
        { title: 'Keys', cell: ({ size, maxKeys }) => used(size.keys, maxKeys, count) },
      ],
      quotas.toSorted((one, other) => share(other) - share(one)),
    );
  }
}

/** Returns how much of its tighter limit a quota's prefix uses. */
function share({ size, maxBytes, maxKeys }) {
  return Math.max(maxBytes ? size.liveBytes / maxBytes : 0, maxKeys ? size.keys / maxKeys : 0);
}

function percent(part) {
  return part > 0 && part < 0.01 ? '<1%' : `${Math.floor(part * 100 || 0)}%`;
}

function prefixOf(prefix) {
  return line(prefix) ? html`<span class="key">${foreign(line(prefix))}</span>` : 'The whole store';
}
