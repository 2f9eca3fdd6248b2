import { html, nothing } from './lit-html/lit-html.js';
import { notice, sign, table, when } from './parts.js';
import { bytes, count, plural, sentence, spaced } from './words.js';

/** The sections of a cluster's page for backups, certificates, Events and conditions. */

const STATES = { Completed: 'good', Verified: 'good', Failed: 'bad' };
const FEW = 8;

export function backups({ backups: taken, schedules, may }, mode) {
  if (mode === 'local') {
    return html`<p class="muted">To back up a local cluster, run <code>kvorum backup</code>.</p>`;
  }
  if (!may.backups) {
    return notice('rest', 'No permission to see backups', 'You need the RBAC permission to list KvorumBackups in this namespace.');
  }
  const proven = taken.find((backup) => backup.verified);
  const shown = taken.slice(0, FEW);
  return html`
    ${taken.length
      ? html`<p>${proven
          ? html`Newest verified backup: <strong>${when(proven.finished)}</strong>`
          : html`<strong>No backup has been verified.</strong> Only a verified backup is known to be restorable.`}</p>
        ${table(
          'Backups',
          [
            { title: 'Backup', cell: ({ name, message }) => html`${name}${message ? html`<span class="muted below">${sentence(message)}</span>` : nothing}` },
            { title: 'State', cell: ({ state, type }) => html`<span class="flag">${sign(STATES[state] ?? 'busy')}${state}</span><span class="muted below">${type.toLowerCase()}</span>` },
            { title: 'Taken', cell: ({ finished }) => when(finished) },
            { title: 'Size', cell: ({ size, revision }) => html`${size === null ? '–' : bytes(size)}${revision ? html`<span class="muted below">to revision ${count(revision)}</span>` : nothing}` },
          ],
          shown,
        )}
        ${taken.length > FEW ? html`<p class="muted">${plural(taken.length - FEW, 'older backup')}: <code>kubectl get kvb</code></p>` : nothing}`
      : notice('warn', 'No backup yet', 'Set spec.backup.destination, and create a KvorumBackupSchedule.')}
    ${schedules.map(
      ({ name, schedule, suspended, next, message }) => html`<p class="schedule">
        ${sign(message ? 'warn' : suspended ? 'rest' : 'good')}
        <span><strong>${name}</strong> <code>${schedule}</code> ${suspended ? 'suspended' : next ? html`next ${when(next)}` : nothing} ${message ? sentence(message) : nothing}</span>
      </p>`,
    )}`;
}

export function certificates({ certificates: known }) {
  if (!known.length) {
    return html`<p class="muted">No certificates are known. Either TLS is disabled, or you provide the certificates yourself.</p>`;
  }
  const tone = (days) => (days < 0 ? 'bad' : days <= 7 ? 'warn' : 'good');
  return table(
    'Certificates',
    [
      { title: 'Certificate', cell: ({ name }) => name },
      {
        title: 'Time left',
        cell: ({ daysLeft }) => html`<span class="flag">${sign(tone(daysLeft))}${daysLeft < 0 ? 'Expired' : plural(daysLeft, 'day')}</span>`,
      },
      { title: 'Expires', cell: ({ expires }) => html`<time datetime=${expires}>${new Date(expires).toLocaleDateString(undefined, { dateStyle: 'medium' })}</time>` },
    ],
    [...known].sort((one, other) => one.daysLeft - other.daysLeft),
  );
}

export function events({ events: told, may }, mode, every, turn) {
  if (!may.events) {
    return notice('rest', 'No permission to see Events', 'You need the RBAC permission to list Events in this namespace.');
  }
  if (!told.length) {
    return html`<p class="muted">${mode === 'local' ? 'There have been no Events since kvorum up started.' : 'There are no Events. Kubernetes deletes Events after an hour.'}</p>`;
  }
  const line = ({ type, reason, message, object, count: times, last }) => html`<li>
    <span class="kind">${type === 'Warning' ? sign('warn') : nothing}</span>
    <span class="at">${when(last)}</span>
    <span><strong>${spaced(reason)}</strong>${type === 'Warning' ? html` <span class="tag">warning</span>` : nothing}
      ${sentence(message)} <span class="muted">${object}${times > 1 ? `, ${times} times` : ''}</span></span>
  </li>`;
  return html`<ol class="log events">${(every ? told : told.slice(0, FEW)).map(line)}</ol>
    ${told.length > FEW ? html`<button type="button" class="plain" @click=${turn}>${every ? 'Show the newest only' : `Show all ${told.length}`}</button>` : nothing}`;
}

export function conditions(facts) {
  const well = facts.filter((fact) => fact.good).length;
  return html`<details><summary>${well} of ${facts.length} are healthy</summary>
    ${table(
      'Conditions',
      [
        { title: 'Condition', cell: ({ type }) => spaced(type) },
        { title: 'Status', cell: ({ status, good }) => html`<span class="flag">${sign(good ? 'good' : 'warn')}${status}</span>` },
        { title: 'Reason', cell: ({ reason, message }) => html`${spaced(reason)}${message ? html`<span class="muted below">${sentence(message)}</span>` : nothing}` },
        { title: 'Since', cell: ({ since }) => when(since) },
      ],
      facts,
    )}</details>`;
}
