import { html, nothing } from './lit-html/lit-html.js';
import { foreign, notice, trouble, waiting } from './parts.js';
import { bytesOf, content, dump, indented, line, textOf } from './bytes.js';
import { bytes, count } from './words.js';
import { address } from './route.js';

const HISTORY = 50;

/** Shows a key's value at any uncompacted revision, and its history. It watches the key while it is open. */
export class Entry {
  feed;
  #app;
  #path;
  #route;
  #pair = null;
  #history = null;
  #raw = false;
  #closed = false;

  constructor(app, path, route) {
    this.#app = app;
    this.#path = path;
    this.#route = route;
    // The key is read after the watch has started, so that no change is missed. It is also read if the watch fails.
    this.feed = app.feed(`${path}/watch`, () => ({ key: route.key }), {
      opened: () => this.#read(),
      event: (_, { type }) => {
        app.say(type === 'delete' ? 'The key was deleted.' : 'The key has changed.');
        this.#read();
      },
      changed: (state) => state !== 'live' && !this.#pair && this.#read(),
    });
  }

  close() {
    this.#closed = true;
    this.feed.close();
  }

  async #read() {
    const { key, revision } = this.#route;
    const keep = (promise) => promise.catch((error) => ({ error }));
    const [pair, history] = await Promise.all([
      keep(this.#app.api.get(`${this.#path}/key`, { key, revision })),
      keep(this.#app.api.get(`${this.#path}/history`, { key, limit: HISTORY })),
    ]);
    if (!this.#closed) {
      this.#pair = pair;
      this.#history = history;
      this.#app.changed();
    }
  }

  view() {
    const key = content(this.#route.key);
    return html`<p class="back"><a href=${address({ ...this.#route, key: '', revision: '' })}>Close</a></p>
      <h2 class="key" tabindex="-1">${key ? foreign(line(key)) : 'No key'}</h2>
      ${this.#pair ? this.#found(this.#pair) : waiting}
      ${this.#history ? this.#changes(this.#history) : nothing}`;
  }

  #found({ error, value, size, truncated, version, createRevision, modRevision, lease }) {
    const { revision } = this.#route;
    const newest = html`<a href=${address({ ...this.#route, revision: '' })}>Show the latest revision</a>`;
    if (error) {
      return error.status === 404
        ? notice('rest', 'This key does not exist', revision ? html`It did not exist at revision ${count(revision)}. ${newest}` : 'It was deleted, or it never existed.')
        : trouble(error, () => this.#read());
    }
    return html`${revision ? html`<p class="former">This is the value at revision ${count(revision)}. ${newest}</p>` : nothing}
      <dl class="about">
        <div><dt>Size</dt><dd>${bytes(size)}</dd></div>
        <div><dt>Mod revision</dt><dd>${count(modRevision)}</dd></div>
        <div><dt>Create revision</dt><dd>${count(createRevision)}</dd></div>
        <div><dt>Version</dt><dd>${count(version)}</dd></div>
        ${lease ? html`<div><dt>Lease</dt><dd>${lease}</dd></div>` : nothing}
      </dl>
      ${this.#value(value, truncated, size)}`;
  }

  #value(value, truncated, size) {
    if (size === 0) {
      return html`<p class="muted">The value is empty.</p>`;
    }
    const text = textOf(value);
    const pretty = text !== null && !truncated ? indented(text) : null;
    const turn = () => {
      this.#raw = !this.#raw;
      this.#app.changed();
    };
    const shown = text === null ? dump(bytesOf(value)) : pretty && !this.#raw ? pretty : text;
    return html`<pre class="value ${text === null ? 'dump' : ''}" tabindex="0" role="region" aria-label="Value">${foreign(shown, true)}</pre>
      <p class="under">
        ${pretty ? html`<button type="button" class="plain" @click=${turn}>${this.#raw ? 'Indent the JSON' : 'Show the raw value'}</button>` : nothing}
        ${truncated ? html`<span class="muted">Only the beginning of ${bytes(size)} is shown.</span>` : nothing}
      </p>`;
  }

  #changes({ error, items, more, compacted }) {
    if (error) {
      return html`<h3>History</h3>${trouble(error, () => this.#read())}`;
    }
    const current = this.#route.revision || (this.#pair.error ? '' : this.#pair.modRevision);
    const change = ({ revision, type, value, size }) => html`<li>
      <span class="number">${type === 'delete'
        ? count(revision)
        : html`<a href=${address({ ...this.#route, revision })} aria-current=${revision === current ? 'true' : nothing}>${count(revision)}</a>`}</span>
      ${type === 'delete' ? html`<strong>deleted</strong>` : html`<span class="glance">${foreign(line(value).slice(0, 200))}</span><span class="muted">${bytes(size)}</span>`}
    </li>`;
    return html`<h3>History</h3>
      <ol class="history">${items.map(change)}</ol>
      <p class="muted">${more ? 'Earlier revisions are not shown.' : compacted ? 'Earlier revisions have been compacted.' : 'This is the whole history.'}</p>`;
  }
}
