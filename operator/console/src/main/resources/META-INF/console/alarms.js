import { html } from './lit-html/lit-html.js';
import { Dialog } from './dialog.js';
import { notice } from './parts.js';
import { address, resource } from './route.js';

/** Explains each raised alarm and the way out, and offers to disarm it. */
export function alarms(app, route, { alarms: raised, memberList }) {
  const nameOf = (id) => memberList.find((member) => member.id === id)?.name ?? id;
  return [...Map.groupBy(raised, ({ alarm }) => alarm)].map(([alarm, those]) => {
    const members = those.map(({ memberId }) => nameOf(memberId)).join(', ');
    const disarm = () =>
      Dialog.change(app, {
        title: `Disarm ${alarm}: ${route.name}`,
        button: 'Disarm',
        danger: alarm === 'CORRUPT',
        body: () => html`<p>${WARNINGS[alarm]}</p>`,
        send: async () => {
          for (const { memberId } of those) {
            await app.api.post(`${resource(route)}/disarm`, { alarm, member: memberId });
          }
        },
        done: () => app.say(`The ${alarm} alarm was disarmed.`),
      });
    const button = app.account.may.disarm
      ? html`<p><button type="button" @click=${disarm}>Disarm ${alarm}…</button></p>`
      : html`<p class="muted"><code>kvorum status</code> prints the command that disarms it in this cluster only.</p>`;
    return html`<div class="bad">${notice('bad', `The ${alarm} alarm is raised for ${members}`, advice(alarm, route), button)}</div>`;
  });
}

const WARNINGS = {
  NOSPACE: 'The cluster accepts writes again. If it is still full, the next write raises the alarm again.',
  CORRUPT: 'The cluster serves requests again. If the member with different data still runs, it can give clients wrong results. Replace it first.',
};

function advice(alarm, route) {
  return alarm === 'NOSPACE'
    ? html`<a href=${address({ ...route, page: 'usage' })}>See what fills the store.</a> Delete keys, compact and defragment, or give the cluster more space. Then disarm the alarm.`
    : 'A member has different data than the others. Replace that member, and then disarm the alarm.';
}
