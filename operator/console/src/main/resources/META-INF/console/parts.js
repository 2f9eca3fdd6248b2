import { html, nothing, svg } from './lit-html/lit-html.js';
import { LOGIN_REQUIRED } from './api.js';
import { line, parts } from './bytes.js';
import { ago, bytes, sentence, span } from './words.js';
import { TABS, address } from './route.js';

/** Components that several pages use. */

const SHAPES = {
  good: svg`<path d="M7 12.5l3.5 3.5L17 8.5"/>`,
  busy: svg`<path d="M6 11a6.2 6.2 0 0 1 11-3l1 1.4M18 5.6v3.8h-3.8M18 13a6.2 6.2 0 0 1-11 3l-1-1.4M6 18.4v-3.8h3.8"/>`,
  warn: svg`<path d="M12 6.5v7M12 17v.4"/>`,
  bad: svg`<path d="M7.5 7.5l9 9M16.5 7.5l-9 9"/>`,
  rest: svg`<path d="M9.5 7.5v9M14.5 7.5v9"/>`,
};

/** Shows the icon of a severity, so that colour is not the only signal. */
export function sign(tone) {
  return html`<svg class="sign ${tone}" viewBox="4 4 16 16" aria-hidden="true">${SHAPES[tone]}</svg>`;
}

/** Shows the members as segments of a ring around the cluster's icon. The leader's segment is thick, and that of a missing member is thin. */
export function ring(tone, roles) {
  const number = Math.max(roles.length, 1);
  const gap = number > 1 ? (number * 100) / 22 : 0;
  const arc = (role, index) => svg`<circle class="arc ${role}" cx="24" cy="24" r="20" pathLength=${number * 100}
      stroke-dasharray="${100 - gap} ${number * 100 - 100 + gap}" stroke-dashoffset=${-index * 100 - gap / 2} transform="rotate(-90 24 24)"/>`;
  return html`<svg class="ring ${tone}" viewBox="0 0 48 48" aria-hidden="true">
    ${(roles.length ? roles : ['down']).map(arc)}
    <g transform="translate(12 12)">${SHAPES[tone]}</g>
  </svg>`;
}

/** Shows a gauge of `used` out of `whole`, and highlights the part `within`. If `whole` is a limit, the gauge turns red near it. */
export function bar(whole, used, within, limit = true) {
  const share = (part) => `${Math.min(100, (100 * part) / whole || 0)}%`;
  return html`<svg class="gauge ${limit && used >= 0.9 * whole ? 'full' : ''}" aria-hidden="true">
    <rect class="whole" width="100%" height="100%" rx="3"/>
    <rect class="used" width=${share(used)} height="100%" rx="3"/>
    <rect class="within" width=${share(within ?? used)} height="100%" rx="3"/>
  </svg>`;
}

/** Shows a relative time, with the exact time as a tooltip. */
export function when(time, now = Date.now()) {
  return time ? html`<time datetime=${time} title=${new Date(time).toLocaleString()}>${ago(time, now)}</time>` : nothing;
}

/**
 * Shows the date and the time of a change.
 *
 * @param {string | undefined} time in ISO 8601, or undefined if no member knows it
 */
export function moment(time) {
  return time ? html`<time class="muted" datetime=${time}>${new Date(time).toLocaleString()}</time>` : nothing;
}

/** Shows untrusted text. Control characters are made visible, and cannot reorder the text around it. */
export function foreign(text, broken = false) {
  return html`<bdi>${parts(text, broken).map((part, index) => (index % 2 ? html`<span class="mark">${part}</span>` : part))}</bdi>`;
}

/**
 * Shows a table that becomes a list of cards on narrow screens. The first column is the row's header.
 *
 * @param columns `{title, cell, number}`; `cell` renders the column for one row
 */
export function table(label, columns, rows) {
  const cell = (row, { title, cell: content, number }, index) =>
    index === 0
      ? html`<th role="rowheader" scope="row">${content(row)}</th>`
      : html`<td role="cell" class=${number ? 'number' : ''} data-title=${title}><div>${content(row)}</div></td>`;
  return html`<table role="table" aria-label=${label}>
    <thead role="rowgroup"><tr role="row">
      ${columns.map(({ title, number }) => html`<th role="columnheader" scope="col" class=${number ? 'number' : ''}>${title}</th>`)}
    </tr></thead>
    <tbody role="rowgroup">${rows.map((row) => html`<tr role="row">${columns.map((column, index) => cell(row, column, index))}</tr>`)}</tbody>
  </table>`;
}

/** Shows a change in one line: the beginning of its value, or what kind of value it is. */
export function glance({ type, value, size, secret, kind }) {
  if (type === 'delete') {
    return html`<strong>deleted</strong>`;
  }
  const text = secret ? html`<span class="muted">Secret (hidden)</span>` : kind ? html`<span class="muted">${foreign(kind)}</span>` : foreign(line(value).slice(0, 200));
  return html`<span class="glance">${text}</span><span class="muted">${bytes(size)}</span>`;
}

/** Shows a drop-down list. `options` maps values to their labels. */
export function choice(label, options, value, choose) {
  return html`<label class="choice">${label}
    <select @change=${({ target }) => choose(target.value)}>${Object.entries(options).map(([one, text]) => html`<option value=${one} .selected=${one === value}>${text}</option>`)}</select>
  </label>`;
}

/** Shows a search field. `find` is called with its text. */
export function search(label, value, placeholder, find) {
  const submit = (event) => {
    event.preventDefault();
    find(new FormData(event.target).get('text'));
  };
  return html`<form role="search" class="choice" @submit=${submit}>
    <label class="choice">${label} <input name="text" class="key" autocomplete="off" autocapitalize="none" spellcheck="false" placeholder=${placeholder} .value=${value}></label>
    <button>Show</button>
  </form>`;
}

/** Explains why a page or section is empty, and what to do. */
export function notice(tone, title, text, more = nothing) {
  return html`<div class="notice">${sign(tone)}<div><p class="title">${title}</p><p>${text}</p>${more}</div></div>`;
}

export const waiting = html`<p class="waiting">Loading…</p>`;

/** Shows the error of a failed request. */
export function trouble(error, retry) {
  const again = html`<p><button type="button" @click=${retry}>Try again</button></p>`;
  switch (error.status) {
    case 403:
      return notice('rest', 'Permission denied', error.message, again);
    case LOGIN_REQUIRED: {
      const ask = ({ target }) => target.dispatchEvent(new Event('login', { bubbles: true }));
      return notice('rest', 'Log in to the store', error.message, html`<p><button type="button" @click=${ask}>Log in…</button></p>`);
    }
    case 501:
      return notice('rest', 'This needs a later version of Kvorum', html`${sentence(error.message)}. Upgrade the cluster to see it.`, again);
    case 404:
    case 410:
      return notice('rest', 'Not found', error.message, again);
    default:
      return notice('bad', 'The request failed', error.message, again);
  }
}

/** Warns that the page is stale while the connection is lost. */
export function connection(feed) {
  if (feed?.state !== 'lost') {
    return nothing;
  }
  const left = Math.max(feed.retryAt - Date.now(), 0);
  return html`<div class="lost">
    ${sign('warn')}
    <p><strong>Connection lost, trying again.</strong> ${feed.error.message} The data on this page may be stale.</p>
    <span class="left" aria-hidden="true">${left ? `in ${span(Math.max(left, 1000))}` : 'now'}</span>
    <button type="button" @click=${() => feed.retry()}>Try now</button>
  </div>`;
}

/** Shows the header of a cluster's pages, with the breadcrumb and the tabs. */
export function head(route, tone = '', beside = nothing, below = nothing) {
  const { namespace, name, page } = route;
  const tab = (target, text) =>
    html`<a href=${address({ page: target, namespace, name })} aria-current=${page === target ? 'page' : nothing}>${text}</a>`;
  return html`<nav class="trail" aria-label="Breadcrumb"><a href="#/">Clusters</a> <span aria-hidden="true">/</span> ${namespace}</nav>
    <div class="head ${tone}">${beside}<div><h1 tabindex="-1">${name}</h1>${below}</div></div>
    <nav class="tabs" aria-label="Pages of ${name}">${Object.entries(TABS).map(([target, text]) => tab(target, text))}</nav>`;
}
