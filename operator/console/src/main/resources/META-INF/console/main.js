import { html, nothing, render } from './lit-html/lit-html.js';
import { repeat } from './lit-html/directives/repeat.js';
import { Account } from './account.js';
import { Api } from './api.js';
import { Feed } from './feed.js';
import { ClusterPage } from './cluster.js';
import { ClustersPage } from './clusters.js';
import { GraphsPage } from './graphs.js';
import { KeysPage } from './keys.js';
import { LeasesPage } from './leases.js';
import { LoadPage } from './load.js';
import { ServicesPage } from './services.js';
import { SignInPage } from './signin.js';
import { UsagePage } from './usage.js';
import { notice, ring, trouble, waiting } from './parts.js';
import { parse, resource } from './route.js';

const PAGES = { clusters: ClustersPage, cluster: ClusterPage, graphs: GraphsPage, load: LoadPage, usage: UsagePage, keys: KeysPage, leases: LeasesPage, services: ServicesPage };
const UNSEEN = 30_000;
const [bar, page, news] = ['bar', 'page', 'news'].map((id) => document.getElementById(id));

/** Returns a page with static content. */
const plain = (title, content) => ({ title, live: null, close() {}, view: () => html`<h1 tabindex="-1">${title}</h1>${content}` });

/** The application. It renders the page that the URL selects, and provides the API client and streams to it. */
class Console {
  api = new Api('api/v1/', sessionStorage);
  me = null;
  account = null; // The Account of the cluster that is shown.
  #dialog = null;
  #screen = plain('Kvorum', waiting);
  #route = {};
  #feeds = [];
  #frame = 0;
  #arrived = false;

  async start() {
    this.#takeToken();
    this.changed();
    try {
      this.me = await this.api.get('me');
      this.reopen();
    } catch (error) {
      if (error.status === 401) {
        this.signIn(this.api.token ? error.message : '');
      } else {
        this.#show(plain('Kvorum', trouble(error, () => this.start())));
      }
    }
  }

  /** Takes the token from the URL that `kvorum up` prints, and removes it from the address bar. */
  #takeToken() {
    const found = /^#token=([^&]*)/.exec(location.hash);
    if (found) {
      this.api.token = decodeURIComponent(found[1]);
      history.replaceState(null, '', `${location.pathname}#/`);
    }
    return Boolean(found);
  }

  signIn(message) {
    this.me = null;
    this.api.token = null;
    this.#enter(null);
    this.#show(
      new SignInPage(message ? `${message[0].toUpperCase()}${message.slice(1)}.`.replace('..', '.') : '', (token) => {
        this.api.token = token;
        this.start();
      }),
    );
  }

  /** Opens the page that the URL selects. */
  arrive() {
    if (this.#takeToken()) {
      this.start();
      return;
    }
    if (!this.me) {
      return;
    }
    const route = parse(location.hash);
    const same = ['page', 'namespace', 'name'].every((field) => route[field] === this.#route[field]);
    this.#route = route;
    this.#enter(route.name ? resource(route) : null);
    if (same && this.#screen.go) {
      this.#screen.go(route);
      return;
    }
    this.#show(this.#open(route));
  }

  /** Opens the current page again, after the user's permissions have changed. */
  reopen() {
    this.#route = {};
    this.arrive();
  }

  #enter(cluster) {
    if (cluster !== (this.account?.path ?? null)) {
      this.account?.close();
      this.account = cluster && new Account(this, cluster);
    }
  }

  /** Shows a dialog, or none. */
  ask(dialog) {
    this.#dialog = dialog;
    this.changed();
  }

  #open(route) {
    return Object.hasOwn(PAGES, route.page)
      ? new PAGES[route.page](this, route)
      : plain('Page not found', notice('rest', 'This page does not exist', html`Go to <a href="#/">all clusters</a>.`));
  }

  #show(screen) {
    this.#screen.close();
    this.#screen = screen;
    this.#dialog = null;
    this.#arrived = true;
    this.changed();
  }

  /**
   * Opens an event stream that reconnects automatically.
   *
   * @param query returns the query parameters for each connection attempt
   */
  feed(path, query, on) {
    let lost = false;
    const feed = new Feed((signal) => this.api.open(path, query(), signal), {
      ...on,
      changed: ({ error, state }) => {
        if (error?.status === 401) {
          this.signIn(error.message);
        }
        if (state === 'lost') {
          this.say('Connection lost, trying again.');
        } else if (state === 'live' && lost) {
          this.say('Connected again.');
        }
        lost = state === 'lost';
        on.changed?.(state);
        this.changed();
      },
    });
    this.#feeds = [...this.#feeds.filter((one) => !one.closed), feed];
    return feed;
  }

  /** Announces a text to screen readers. */
  say(text) {
    if (news.textContent !== text) {
      news.textContent = text;
    }
  }

  /** Schedules one render for all changes that happen together. */
  changed() {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.#draw();
    });
  }

  #draw() {
    const screen = this.#screen;
    const held = page.contains(document.activeElement) && document.activeElement !== page;
    document.title = `${screen.title} – Kvorum`;
    render(this.#head(), bar);
    // A new dialog gets new elements, so that it keeps no input of the previous one.
    render(html`${screen.view()}${repeat(this.#dialog ? [this.#dialog] : [], (dialog) => dialog, (dialog) => dialog.view())}`, page);
    page.querySelector('dialog:not([open])')?.showModal();
    if (this.#arrived) {
      this.#arrived = false;
      scrollTo(0, 0);
      page.querySelector('h1')?.focus({ preventScroll: true });
    } else if (held && !(page.contains(document.activeElement) && document.activeElement.checkVisibility())) {
      (page.querySelector('.open .beside h2') ?? page.querySelector('h1'))?.focus(); // The focused element was removed.
    }
  }

  #head() {
    const { live } = this.#screen;
    return html`<a class="brand" href="#/">${ring('brand', ['leader', 'follower', 'follower'])}Kvorum</a>
      ${live === null ? nothing : html`<span class="live ${live ? 'on' : ''}">${live ? 'Live' : 'Not live'}</span>`}
      ${this.account?.view()}
      ${this.me
        ? html`<span class="who" title=${`Kvorum ${this.me.version}`}>${this.me.name}</span>
            ${this.api.token ? html`<button type="button" class="plain" @click=${() => this.signIn('')}>Sign out</button>` : nothing}`
        : nothing}`;
  }

  /** Disconnects the streams of a tab that has been hidden for a while, because browsers limit the connections to a server. */
  rest(hidden) {
    this.#feeds.forEach((feed) => (hidden ? feed.rest() : feed.wake()));
  }
}

const app = new Console();
let unseen;
document.addEventListener('visibilitychange', () => {
  clearTimeout(unseen);
  if (document.hidden) {
    unseen = setTimeout(() => app.rest(true), UNSEEN);
  } else {
    app.rest(false);
  }
});
addEventListener('login', () => app.account.ask());
addEventListener('hashchange', () => app.arrive());
document.querySelector('.skip').addEventListener('click', (event) => {
  event.preventDefault();
  page.focus();
});
setInterval(() => document.hidden || app.changed(), 1000); // Updates the relative times.
app.start();
