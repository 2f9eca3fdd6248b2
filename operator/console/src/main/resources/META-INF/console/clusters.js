import { html, nothing } from './lit-html/lit-html.js';
import { repeat } from './lit-html/directives/repeat.js';
import { connection, notice, ring, trouble, waiting } from './parts.js';
import { full, grouped, ringOf, summary } from './health.js';
import { address } from './route.js';
import { plural } from './words.js';

/** The list of all clusters. Those that need attention come first. */
export class ClustersPage {
  title = 'Clusters';
  #app;
  #feed;
  #clusters = null;
  #filter = '';

  constructor(app) {
    this.#app = app;
    this.#begin();
  }

  #begin() {
    this.#feed = this.#app.feed('clusters/stream', () => ({}), {
      event: (_, { items }) => {
        this.#clusters = items;
        this.#app.changed();
      },
    });
  }

  close() {
    this.#feed.close();
  }

  get live() {
    return this.#feed.live;
  }

  view() {
    return html`${connection(this.#feed)}<div class="front"><h1 tabindex="-1">Clusters</h1>${this.#content()}</div>`;
  }

  #content() {
    if (this.#feed.state === 'refused') {
      return trouble(this.#feed.error, () => this.#begin());
    }
    if (!this.#clusters) {
      return this.#feed.state === 'lost' ? nothing : waiting;
    }
    if (!this.#clusters.length) {
      return notice(
        'rest',
        'No clusters',
        'No cluster exists yet, or you do not have permission to get any KvorumCluster.',
        html`<p>Create one with <code>kubectl apply -f demo.yaml</code>.</p>`,
      );
    }
    const wanted = this.#filter.trim().toLowerCase();
    const groups = grouped(this.#clusters.filter((cluster) => full(cluster).toLowerCase().includes(wanted)));
    const look = grouped(this.#clusters).find((group) => group.id === 'look')?.items.length ?? 0;
    return html`
      <p class="sum">${look ? html`<strong>${look} of ${plural(this.#clusters.length, 'cluster')}</strong> ${look === 1 ? 'needs' : 'need'} attention.` : this.#well()}</p>
      ${this.#clusters.length > 5 ? this.#search() : nothing}
      ${groups.length ? nothing : notice('rest', 'No cluster has this name', `Nothing matches “${this.#filter}”.`)}
      ${groups.map((group) => html`<section aria-labelledby=${group.id}>
        <h2 id=${group.id}>${group.title} <span class="many">${group.items.length}</span></h2>
        <ul class="clusters">${repeat(group.items, (item) => full(item.cluster), row)}</ul>
      </section>`)}`;
  }

  #well() {
    return this.#clusters.length === 1 ? 'The cluster needs no attention.' : 'No cluster needs attention.';
  }

  #search() {
    const change = (event) => {
      this.#filter = event.target.value;
      this.#app.changed();
    };
    return html`<label class="filter">Find by name <input type="search" autocomplete="off" spellcheck="false" @input=${change}></label>`;
  }
}

function row({ cluster, verdict }) {
  const { namespace, name, members, ready, leader, version } = cluster;
  return html`<li class=${verdict.tone}>
    ${ring(verdict.tone, ringOf(cluster))}
    <div class="name"><a href=${address({ page: 'cluster', namespace, name })}>${name}</a><span class="muted">${namespace}</span></div>
    <div class="state"><strong>${verdict.word}</strong><span>${summary(cluster)}</span></div>
    <div class="facts">
      <span>${ready} of ${plural(members, 'member')}</span>
      <span>${leader ? `leader: ${leader}` : 'no leader'}</span>
      <span>${version ?? ''}</span>
    </div>
  </li>`;
}
