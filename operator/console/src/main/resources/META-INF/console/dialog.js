import { html, nothing } from './lit-html/lit-html.js';
import { LOGIN_REQUIRED } from './api.js';
import { sign } from './parts.js';
import { sentence } from './words.js';

/** Asks before a change. It stays open if the change fails, so that no input is lost. */
export class Dialog {
  #app;
  #options;
  #sending = false;
  #error = null;

  /**
   * @param options `title` and `button` are texts, `body(error)` renders the content, `send(formData)` makes the change, and `done(result)` follows it.
   *     With `login`, the dialog also asks for a store user. `danger` and `wide` change its look.
   */
  constructor(app, options) {
    this.#app = app;
    this.#options = { send: () => {}, done: () => {}, ...options };
  }

  /** Opens a dialog for a change in the store, which needs a store user if the cluster has authentication on. */
  static change(app, options) {
    app.ask(new Dialog(app, { ...options, login: app.account.may.login && app.account.user === null }));
  }

  view() {
    const { title, button, body, login, danger, wide } = this.#options;
    return html`<dialog aria-labelledby="question" class=${wide ? 'wide' : ''} @close=${() => this.#app.ask(null)}>
      <form @submit=${(event) => this.#send(event)}>
        <h2 id="question">${title}</h2>
        ${body(this.#error)}
        ${login
          ? html`<div class="login">
              <label>Store user <input name="user" required autocomplete="username" autocapitalize="none" spellcheck="false"></label>
              <label>Password <input name="password" type="password" required autocomplete="current-password"></label>
            </div>`
          : nothing}
        ${this.#error ? html`<p class="error" role="alert">${sign('bad')}${sentence(this.#error.message)}</p>` : nothing}
        <div class="answers">
          <button type="button" @click=${(event) => event.target.closest('dialog').close()}>Cancel</button>
          <button class=${danger ? 'main danger' : 'main'} ?disabled=${this.#sending}>${this.#sending ? 'Sending…' : button}</button>
        </div>
      </form>
    </dialog>`;
  }

  async #send(event) {
    event.preventDefault();
    if (this.#sending) {
      return;
    }
    const form = event.target;
    const given = new FormData(form);
    this.#sending = true;
    this.#error = null;
    this.#app.changed();
    try {
      if (given.has('user')) {
        await this.#app.account.logIn(given.get('user'), given.get('password'));
      }
      const result = await this.#options.send(given);
      form.closest('dialog').close();
      this.#options.done(result);
    } catch (error) {
      this.#error = error;
      this.#options.login ||= error.status === LOGIN_REQUIRED;
    } finally {
      this.#sending = false;
      this.#app.changed();
    }
  }
}
