import { html, nothing } from './lit-html/lit-html.js';
import { Dialog } from './dialog.js';
import { foreign } from './parts.js';
import { Query } from './query.js';

/** What the user may do with one cluster's data, and as which store user. */
export class Account {
  path;
  #app;
  #access;

  constructor(app, path) {
    this.#app = app;
    this.path = path;
    this.#access = new Query(app, `${path}/access`, {}, { every: 10_000 });
  }

  close() {
    this.#access.close();
  }

  /** `{login, edit, disarm}` */
  get may() {
    return this.#access.data ?? {};
  }

  get user() {
    return this.#app.api.login(this.path)?.user ?? null;
  }

  async logIn(user, password) {
    this.#app.api.keepLogin(this.path, await this.#app.api.post(`${this.path}/login`, { user, password }));
  }

  ask() {
    const body = () => html`<p>The console then shows and changes only what this user’s roles allow. It does not keep the password.</p>`;
    this.#app.ask(new Dialog(this.#app, { title: 'Log in to the store', button: 'Log in', login: true, body, done: () => this.#app.reopen() }));
  }

  view() {
    const logOut = () => {
      this.#app.api.keepLogin(this.path, null);
      this.#app.reopen();
    };
    if (this.user !== null) {
      return html`<span class="who">Store user ${foreign(this.user)}</span><button type="button" class="plain" @click=${logOut}>Log out of the store</button>`;
    }
    return this.may.login ? html`<button type="button" class="plain" @click=${() => this.ask()}>Log in to the store…</button>` : nothing;
  }
}
