import { html, nothing } from './lit-html/lit-html.js';
import { LOGIN_REQUIRED } from './api.js';
import { create } from './editor.js';
import { Entry } from './entry.js';
import { Changes } from './watch.js';
import { connection, foreign, head, moment, notice, table, trouble, waiting } from './parts.js';
import { base64url, bytesOf, line, typed } from './bytes.js';
import { bytes, count } from './words.js';
import { address, resource } from './route.js';

const PAGE = 100;
const TYPING = 250;

/** The key browser. It lists keys by prefix, and a side panel shows one key or a watch. */
export class KeysPage {
  #app;
  #route;
  #path;
  #list = {};
  #reading = null;
  #beside = null; // an Entry, Changes or nothing
  #timer;

  constructor(app, route) {
    this.#app = app;
    this.#path = resource(route);
    this.#route = { ...route, key: null };
    this.#read(route);
    this.go(route);
  }

  get title() {
    return `${this.#route.name}: keys`;
  }

  get live() {
    return this.#beside?.feed.live ?? null;
  }

  close() {
    clearTimeout(this.#timer);
    this.#reading?.abort();
    this.#beside?.close();
  }

  /** Navigates within the key browser of the same cluster. */
  go(route) {
    const before = this.#route;
    this.#route = route;
    if (before.prefix !== route.prefix || before.after !== route.after || before.deleted !== route.deleted) {
      this.#read(route);
      if (this.#beside instanceof Changes) {
        this.#turn(null);
      }
    }
    if (before.key !== route.key || before.revision !== route.revision || before.from !== route.from) {
      // A restore changes no deletion, and a new search would move the rows while the user picks the next key.
      const changed = () => this.#route.deleted || this.#read(this.#route);
      this.#turn(route.key ? new Entry(this.#app, this.#path, route, changed) : null);
    }
    this.#app.changed();
  }

  #turn(beside) {
    this.#beside?.close();
    this.#beside = beside;
    this.#app.changed();
  }

  #watch() {
    if (this.#route.key) {
      history.pushState(null, '', address({ ...this.#route, key: '', revision: '', from: '' }));
      this.#app.arrive();
    }
    this.#turn(new Changes(this.#app, this.#path, this.#route.prefix, this.#list.revision, () => this.#turn(null)));
  }

  #create() {
    create(this.#app, this.#path, this.#route.prefix, (key) => {
      location.hash = address({ ...this.#route, key, revision: '', from: '' });
      this.#read(this.#route);
    });
  }

  async #read({ prefix, after, deleted }) {
    this.#reading?.abort();
    const reading = (this.#reading = new AbortController());
    let list;
    try {
      list = await this.#app.api.get(`${this.#path}/${deleted ? 'deleted' : 'keys'}`, { prefix: base64url(typed(prefix)), after, limit: PAGE }, reading.signal);
    } catch (error) {
      list = { error };
    }
    if (reading === this.#reading && !reading.signal.aborted) {
      this.#list = { ...list, deleted };
      this.#app.changed();
    }
  }

  view() {
    const { error } = this.#list;
    // A store user may be refused one prefix and allowed another, and so keeps the search field.
    if (error?.status === LOGIN_REQUIRED || (error?.status === 403 && this.#app.account.user === null)) {
      return html`${head(this.#route)}${trouble(error, () => this.#read(this.#route))}`;
    }
    return html`${connection(this.#beside?.feed)}${head(this.#route)}
      <div class="browser ${this.#beside ? 'open' : ''}">
        <section class="list" aria-label="Keys">${this.#search()}${error ? trouble(error, () => this.#read(this.#route)) : this.#keys()}</section>
        <section class="beside" aria-label="Details">${this.#beside?.view() ?? this.#hint()}</section>
      </div>`;
  }

  #search() {
    const search = (prefix, replace) => {
      clearTimeout(this.#timer);
      const target = address({ ...this.#route, prefix, after: '' });
      if (replace) {
        history.replaceState(null, '', target);
        this.#app.arrive();
      } else {
        location.hash = target;
      }
    };
    const type = ({ target }) => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => search(target.value, true), TYPING);
    };
    const submit = (event) => {
      event.preventDefault();
      search(new FormData(event.target).get('prefix'), false);
    };
    return html`<form role="search" @submit=${submit}>
      <label for="prefix">Key prefix</label>
      <input id="prefix" name="prefix" type="search" autocomplete="off" autocapitalize="none" spellcheck="false" placeholder="all"
        .value=${this.#route.prefix} @input=${type}>
      <button type="button" @click=${() => this.#watch()}>Watch</button>
      <button type="button" @click=${() => (location.hash = address({ ...this.#route, after: '', deleted: this.#route.deleted ? '' : '1' }))}>${this.#route.deleted ? 'Existing keys' : 'Deleted keys'}</button>
      ${this.#app.account.may.edit ? html`<button type="button" @click=${() => this.#create()}>New key…</button>` : nothing}
    </form>`;
  }

  #keys() {
    const { items, more, revision, stale } = this.#list;
    const { prefix, after, key } = this.#route;
    if (!items) {
      return waiting;
    }
    const there = (change) => address({ ...this.#route, revision: '', from: '', ...change });
    if (this.#list.deleted) {
      return this.#deletions(there);
    }
    if (!items.length && !after) {
      return prefix
        ? notice('rest', 'No such key', html`No key begins with ${foreign(prefix)}. <a href=${there({ deleted: '1' })}>Look for deletions</a>`)
        : notice('rest', 'The store is empty', 'Write a key with any etcd client.');
    }
    const link = (item) => {
      const id = base64url(bytesOf(item.key));
      return html`<a href=${there({ key: id })} aria-current=${id === key ? 'true' : nothing}>${foreign(line(item.key))}</a>`;
    };
    return html`${stale ? html`<p class="former">The cluster has no leader. These are the keys of one member, and may be out of date.</p>` : nothing}
      ${table(
        'Keys',
        [
          { title: 'Key', cell: link },
          { title: 'Size', number: true, cell: ({ size }) => (size === null ? '–' : bytes(size)) },
          { title: 'Mod revision', number: true, cell: ({ modRevision }) => count(modRevision) },
        ],
        items,
      )}
      <nav class="turn" aria-label="More keys">
        <span class="muted">At revision ${count(revision)}</span>
        <button type="button" class="plain" @click=${() => this.#read(this.#route)}>Refresh</button>
        ${after ? html`<a href=${there({ after: '' })}>First keys</a>` : nothing}
        ${more ? html`<a href=${there({ after: base64url(bytesOf(items.at(-1).key)) })}>Next ${PAGE}</a>` : nothing}
      </nav>`;
  }

  /** Each deletion leads to the key's last value. */
  #deletions(there) {
    const { items, more, compacted, times } = this.#list;
    const link = ({ key, revision }) => html`<a href=${there({ key: base64url(bytesOf(key)), revision: String(BigInt(revision) - 1n) })}>${foreign(line(key))}</a>`;
    const columns = [{ title: 'Key', cell: link }, { title: 'Time', cell: ({ revision }) => (times[revision] ? moment(times[revision]) : '–') }, { title: 'Deleted at revision', number: true, cell: ({ revision }) => count(revision) }];
    const earlier = more ? 'Earlier deletions are not shown. Type a longer prefix, or run kvorum history.' : compacted ? 'Earlier revisions have been compacted.' : 'This is the whole history.';
    return items.length
      ? html`${table('Deleted keys', columns, items)}<p class="hint">${earlier} A key may exist again. To restore a whole prefix, run <code>kvorum undo</code>.</p>`
      : notice('rest', 'No deletion was found', earlier);
  }

  #hint() {
    return html`<p class="hint">Choose a key to see its value and history, or <em>Watch</em> to see changes as they happen.</p>`;
  }
}
