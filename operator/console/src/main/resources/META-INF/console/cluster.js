import { html, nothing } from './lit-html/lit-html.js';
import { bar, connection, foreign, head, notice, ring, sign, table, trouble, waiting, when } from './parts.js';
import { alarms } from './alarms.js';
import { backups, certificates, conditions, events } from './records.js';
import { differences, ringOf, summary, verdict } from './health.js';
import { bytes, count, plural, sentence, spaced, span } from './words.js';
import { bothUnits } from './units.js';
import { Query } from './query.js';
import { resource } from './route.js';
import { Tasks } from './tasks.js';

const REMEMBERED = 30;
const ROLES = { leader: 'Leader', follower: 'Follower', learner: 'Learner', down: 'Down' };
// A cluster of kvorum up always runs on one machine and has no backups.
const NOT_LOCAL = ['BackupHealthy', 'FaultDomainsSpread'];

/** The page of one cluster: its members, the operator's current action, and its backups, certificates and Events. */
export class ClusterPage {
  #app;
  #route;
  #feed;
  #tasks;
  #diagnosis;
  #cluster = null;
  #seen = []; // The changes since the page was opened, newest first.
  #every = false;

  constructor(app, route) {
    this.#app = app;
    this.#route = route;
    this.#tasks = new Tasks(app, resource(route));
    this.#diagnosis = new Query(app, `${resource(route)}/diagnosis`, {}, { every: 5000 });
    this.#begin();
  }

  #begin() {
    this.#feed = this.#app.feed(`${resource(this.#route)}/stream`, () => ({}), { event: (_, cluster) => this.#arrived(cluster) });
  }

  #arrived(cluster) {
    const changes = this.#cluster ? differences(this.#cluster, cluster) : [];
    if (changes.length) {
      const at = new Date();
      this.#seen = [...changes.map((change) => ({ ...change, at })).reverse(), ...this.#seen].slice(0, REMEMBERED);
      this.#app.say(changes.map((change) => change.text).join(' '));
    }
    this.#cluster = cluster;
    this.#app.changed();
  }

  close() {
    this.#feed.close();
    this.#diagnosis.close();
  }

  get live() {
    return this.#feed.live;
  }

  get title() {
    return this.#cluster ? `${this.#route.name}: ${verdict(this.#cluster).word}` : this.#route.name;
  }

  view() {
    if (this.#feed.state === 'refused') {
      return html`${head(this.#route)}${trouble(this.#feed.error, () => this.#begin())}`;
    }
    const cluster = this.#cluster;
    if (!cluster) {
      return html`${connection(this.#feed)}${head(this.#route)}${this.#feed.state === 'lost' ? nothing : waiting}`;
    }
    const { tone, word } = verdict(cluster);
    const state = html`<p class="verdict ${tone}"><strong>${word}</strong> <span>${summary(cluster)}</span></p>`;
    // Without an operator nobody records actions, backups, certificates or Events.
    const managed = this.#app.me.mode !== 'endpoints';
    const facts = cluster.conditions.filter(({ type }) => this.#app.me.mode !== 'local' || !NOT_LOCAL.includes(type));
    return html`${connection(this.#feed)}
      ${head(this.#route, tone, ring(tone, ringOf(cluster)), state)}
      ${alarms(this.#app, this.#route, cluster)}
      ${slow(this.#diagnosis.data ?? [])}
      ${this.#tasks.view(cluster)}
      <div class="columns">
        ${managed ? operator(cluster) : nothing}
        ${this.#seen.length ? this.#changes() : nothing}
      </div>
      ${cluster.standby ? standby(cluster.standby) : nothing}
      ${wrong(cluster, facts)}
      <section aria-labelledby="members" class=${tone}><h2 id="members">Members</h2>${members(cluster)}</section>
      ${managed ? this.#records(cluster) : nothing}
      <section aria-labelledby="conditions"><h2 id="conditions">Conditions</h2>${conditions(facts)}</section>`;
  }

  #records(cluster) {
    return html`<div class="columns">
        <section aria-labelledby="backups"><h2 id="backups">Backups</h2>${backups(cluster, this.#app.me.mode)}</section>
        <section aria-labelledby="certificates"><h2 id="certificates">Certificates</h2>${certificates(cluster)}</section>
      </div>
      <section aria-labelledby="events"><h2 id="events">Events</h2>${events(cluster, this.#app.me.mode, this.#every, () => {
        this.#every = !this.#every;
        this.#app.changed();
      })}</section>`;
  }

  #changes() {
    const line = ({ at, tone, text }) => html`<li>${sign(tone)}<time datetime=${at.toISOString()}>${at.toLocaleTimeString()}</time> ${text}</li>`;
    return html`<section aria-labelledby="seen" class="seen"><h2 id="seen">Live changes</h2>
      <ol class="log" tabindex="0" aria-labelledby="seen">${this.#seen.map(line)}</ol>
    </section>`;
  }
}

function slow(causes) {
  const cause = ({ finding, advice }) => html`<div><dt>${foreign(finding)}</dt><dd>${foreign(advice)}</dd></div>`;
  return causes.length ? html`<section aria-labelledby="slow" class="wrong"><h2 id="slow">Causes of slowness</h2><dl>${causes.map(cause)}</dl></section>` : nothing;
}

/** Shows the operator's current action, or why it is waiting. */
function operator({ action, memberList, healthy }) {
  return html`<section aria-labelledby="operator" class="operator"><h2 id="operator">Operator</h2>
    ${action
      ? html`<p class="doing">${sign('busy')}<strong>${sentence(action.what)}</strong> <span class="muted">${action.since ? html`started ${when(action.since)}` : nothing}</span></p>
          ${action.why ? html`<p>${sentence(action.why)}</p>` : nothing}
          ${versions(memberList)}`
      : html`<p class="muted">${healthy ? 'The operator has nothing to do, because the cluster matches its spec.' : 'The operator has no action in progress.'}</p>`}
  </section>`;
}

/** Shows how far a standby is behind its source. */
function standby({ state, source, lagRevisions, lagSeconds, verifiedRevision, problem }) {
  const tone = state === 'Diverged' ? 'bad' : problem ? 'warn' : state === 'Following' ? 'good' : 'busy';
  return html`<section aria-labelledby="standby"><h2 id="standby">Standby</h2>
    <dl class="about">
      <div><dt>State</dt><dd>${sign(tone)}${state}</dd></div>
      <div><dt>Lag</dt><dd>${plural(Number(lagRevisions), 'revision')}, ${span(lagSeconds * 1000)}</dd></div>
      <div><dt>Data verified</dt><dd>${verifiedRevision === '0' ? 'not yet' : `at revision ${count(verifiedRevision)}`}</dd></div>
      <div><dt>Source</dt><dd>${foreign(source.join(', '))}</dd></div>
    </dl>
    ${problem ? html`<p>${foreign(sentence(problem))}</p>` : nothing}
    <p class="muted">This cluster refuses writes until it is promoted.</p>
  </section>`;
}

/** Shows the progress of a rolling update to a new version. */
function versions(members) {
  const known = Map.groupBy(members.filter(({ version }) => version), ({ version }) => version);
  return known.size > 1
    ? html`<p>${[...known].map(([version, those]) => `${plural(those.length, 'member')} with ${version}`).join(', ')}.</p>`
    : nothing;
}

/** Lists the unhealthy conditions that the page's header and the operator's section do not already show. */
function wrong(cluster, facts) {
  const said = ['Ready', 'Progressing'];
  const found = facts.filter(({ good, type, message }) => !good && message && message !== cluster.message && !said.includes(type));
  return found.length
    ? html`<section aria-labelledby="wrong" class="wrong"><h2 id="wrong">Other problems</h2>
        <dl>${found.map(({ type, reason, message, since }) => html`<div>
          <dt>${spaced(reason)} <span class="muted">(condition ${type})</span></dt>
          <dd>${sentence(message)} <span class="muted">${when(since)}</span></dd>
        </div>`)}</dl>
      </section>`
    : nothing;
}

function members(cluster) {
  if (!cluster.memberList.length) {
    return notice('rest', 'No members', cluster.phase === 'Hibernated' ? 'The members are stopped while the cluster is hibernated.' : 'The first member has not been created yet.');
  }
  const placed = cluster.memberList.some((member) => member.node || member.zone);
  return table(
    'Members',
    [
      { title: 'Member', cell: name },
      { title: 'Role', cell: ({ role }) => html`<span class="role ${role}">${ROLES[role] ?? role}</span>` },
      { title: 'Lag', cell: lag },
      { title: 'Database', cell: database },
      { title: 'Version', cell: ({ version }) => version ?? '–' },
      ...(placed ? [{ title: 'Node', cell: ({ node, zone }) => html`${node ?? '–'}${zone ? html`<span class="muted below">${zone}</span>` : nothing}` }] : []),
    ],
    cluster.memberList,
  );
}

function name(member) {
  return html`${member.name}
    ${member.alarms.map((alarm) => html`<span class="alarm">${sign('bad')}Alarm ${alarm}</span>`)}
    ${member.message ? html`<span class="muted below">${sentence(member.message)}</span>` : nothing}`;
}

function lag({ role, lag: behind, raftIndex }) {
  const index = raftIndex === null ? nothing : html`<span class="muted below">Raft index ${count(raftIndex)}</span>`;
  if (role === 'leader') {
    return html`–${index}`;
  }
  return behind === null ? '–' : html`${plural(Number(behind), 'entry', 'entries')}${index}`;
}

function database({ dbSize, dbSizeInUse, quota }) {
  if (dbSize === null) {
    return '–';
  }
  const used = dbSizeInUse === null ? nothing : html`<span class="muted below">${bytes(dbSizeInUse)} in use</span>`;
  if (!quota) {
    return html`${bytes(dbSize)}${used}`;
  }
  return html`${bytes(dbSize)} of ${bothUnits(quota)}${dbSize >= 0.9 * quota ? html`, <strong>nearly full</strong>` : nothing}
    ${bar(quota, dbSize, dbSizeInUse)}${used}`;
}
