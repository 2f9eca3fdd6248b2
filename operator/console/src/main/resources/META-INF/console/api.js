/** A request that failed, with its HTTP status. The status is 0 if there was no response. */
export class Refused extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** The status with which the server asks for the login of a store user. */
export const LOGIN_REQUIRED = 428;

const TOKEN = 'kvorum.token';
const LOGIN = 'kvorum.login.';

/** An undo reads all objects of an API server. */
const patienceFor = (path) => (path.endsWith('/undo') ? 60_000 : 20_000);

/** The client of the console's HTTP API. It keeps the user's tokens until the tab is closed. */
export class Api {
  #base;
  #storage;

  constructor(base, storage) {
    this.#base = base;
    this.#storage = storage;
  }

  get token() {
    return this.#storage.getItem(TOKEN);
  }

  set token(token) {
    if (token) {
      this.#storage.setItem(TOKEN, token);
    } else {
      this.#storage.clear();
    }
  }

  /** Returns the store user and its token for the cluster with this API path, or null. */
  login(cluster) {
    return JSON.parse(this.#storage.getItem(LOGIN + cluster));
  }

  keepLogin(cluster, login) {
    if (login) {
      this.#storage.setItem(LOGIN + cluster, JSON.stringify(login));
    } else {
      this.#storage.removeItem(LOGIN + cluster);
    }
  }

  async get(path, query = {}, signal = undefined) {
    const patience = AbortSignal.timeout(patienceFor(path));
    const response = await this.open(path, query, signal ? AbortSignal.any([signal, patience]) : patience);
    return response.json();
  }

  async post(path, body) {
    const response = await this.#ask(path, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(patienceFor(path)),
    });
    return response.json();
  }

  /** Opens a stream. The caller reads the body of the response, which can take hours. */
  open(path, query, signal) {
    const known = Object.entries(query).filter(([, value]) => value !== null && value !== undefined && value !== '');
    return this.#ask(known.length ? `${path}?${new URLSearchParams(known)}` : path, { signal });
  }

  async #ask(path, options) {
    const headers = { ...options.headers };
    if (this.token) {
      headers.Authorization = `Bearer ${this.token}`;
    }
    const login = this.login(path.split('/', 3).join('/'));
    if (login) {
      headers['Kvorum-Store-Token'] = login.token;
    }
    let response;
    try {
      response = await fetch(this.#base + path, { ...options, headers, cache: 'no-store' });
    } catch (error) {
      if (error.name === 'AbortError') {
        throw error;
      }
      throw new Refused(0, 'The server does not respond.');
    }
    if (!response.ok) {
      const said = await response.json().catch(() => ({}));
      throw new Refused(response.status, said?.message || `The server responded with status ${response.status}.`);
    }
    return response;
  }
}
