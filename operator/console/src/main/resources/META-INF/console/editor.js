import { html, nothing } from './lit-html/lit-html.js';
import { live } from './lit-html/directives/live.js';
import { FORMATS, base64url, bytesOf, content, line, typed } from './bytes.js';
import { Dialog } from './dialog.js';
import { foreign, sign, table } from './parts.js';
import { Query } from './query.js';
import { count } from './words.js';

/** The dialogs that create, edit and delete a key. */

const VALUE_BYTES = 256 << 10;

/** Edits bytes as text, hexadecimal or base64. Bytes that a text field would alter are never shown as text. */
class ValueField {
  #app;
  #format;
  #text;
  #problem = '';

  constructor(app, bytes) {
    this.#app = app;
    this.#format = FORMATS.Text.write(bytes) === null ? 'Hex' : 'Text';
    this.#text = FORMATS[this.#format].write(bytes);
  }

  /** Throws if the text is not valid in its format. */
  get bytes() {
    const bytes = FORMATS[this.#format].read(this.#text);
    if (bytes === null) {
      throw new Error(`The value is not valid ${this.#format.toLowerCase()}.`);
    }
    if (bytes.length > VALUE_BYTES) {
      throw new Error('The console writes values of up to 256 KiB. Use etcdctl put for this one.');
    }
    return bytes;
  }

  #convert(format) {
    try {
      const text = FORMATS[format].write(this.bytes);
      if (text === null) {
        throw new Error('These bytes cannot be edited as text.');
      }
      [this.#format, this.#text, this.#problem] = [format, text, ''];
    } catch (error) {
      this.#problem = error.message;
    }
    this.#app.changed();
  }

  view() {
    return html`<label for="new-value">Value</label>
      <textarea id="new-value" rows="12" spellcheck="false" autocapitalize="none" .value=${live(this.#text)} @input=${({ target }) => (this.#text = target.value)}></textarea>
      <div class="formats" role="radiogroup" aria-label="Format">
        ${Object.keys(FORMATS).map(
          (format) => html`<label class="check"><input type="radio" name="format" .checked=${live(format === this.#format)} @change=${() => this.#convert(format)}> ${format}</label>`,
        )}
      </div>
      ${this.#problem ? html`<p class="error" role="alert">${sign('bad')}${this.#problem}</p>` : nothing}`;
  }
}

/** @param done is called with the new key in base64url */
export function create(app, path, prefix, done) {
  const field = new ValueField(app, new Uint8Array());
  Dialog.change(app, {
    title: 'New key',
    button: 'Create',
    wide: true,
    body: () => html`<label>Key <input name="key" class="key" required autocomplete="off" autocapitalize="none" spellcheck="false" value=${prefix}></label>${field.view()}`,
    send: async (given) => {
      const key = base64url(typed(given.get('key')));
      await app.api.post(`${path}/put`, { key, value: base64url(field.bytes), revision: '0' });
      return key;
    },
    done,
  });
}

/**
 * @param shown the version whose value the editor starts with
 * @param revision the key's latest mod revision that the user has seen, or '0' if it is deleted
 */
export function edit(app, path, key, shown, revision, done) {
  const field = new ValueField(app, bytesOf(shown.value));
  const restores = shown.modRevision !== revision;
  const lease = revision === '0' ? shown.lease : null;
  Dialog.change(app, {
    title: restores ? `Restore revision ${count(shown.modRevision)}` : 'Edit key',
    button: 'Save',
    wide: true,
    body: (error) => html`<p class="key">${foreign(line(content(key)))}</p>
      <p class="muted">${revision === '0'
        ? `The key is created again, ${lease ? `with its lease ${lease}. That fails if the lease has ended` : 'without a lease'}.`
        : `The value is saved only if the key is still at revision ${count(revision)}. The key keeps its lease, if it has one.`}</p>
      ${lease ? html`<label class="check"><input type="checkbox" name="forever"> Restore it without a lease. It never expires, so a lock would stay held.</label>` : nothing}
      ${kubernetes(shown)}${field.view()}
      ${error?.status === 409 ? html`<p class="former">Copy your value, cancel, and look at the key’s history before you edit it again.</p>` : nothing}`,
    send: (given) => app.api.post(`${path}/put`, { key, value: base64url(field.bytes), revision, ...(lease && !given.has('forever') ? { lease } : {}) }),
    done,
  });
}

export function remove(app, path, key, shown, done) {
  Dialog.change(app, {
    title: 'Delete key',
    button: 'Delete',
    danger: true,
    body: () => html`<p class="key">${foreign(line(content(key)))}</p>
      <p class="muted">The key is deleted only if it is still at revision ${count(shown.modRevision)}. You can restore it from its history until the next compaction.</p>
      ${kubernetes(shown)}`,
    send: () => app.api.post(`${path}/delete`, { key, revision: shown.modRevision }),
    done,
  });
}

/** Previews and makes the return of a Kubernetes object that was deleted at `revision`. */
export function bringBack(app, path, key, revision, done) {
  const plan = new Query(app, `${path}/undo`, { key, revision });
  const columns = [
    { title: 'Key', cell: (item) => foreign(line(item.key)) },
    { title: 'Action', cell: ({ action }) => (action === 'unsafe' ? html`<span class="warn">${sign('warn')}unsafe</span>` : action) },
    { title: 'Note', cell: ({ note }) => foreign(note) },
  ];
  const preview = (found) => html`<p class="muted">This is the state at revision ${count(found.revision)}, before the deletion began. Only objects marked <em>create</em> are written,
    without admission checks.</p>
    <p>Objects to create: ${found.items.filter(({ action }) => action === 'create').length}. Those that were deleted earlier are left out, so after several deletions, choose the first.</p>${table('Objects', columns, found.items)}`;
  Dialog.change(app, {
    title: `Bring back ${line(content(key))}`,
    button: 'Bring back',
    wide: true,
    body: () => html`${plan.view(preview)}${plan.error?.status === 410 ? html`<p>Run <code>kvorum undo --kubernetes</code>, which can also read backups.</p>` : nothing}`,
    send: async () => {
      try {
        const conflicts = await app.api.post(`${path}/undo`, { key, revision, hash: plan.data?.hash });
        if (conflicts.length) {
          throw new Error(`These objects are not back, because another client created or deleted them, their namespace or CRD is gone, or their webhook is not ready: ${conflicts.map((one) => line(one)).join(', ')}`);
        }
      } catch (error) {
        await plan.refresh();
        throw error;
      }
    },
    done,
  });
}

function kubernetes({ object, secret }) {
  return object || secret
    ? html`<p class="former">kube-apiserver owns this key. A change here bypasses its validation and finalizers, so use kubectl if you can.</p>`
    : nothing;
}
