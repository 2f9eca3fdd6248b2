import { html, nothing } from './lit-html/lit-html.js';
import { foreign, head, notice, search, sign, table } from './parts.js';
import { base64url, bytesOf, typed } from './bytes.js';
import { actions, status } from './instance.js';
import { Query } from './query.js';
import { address, resource } from './route.js';
import { plural } from './words.js';

const PREFIX = 'services/';
const EVERY = 3000;

/** The services that are registered below a prefix, each with its instances. */
export class ServicesPage {
  #app;
  #route;
  #prefix;
  #query;

  constructor(app, route) {
    this.#app = app;
    this.#route = route;
    this.#prefix = (route.prefix || PREFIX).replace(/\/?$/, '/');
    this.#query = new Query(app, `${resource(route)}/services`, { prefix: base64url(typed(this.#prefix)), after: route.after }, { every: EVERY });
  }

  get title() {
    return `${this.#route.name}: services`;
  }

  get live() {
    return this.#query.live;
  }

  close() {
    this.#query.close();
  }

  #at(page, query) {
    const { namespace, name } = this.#route;
    return address({ page, namespace, name, ...query });
  }

  view() {
    const { items, more } = this.#query.data ?? {};
    const valid = items?.filter((instance) => ['serving', 'drained'].includes(instance.status));
    const drained = valid?.filter((instance) => instance.status === 'drained').length;
    const part = more || this.#route.after ? ' on this page' : '';
    return html`${head(this.#route)}
      <div class="controls">
        <p class="sum">${valid ? html`<strong>${plural(new Set(valid.map(({ service }) => service)).size, 'service')}</strong> with ${plural(valid.length, 'instance')}${part}${drained ? `, ${drained} drained` : ''}` : nothing}</p>
        ${search('Prefix', this.#prefix, PREFIX, (prefix) => (location.hash = this.#at('services', { prefix })))}
      </div>
      ${this.#query.view((found) => this.#services(found))}`;
  }

  #services({ items, more, last }) {
    const { prefix, after } = this.#route;
    if (!items.length && !after) {
      return notice('rest', 'No service is registered', html`No key begins with ${foreign(this.#prefix)}. Register an instance with <code>kvorum agent --register</code>.`);
    }
    return html`${[...Map.groupBy(items, ({ service }) => service)].map(([service, instances]) => this.#service(service || this.#prefix, instances))}
      <nav class="turn" aria-label="More services">
        ${after ? html`<a href=${this.#at('services', { prefix })}>First services</a>` : nothing}
        ${more ? html`<a href=${this.#at('services', { prefix, after: base64url(bytesOf(last)) })}>Next services</a>` : nothing}
      </nav>`;
  }

  #service(service, instances) {
    const link = ({ key, name }) => html`<a href=${this.#at('keys', { prefix: this.#prefix, key: base64url(bytesOf(key)) })}>${foreign(name || '(no name)')}</a>`;
    const invalid = (limit) =>
      html`<span class="warn">${sign('warn')}${limit ? `Clients skip it, because ${limit}` : 'Not a registration, so clients ignore it'}</span>`;
    const endless = html`<span class="warn">${sign('warn')}None, so it never expires</span>`;
    const where = ({ status: state, address: at, exceedsLimit }) => (state === 'invalid' ? invalid(exceedsLimit) : html`<span class="key">${foreign(at ?? '')}</span>`);
    const chips = ({ metadata, weightOverride }) =>
      html`${Object.entries(metadata).map(([name, value]) => html`<span class="chip">${foreign(name)}=${foreign(value)}</span> `)}${weightOverride === null ? nothing : html`<span class="muted">(weight set to ${weightOverride})</span>`}`;
    const lease = ({ lease: id, status: state, address: at }) =>
      id ? html`<a class="key" href=${this.#at('leases', { id })}>${id}</a>` : at !== null || state === 'invalid' ? endless : nothing;
    const change = (instance) => actions(this.#app, resource(this.#route), instance, () => this.#query.refresh());
    return html`<section class="service"><h2>${foreign(service)}</h2>${table(
      `Instances of ${service}`,
      [
        { title: 'Instance', cell: link },
        { title: 'Address', cell: where },
        { title: 'Metadata', cell: chips },
        { title: 'Lease', cell: lease },
        { title: 'Status', cell: status },
        ...(this.#app.account?.may.edit ? [{ title: 'Actions', cell: change }] : []),
      ],
      instances,
    )}</section>`;
  }
}
