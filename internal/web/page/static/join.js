// Proof of work before joining a queue: finds a number for which SHA-256(challenge:number) starts with enough zero bits.
import { $, announce, api, jitter, pause, retryAfter, t } from './live.js';

async function solve(challenge, bits) {
  const text = new TextEncoder(), zeros = async n => {
    const hash = await crypto.subtle.digest('SHA-256', text.encode(`${challenge}:${n}`));
    return Math.clz32(new DataView(hash).getUint32(0));
  };
  for (let n = 0; ; n += 512) {
    const found = (await Promise.all(Array.from({ length: 512 }, (_, i) => zeros(n + i)))).findIndex(z => z >= bits);
    if (found >= 0) return n + found;
  }
}

// insist retries a request while the shop is busy or cannot be reached.
async function insist(...request) {
  for (;;) {
    const r = await api(...request);
    if (![0, 429, 503].includes(r.status)) return r;
    await pause(jitter(retryAfter(r, 4000)));
  }
}

// joinShared joins from a page that a CDN may have served, with one request to a frontend. queue.js then takes over.
async function joinShared(form) {
  const event = form.getAttribute('action').split('/')[2], path = `/api/v1/events/${event}/queue`;
  const body = { captcha: $('[name$=-response]', form)?.value };
  if (form.elements.work) {
    const { value, bits } = (await insist('GET', `${path}/challenge`)).body;
    if (value) Object.assign(body, { challenge: value, work: String(await solve(value, bits)) });
  }
  const r = await insist('POST', path, body);
  if (!r.ok) return form.submit(); // fall back to the personal page
  history.pushState(null, '', form.action);
  addEventListener('popstate', () => location.href.startsWith(form.action) || location.reload());
  document.dispatchEvent(new CustomEvent('joined', { detail: { ...r.body, event } }));
}

document.addEventListener('submit', async e => {
  const form = e.target, { work: answer, csrf } = form.elements, shared = csrf?.value === 'shared';
  if (form.id !== 'join' || (answer ? answer.value || !crypto.subtle : !shared)) return;
  e.preventDefault();
  const button = $('button', form);
  button.disabled = true;
  button.textContent = t('One moment …');
  announce(button.textContent);
  if (shared) return joinShared(form);
  answer.value = await solve(form.dataset.challenge, Math.min(32, form.dataset.bits));
  form.submit();
});
