import { html, nothing } from './lit-html/lit-html.js';
import { foreign, glance, trouble } from './parts.js';
import { base64url, line, typed } from './bytes.js';
import { count, plural } from './words.js';

const KEPT = 200;

/** Watches the keys with a prefix, and lists their changes. */
export class Changes {
  feed;
  #app;
  #prefix;
  #leave;
  #revision;
  #changes = [];
  #number = 0;

  /**
   * @param revision the watch shows the changes after this revision
   * @param leave is called to close the panel
   */
  constructor(app, path, prefix, revision, leave) {
    this.#app = app;
    this.#prefix = prefix;
    this.#revision = revision;
    this.#leave = leave;
    const query = () => ({ prefix: base64url(typed(prefix)), after: this.#revision });
    this.feed = app.feed(`${path}/watch`, query, { event: (_, change) => this.#add(change) });
  }

  close() {
    this.feed.close();
  }

  #add(change) {
    this.#number++;
    this.#revision = change.revision;
    this.#changes = [{ ...change, at: new Date() }, ...this.#changes].slice(0, KEPT);
    this.#app.changed();
  }

  view() {
    if (this.feed.state === 'refused') {
      return trouble(this.feed.error, this.#leave);
    }
    const change = (one) => html`<li>
      <span class="muted"><time datetime=${one.at.toISOString()}>${one.at.toLocaleTimeString()}</time> ${count(one.revision)}</span>
      <span class="key">${foreign(line(one.key))}</span>
      ${glance(one)}
    </li>`;
    return html`<p class="back"><button type="button" class="plain" @click=${this.#leave}>Stop</button></p>
      <h2 tabindex="-1">Changes ${this.#prefix ? html`under ${foreign(this.#prefix)}` : nothing}</h2>
      <p class="muted">${this.#number ? plural(this.#number, 'change') : 'Waiting for the first change.'}${this.#number > KEPT ? `, the newest ${KEPT} are shown` : ''}</p>
      <ol class="history">${this.#changes.map(change)}</ol>`;
  }
}
