import { html, nothing } from './lit-html/lit-html.js';
import { sign } from './parts.js';

/** The sign-in page, which asks for a token. */
export class SignInPage {
  title = 'Sign in';
  live = null;
  #message;
  #enter;

  /**
   * @param message why the last token was rejected, or empty on the first attempt
   * @param enter is called with the token
   */
  constructor(message, enter) {
    this.#message = message;
    this.#enter = enter;
  }

  close() {}

  view() {
    const submit = (event) => {
      event.preventDefault();
      this.#enter(new FormData(event.target).get('token').trim());
    };
    return html`<form class="signin" @submit=${submit}>
      <h1 tabindex="-1">Sign in</h1>
      ${this.#message ? html`<p class="error" role="alert">${sign('bad')}${this.#message}</p>` : nothing}
      <label>Token <input name="token" type="password" required autocomplete="off" spellcheck="false"></label>
      <button class="main">Sign in</button>
      <h2>How to get a token</h2>
      <dl>
        <dt>On Kubernetes</dt>
        <dd><code>kubectl create token SERVICEACCOUNT</code><br>The console shows what this ServiceAccount may read.</dd>
        <dt>With <code>kvorum up</code></dt>
        <dd>Open the URL that it prints.</dd>
      </dl>
      <p class="muted">The browser keeps the token until you close this tab.</p>
    </form>`;
  }
}
