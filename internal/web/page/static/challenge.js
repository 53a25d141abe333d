// The check against bots: a proof of work, or a captcha.
import { $, announce, api, jitter, pause, retryAfter, t } from './live.js';
import { solve } from './puzzle.js';

// insist retries a request while the shop is busy or cannot be reached.
export async function insist(...request) {
  for (;;) {
    const r = await api(...request);
    if (![0, 429, 503].includes(r.status)) return r;
    await pause(jitter(retryAfter(r, 4000)));
  }
}

// answer returns the API's fields for the challenge of a form. A puzzle expires within minutes, so it is fetched only now.
export async function answer(form) {
  const url = form.elements.challenge?.dataset.url;
  const { value, bits } = url ? (await insist('GET', url)).body : {};
  return value ? { challenge: value, work: await solve(value, bits) } : { captcha: $('[name$=-response]', form)?.value };
}

export function showBusy(button) {
  button.disabled = true;
  button.textContent = t('One moment …');
  announce(button.textContent);
}

// On window, so that a page's own handler goes first.
addEventListener('submit', async e => {
  const form = e.target, fields = form.elements;
  if (e.defaultPrevented || !fields.work || form.id === 'pay') return;
  e.preventDefault();
  showBusy(e.submitter || $('button', form));
  const { challenge = '', work = '' } = await answer(form);
  fields.challenge.value = challenge;
  fields.work.value = work;
  form.submit();
});
