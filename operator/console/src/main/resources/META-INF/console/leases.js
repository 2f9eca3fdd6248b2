import { html, nothing } from './lit-html/lit-html.js';
import { bar, foreign, head, notice, search, table } from './parts.js';
import { base64url, bytesOf, escaped, line } from './bytes.js';
import { Query } from './query.js';
import { address, resource } from './route.js';
import { count, plural, span } from './words.js';

const EVERY = 5000;

/** The leases of a cluster with their keys, or one lease with more of its keys. */
export class LeasesPage {
  #route;
  #query;

  constructor(app, route) {
    this.#route = route;
    const { id, after } = route;
    this.#query = new Query(app, `${resource(route)}/${id ? 'lease' : 'leases'}`, { id, after }, { every: EVERY });
  }

  get title() {
    return `${this.#route.name}: leases`;
  }

  get live() {
    return this.#query.live;
  }

  close() {
    this.#query.close();
  }

  #at(query) {
    const { namespace, name } = this.#route;
    return address({ page: 'leases', namespace, name, ...query });
  }

  view() {
    const { id } = this.#route;
    return html`${head(this.#route)}
      <div class="controls">
        <p class="sum">${id ? html`<a href=${this.#at({})}>All leases</a>` : this.#query.data ? html`<strong>${plural(this.#query.data.total, 'lease')}</strong>` : nothing}</p>
        ${search('Lease id', id, 'hexadecimal', (typed) => (location.hash = this.#at({ id: typed.trim() })))}
      </div>
      ${this.#query.view((found) => (id ? this.#one(found) : this.#list(found)))}`;
  }

  #list({ items, next }) {
    const { after } = this.#route;
    if (!items.length && !after && !next) {
      return notice('rest', 'There are no leases', 'A lease deletes its keys when its owner stops renewing it.');
    }
    return html`<div class="leases">${table(
        'Leases',
        [
          { title: 'Lease', cell: ({ id }) => html`<a class="key flag" href=${this.#at({ id })}>${id}</a>` },
          { title: 'Time left', cell: left },
          { title: 'Keys', cell: (lease) => this.#keys(lease, html`<a href=${this.#at({ id: lease.id })}>All ${count(lease.keyCount)} keys</a>`) },
        ],
        items,
      )}</div>
      <nav class="turn" aria-label="More leases">
        ${after ? html`<a href=${this.#at({})}>First leases</a>` : nothing}
        ${next ? html`<a href=${this.#at({ after: next })}>Next leases</a>` : nothing}
      </nav>`;
  }

  #one(lease) {
    return html`<section aria-labelledby="lease"><h2 id="lease">Lease <span class="key">${lease.id}</span></h2>
      <dl class="about"><div><dt>Time left</dt><dd>${left(lease)}</dd></div><div><dt>Keys</dt><dd>${count(lease.keyCount)}</dd></div></dl>
      ${this.#keys(lease, html`<span class="muted">The first ${count(lease.keys.length)} keys are shown.</span>`)}
    </section>`;
  }

  #keys({ keys, keyCount }, more) {
    if (!keyCount) {
      return html`<span class="muted">No keys</span>`;
    }
    const { namespace, name } = this.#route;
    const link = (key) => address({ page: 'keys', namespace, name, prefix: escaped(key), key: base64url(bytesOf(key)) });
    return html`<ul>${keys.map((key) => html`<li><a class="key" href=${link(key)}>${foreign(line(key))}</a></li>`)}</ul>${keyCount > keys.length ? more : nothing}`;
  }
}

function left({ ttl, grantedTtl }) {
  return html`<span class="flag">${span(ttl * 1000)} of ${span(grantedTtl * 1000)}</span>${bar(grantedTtl, ttl, ttl, false)}`;
}
