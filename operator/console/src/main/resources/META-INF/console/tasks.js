import { html, nothing } from './lit-html/lit-html.js';
import { Dialog } from './dialog.js';
import { sign } from './parts.js';

/** The actions that a user can request. An action with `member` lets the user choose a member. */
const TASKS = {
  moveLeader: {
    button: 'Transfer leadership',
    text: 'Another member becomes the leader. Writes pause for a moment.',
    member: 'New leader',
    any: 'The operator chooses',
    able: ({ role }) => role === 'follower',
  },
  restart: { button: 'Restart', text: 'Members restart one at a time, with the leader last.', member: 'Member', any: 'All' },
  defragment: { button: 'Defragment', text: 'Members release unused disk space, one at a time.', member: 'Member', any: 'All' },
  compact: { button: 'Compact', text: 'All old revisions are removed. The history of keys cannot be read afterwards.' },
  backUp: { button: 'Back up', text: 'A backup is taken from a follower to the cluster’s destination.' },
};

/** The action buttons of a cluster. */
export class Tasks {
  #app;
  #path;
  #made = '';

  constructor(app, path) {
    this.#app = app;
    this.#path = path;
  }

  view(cluster) {
    const allowed = Object.keys(TASKS).filter((task) => (task === 'backUp' ? cluster.may.backUp : cluster.may.operate));
    if (!this.#app.me.actions || !allowed.length) {
      return nothing;
    }
    return html`<div class="tasks" role="group" aria-label="Actions">
        ${allowed.map((task) => html`<button type="button" @click=${() => this.#ask(task, cluster)}>${TASKS[task].button}…</button>`)}
      </div>
      ${this.#made ? html`<p class="made">${sign('good')}${this.#made}</p>` : nothing}`;
  }

  #ask(task, cluster) {
    const { button } = TASKS[task];
    const done = ({ name }) => {
      this.#made = `${name} was created. The operator starts it when no other change is in progress.`;
      this.#app.say(this.#made);
    };
    this.#made = '';
    this.#app.ask(new Dialog(this.#app, { title: `${button}: ${cluster.name}`, button, body: () => question(task, cluster), send: (given) => this.#send(task, given), done }));
  }

  #send(task, given) {
    return task === 'backUp'
      ? this.#app.api.post(`${this.#path}/backups`, { type: given.get('type'), verify: given.has('verify') })
      : this.#app.api.post(`${this.#path}/operations`, { type: task, ...(given.get('member') ? { member: given.get('member') } : {}) });
  }
}

function question(task, cluster) {
  const { text, member, any, able = () => true } = TASKS[task];
  return html`<p>${text}</p>
    ${member
      ? html`<label>${member}
          <select name="member"><option value="">${any}</option>${cluster.memberList.filter(able).map(({ name }) => html`<option value=${name}>${name}</option>`)}</select>
        </label>`
      : nothing}
    ${task === 'backUp'
      ? html`<label>Type <select name="type"><option value="Full">Full</option><option value="Delta">Incremental (delta)</option></select></label>
          <label class="check"><input type="checkbox" name="verify" checked> Verify the backup by restoring it</label>`
      : nothing}`;
}
