import { html, nothing } from './lit-html/lit-html.js';
import { base64url, bytesOf } from './bytes.js';
import { Dialog } from './dialog.js';
import { foreign, sign } from './parts.js';

const LASTS = 'This also holds if the instance restarts. It is forgotten a day after the instance has gone.';
const FOREIGN = 'Its registrant does not know of drains and weights, and undoes the change when it writes the entry again.';

/** Shows whether consumers find an instance. */
export function status({ status: state, drainReason, address }) {
  if (state === 'drained') {
    return html`<span class="warn">${sign('warn')}Drained</span> ${foreign(drainReason ?? '')}${address === null ? html` <span class="muted">(not running or not ready)</span>` : nothing}`;
  }
  if (state === 'serving') {
    return drainReason === null ? 'Serving' : html`<span class="warn">${sign('warn')}Serving, because its registrant ignores the drain</span>`;
  }
  return html`<span class="muted">${state === 'absent' ? 'Not registered' : 'Ignored'}</span>`;
}

/** Shows the buttons that drain, restore and reweight an instance. `done` is called after a change. */
export function actions(app, path, instance, done) {
  const { name, status: state, drainReason, weightOverride, obeysOverrides, address, metadata } = instance;
  if (state === 'invalid') {
    return nothing;
  }
  const undone = address !== null && !obeysOverrides;
  const post = (action, more) => app.api.post(`${path}/instance`, { key: base64url(bytesOf(instance.key)), action, ...more });
  const ask = (options, content) =>
    Dialog.change(app, { ...options, done, body: () => html`<p class="key">${foreign(instance.service)}/${foreign(name)}</p>${content}` });
  const note = undone ? html`<p class="warn">${sign('warn')}${FOREIGN}</p>` : html`<p class="muted">${LASTS}</p>`;
  const drain = () =>
    ask(
      { title: 'Drain instance', button: undone ? 'Drain anyway' : 'Drain', danger: true, send: (given) => post('drain', { reason: given.get('reason'), force: undone }) },
      html`<p>Consumers stop finding the instance until you restore it. It keeps running.</p>${note}
        <label>Reason <input name="reason" maxlength="256" autocomplete="off"></label>`,
    );
  const restore = () =>
    ask({ title: 'Restore instance', button: 'Restore', send: () => post('restore') }, html`<p>Consumers find the instance again while it is ready.</p>`);
  const weigh = () =>
    ask(
      { title: 'Change weight', button: 'Save', send: (given) => (given.get('weight') === '' ? post('reset-weight') : post('weight', { weight: Number(given.get('weight')) })) },
      html`${note}<label>Weight <input name="weight" type="number" min="1" max="65535" value=${weightOverride ?? ''} placeholder=${weightOverride === null ? (metadata.weight ?? '1') : ''}></label>
        <p class="muted">Leave it empty for the weight that the instance registers.</p>`,
    );
  const button = (label, act) => html`<button type="button" aria-label=${`${label} ${name}`} @click=${act}>${label}…</button> `;
  return html`${state === 'drained' ? nothing : button('Drain', drain)}${state === 'drained' || drainReason !== null ? button('Restore', restore) : nothing}${button('Weight', weigh)}`;
}
