import { html, nothing } from './lit-html/lit-html.js';
import { foreign, glance, moment, notice } from './parts.js';
import { bytesOf, content, dump, indented, line, textOf } from './bytes.js';
import { bringBack, edit, remove } from './editor.js';
import { Query } from './query.js';
import { bytes, count } from './words.js';
import { address } from './route.js';

const HISTORY = 50;

/** A key that changes often is read again at most once in this many milliseconds. */
const REREAD = 500;

/** Shows a key's value at any uncompacted revision, its history, and the difference between two versions. It watches the key while it is open. */
export class Entry {
  feed;
  #app;
  #path;
  #route;
  #edited;
  #pair;
  #history = null;
  #diff = null;
  #events = []; // The changes that the watch has reported, newest first.
  #raw = false;
  #reveal = false;
  #timer = 0;

  /** @param edited is called after the user has changed the key */
  constructor(app, path, route, edited) {
    this.#app = app;
    this.#path = path;
    this.#route = route;
    this.#edited = edited;
    const { key, revision, from } = route;
    this.#pair = new Query(app, `${path}/key`, { key, revision });
    this.#diff = from ? new Query(app, `${path}/diff`, { key, from, to: revision }) : null;
    // The key is read again after the watch has started, so that no change is missed.
    this.feed = app.feed(`${path}/watch`, () => ({ key }), {
      opened: () => {
        this.#pair.refresh();
        this.#readHistory();
      },
      event: (_, change) => this.#add(change),
      changed: (state) => state !== 'live' && !this.#history && this.#readHistory(),
    });
  }

  close() {
    clearTimeout(this.#timer);
    [this.feed, this.#pair, this.#history, this.#diff].forEach((part) => part?.close());
  }

  #readHistory() {
    this.#history?.close();
    this.#history = new Query(this.#app, `${this.#path}/history`, { key: this.#route.key, limit: HISTORY });
  }

  #add(change) {
    this.#app.say(change.type === 'delete' ? 'The key was deleted.' : 'The key has changed.');
    // A watch reports no time, so that of the arrival stands in for it.
    this.#events = [{ ...change, at: new Date().toISOString() }, ...this.#events].slice(0, HISTORY + 1);
    if (!this.#route.revision) {
      this.#timer ||= setTimeout(() => {
        this.#timer = 0;
        this.#pair.refresh();
        this.#diff?.refresh();
      }, REREAD);
    }
    this.#app.changed();
  }

  /** Returns the history that was read, with the newer changes from the watch. */
  get #changes() {
    const read = this.#history?.data?.items ?? [];
    return [...this.#events.filter(({ revision }) => BigInt(revision) > BigInt(read[0]?.revision ?? 0)), ...read];
  }

  #at(change) {
    return address({ ...this.#route, revision: '', from: '', ...change });
  }

  view() {
    const key = content(this.#route.key);
    const { revision } = this.#route;
    const newest = html`<a href=${this.#at({})}>Show the latest revision</a>`;
    return html`<p class="back"><a href=${this.#at({ key: '' })}>Close</a></p>
      <h2 class="key" tabindex="-1">${key ? foreign(line(key)) : 'No key'}</h2>
      ${this.#pair.error?.status === 404
        ? notice('rest', 'This key does not exist', revision ? html`It did not exist at revision ${count(revision)}. ${newest}` : 'It was deleted, or it never existed.')
        : this.#pair.view((pair) => html`${revision && revision !== this.#changes[0]?.revision ? html`<p class="former">This is the value at revision ${count(revision)}. ${newest}</p>` : nothing}${this.#found(pair)}`)}
      ${this.#history ? html`<h3>History</h3>${this.#history.view((history) => this.#list(history))}` : nothing}`;
  }

  #found(pair) {
    const { size, version, createRevision, modRevision, lease, kind } = pair;
    const { namespace, name } = this.#route;
    return html`<dl class="about">
        ${kind ? html`<div><dt>Kubernetes</dt><dd>${foreign(kind)}</dd></div>` : nothing}
        <div><dt>Size</dt><dd>${bytes(size)}</dd></div>
        <div><dt>Mod revision</dt><dd>${count(modRevision)}</dd></div>
        <div><dt>Create revision</dt><dd>${count(createRevision)}</dd></div>
        <div><dt>Version</dt><dd>${count(version)}</dd></div>
        ${lease ? html`<div><dt>Lease</dt><dd><a href=${address({ page: 'leases', namespace, name, id: lease })}>${lease}</a></dd></div>` : nothing}
      </dl>
      ${pair.value === null ? this.#hidden() : this.#diff ? this.#difference(pair) : this.#value(pair)}
      ${this.#app.account?.may.edit ? this.#actions(pair) : nothing}`;
  }

  #show(reveal) {
    this.#reveal = reveal;
    this.#pair.refresh({ reveal });
    this.#diff?.refresh({ reveal });
  }

  #hidden() {
    const button = html`<p><button type="button" @click=${() => this.#show(true)}>Reveal the Secret</button></p>`;
    return notice('warn', 'This is a Kubernetes Secret', 'Its value is not sent to your browser until you ask for it.', button);
  }

  #hide() {
    return this.#reveal ? html`<button type="button" class="plain" @click=${() => this.#show(false)}>Hide the Secret</button>` : nothing;
  }

  #value({ value, truncated, size, yaml }) {
    if (size === 0) {
      return html`<p class="muted">The value is empty.</p>`;
    }
    const text = textOf(value);
    const pretty = yaml ?? (text !== null && !truncated ? indented(text) : null);
    const raw = this.#raw || !pretty;
    const turn = () => {
      this.#raw = !this.#raw;
      this.#app.changed();
    };
    const shown = raw ? (text ?? dump(bytesOf(value))) : pretty;
    return html`<pre class="value ${raw && text === null ? 'dump' : ''}" tabindex="0" role="region" aria-label="Value">${foreign(shown, true)}</pre>
      <p class="under">
        ${pretty ? html`<button type="button" class="plain" @click=${turn}>${!raw ? 'Show the raw value' : yaml ? 'Show as YAML' : 'Indent the JSON'}</button>` : nothing}
        ${truncated ? nothing : html`<button type="button" class="plain" @click=${() => download(bytesOf(value))}>Download</button>`}
        ${this.#hide()}
        ${truncated && raw ? html`<span class="muted">Only the beginning of ${bytes(size)} is shown.</span>` : nothing}
      </p>`;
  }

  #difference({ modRevision }) {
    const { from, revision } = this.#route;
    const earlier = this.#changes.filter((change) => change.type === 'put' && BigInt(change.revision) < BigInt(modRevision)).map((change) => change.revision);
    const choose = ({ target }) => (location.hash = this.#at({ revision, from: target.value }));
    const row = (text) => {
      const [tag, sign] = [{ '+': 'added', '-': 'removed', '@': 'hunk' }[text[0]] ?? '', text[0]];
      return html`<span class="row ${tag}">${sign}${foreign(text.slice(1), true)}</span>`;
    };
    const lines = ({ equal, lines: found }) =>
      found.length
        ? html`<pre class="value diff" tabindex="0" role="region" aria-label="Difference">${found.map(row)}</pre>`
        : html`<p class="muted">${equal ? 'The two values are equal.' : 'The values differ only in their formatting, or in fields that are not shown.'}</p>`;
    return html`<p class="compare"><label>Changes since revision
        <select @change=${choose}>${[...new Set([from, ...earlier])].map((one) => html`<option value=${one} .selected=${one === from}>${count(one)}</option>`)}</select>
      </label></p>
      ${this.#diff.error?.status === 409 && !this.#reveal ? this.#hidden() : this.#diff.view(lines)}
      <p class="under"><a href=${this.#at({ revision })}>Show the whole value</a>${this.#hide()}</p>`;
  }

  #actions(pair) {
    const { key, revision } = this.#route;
    const [newest] = this.#changes;
    const old = revision && newest?.revision !== pair.modRevision;
    if (old && !newest) {
      return nothing;
    }
    const latest = !old ? pair.modRevision : newest.type === 'put' ? newest.revision : '0';
    const done = () => {
      location.hash = this.#at({});
      this.#pair.refresh();
      this.#edited();
    };
    const whole = pair.value !== null && !pair.truncated && !(old && pair.deleting); // Kubernetes would delete such a version again.
    const deletion = pair.object && this.#changes.findLast((change) => change.type === 'delete' && BigInt(change.revision) > BigInt(pair.modRevision));
    return html`<div class="tasks" role="group" aria-label="Actions">
      ${deletion ? html`<button type="button" @click=${() => bringBack(this.#app, this.#path, key, deletion.revision, done)}>Bring back…</button>` : nothing}
      ${whole ? html`<button type="button" @click=${() => edit(this.#app, this.#path, key, pair, latest, done)}>${old ? 'Restore this value…' : 'Edit…'}</button>` : nothing}
      ${old ? nothing : html`<button type="button" @click=${() => remove(this.#app, this.#path, key, pair, done)}>Delete…</button>`}
    </div>`;
  }

  #list({ more, compacted, times }) {
    const all = this.#changes;
    const current = this.#route.revision || this.#pair.data?.modRevision;
    const row = (change, index) => {
      const { revision, type } = change;
      const time = moment(times[revision] ?? change.at);
      if (type === 'delete') {
        return html`<li><span class="number">${count(revision)}</span>${time}${glance(change)}</li>`;
      }
      const from = all.slice(index + 1).find((earlier) => earlier.type === 'put')?.revision;
      return html`<li>
        <span class="number"><a href=${this.#at({ revision })} aria-current=${revision === current ? 'true' : nothing}>${count(revision)}</a></span>
        ${time}
        ${glance(change)}
        ${from ? html`<a href=${this.#at({ revision, from })} aria-label="Diff of revision ${count(revision)}">Diff</a>` : nothing}
      </li>`;
    };
    return html`<ol class="history">${all.slice(0, HISTORY).map(row)}</ol>
      <p class="muted">${more || all.length > HISTORY ? 'Earlier revisions are not shown.' : compacted ? 'Earlier revisions have been compacted.' : 'This is the whole history.'}</p>`;
  }
}

function download(value) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([value], { type: 'application/octet-stream' }));
  link.download = 'value.bin';
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}
