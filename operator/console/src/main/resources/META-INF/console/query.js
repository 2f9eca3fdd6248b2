import { html, nothing } from './lit-html/lit-html.js';
import { trouble, waiting } from './parts.js';

/** The response to one GET request, which can be repeated by hand or at an interval. */
export class Query {
  data = null;
  error = null;

  #app;
  #path;
  #parameters;
  #every;
  #then;
  #reading = null;
  #timer;

  /**
   * @param every the pause between requests in milliseconds, or 0 for a single request
   * @param then is called with each successful response
   */
  constructor(app, path, parameters = {}, { every = 0, then = () => {} } = {}) {
    this.#app = app;
    this.#path = path;
    this.#parameters = parameters;
    this.#every = every;
    this.#then = then;
    this.refresh();
  }

  /** Whether the page is up to date, or null if that is not known yet. */
  get live() {
    return this.data ? !this.error : null;
  }

  /** Repeats the request with some parameters changed. The previous response stays until the next one arrives. */
  async refresh(changed = {}) {
    this.close();
    this.#parameters = { ...this.#parameters, ...changed };
    const reading = (this.#reading = new AbortController());
    const { data, error = null } = await this.#app.api.get(this.#path, this.#parameters, reading.signal).then(
      (found) => ({ data: found }),
      (failure) => ({ error: failure }),
    );
    if (reading.signal.aborted) {
      return;
    }
    // After a passing failure the old data stays, but not after a refusal.
    const passing = error && (!error.status || error.status === 503);
    this.data = passing ? this.data : (data ?? null);
    this.error = error;
    if (this.#every && (passing || !error)) {
      this.#wait();
    }
    if (error?.status === 401) {
      this.#app.signIn(error.message);
    } else if (data) {
      this.#then(data);
    }
    this.#app.changed();
  }

  #wait() {
    this.#timer = setTimeout(() => (document.hidden ? this.#wait() : this.refresh()), this.#every);
  }

  close() {
    clearTimeout(this.#timer);
    this.#reading?.abort();
  }

  /** Renders the data with `content`, and any error above it. */
  view(content) {
    if (!this.data && !this.error) {
      return waiting;
    }
    return html`${this.error ? trouble(this.error, () => this.refresh()) : nothing}${this.data ? content(this.data) : nothing}`;
  }
}
