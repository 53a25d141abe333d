// The checkout: starts the payment, confirms it with the provider, and polls the server, which asks the provider itself.
import { $, $$, announce, api, errorMessage, newKey, pause, retryAfter, t, undecided } from './live.js';
import { answer } from './challenge.js';
import { mountStripe } from './stripeform.js';

const root = $('#checkout'), data = root?.dataset, hold = data && `/api/v1/holds/${data.hold}`;
const form = $('#pay'), direct = $('#pay-again'), secret = direct?.elements.client_secret.value;
const returnURL = () => new URL(data.return || location.href, location.href).href;
const newTab = $('#new-tab'), amounts = [...$$('[data-reprices]')];
let stripe, started, idempotencyKey, polls = 0;

const cannotLoad = () => showError(t('The payment form could not be loaded. Your seats stay reserved: please reload this page.'));
if (data?.provider === 'stripe' && (form || direct)) {
  try {
    stripe = mountStripe(data, secret, cannotLoad);
  } catch {
    cannotLoad();
  }
}

// In a frame, a payment that leaves the page continues in a new tab. The form shows, in case the browser blocks the tab.
function openTab(bank = '') {
  newTab.elements.bank.value = bank;
  newTab.hidden = false;
  $('button', newTab).focus();
  newTab.submit();
}

function showError(text) {
  const box = $('#payment-error');
  setBusy(false);
  box.textContent = text;
  box.hidden = false;
  // The button lost the focus while it was disabled.
  if (document.activeElement === document.body) $('#checkout button.main')?.focus({ preventScroll: true });
  box.scrollIntoView({ block: 'nearest' });
}

function setBusy(is) {
  const button = $('#checkout button.main');
  if (button) button.disabled = is;
  if (is) $('#payment-error').hidden = true;
}

// start begins a payment attempt, which locks in the amount. After a declined card, Pay continues with the same payment
// attempt.
async function start() {
  if (started) return started;
  const f = form.elements;
  // The API knows a renamed question by its new name, and the form by its id.
  const keyOf = name => f[name].closest?.('.field')?.dataset.key ?? name;
  const typed = [...new FormData(form)].map(([name, value]) => [keyOf(name), value]);
  const group = prefix => Object.fromEntries(typed.filter(([name]) => name.startsWith(prefix)).map(([name, value]) => [name.slice(prefix.length), value]));
  const details = { email: f.email?.value, name: f.name?.value, promo: f.promo?.value, answers: group('answers.'), billing: group('billing.') };
  Object.assign(details, { seats: f.seats.value.match(/\d+/g)?.map(Number), total_minor: Number(f.total.value) }, await answer(form));
  const r = await api('POST', `${hold}/checkout${data.link ?? ''}`, details, idempotencyKey ||= newKey());
  if (/^(hold_changed|challenge_)/.test(r.body.error?.code)) return void form.submit(); // its answer is the new order, with what was typed
  if (!r.ok) {
    if (!undecided(r)) idempotencyKey = null; // the server has decided: the next press of Pay is a new request
    const field = [...f].find(({ name }) => name && keyOf(name) === r.body.error?.field);
    field?.closest?.('details')?.setAttribute('open', '');
    field?.setAttribute?.('aria-invalid', 'true');
    field?.focus?.();
    showError(errorMessage(r));
    return null;
  }
  for (const name of ['email', 'name', 'promo']) if (f[name]) f[name].readOnly = true;
  for (const field of $$('[name^="answers."], [name^="billing."]')) field.inert = true;
  $('#edit-details')?.removeAttribute('hidden');
  // A payment has its own time limit.
  if (!r.body.order) document.dispatchEvent(new CustomEvent('holdfast:hold', { detail: { id: data.hold, remaining_ms: r.body.remaining_ms } }));
  return started = r.body;
}

async function confirmSandbox(secret, method) {
  const form = new URLSearchParams({ key: data.key, client_secret: secret, payment_method: method, return_url: returnURL() });
  try {
    const r = await fetch(`${data.sandbox}/v1/payment_intents/${secret.split('_secret_')[0]}/confirm`, { method: 'POST', body: form });
    const result = await r.json(), next = result.next_action?.redirect_to_url?.url;
    if (next && newTab) openTab(next);
    else if (next) location.assign(next);
    if (r.ok) return { outcome: 'sent' };
    return r.status === 402 || r.status === 400 ? { outcome: 'refused', message: result.error.message } : { outcome: 'unknown' };
  } catch {
    return { outcome: 'unknown' }; // a missing response is not a decline; the server checks the result
  }
}

// awaitResult asks the server until the payment has a result, or a newer call takes over.
async function awaitResult(everyMs = 1500) {
  const mine = ++polls;
  for (;;) {
    const r = await api('POST', data.confirm, {});
    if (mine !== polls) return;
    if (r.body.order) return location.assign(r.body.url || `/o/${r.body.order}`);
    if (r.body.state === 'failed') started = idempotencyKey = null; // the attempt has ended; after a declined card it continues
    if (/failed|declined/.test(r.body.state)) return showError(r.body.message);
    if ([404, 409, 410].includes(r.status)) return location.reload();
    await pause(Math.max(retryAfter(r, everyMs), everyMs));
    if (mine !== polls) return;
  }
}

// A new price loads the page again. swapRepriced stores the id of the control that caused it, and returns the previous one.
function swapRepriced(id) {
  try {
    const previous = sessionStorage.getItem('repriced');
    if (id) sessionStorage.setItem('repriced', id);
    else sessionStorage.removeItem('repriced');
    return previous;
  } catch {
    return null; // the browser refuses storage
  }
}

const repriced = swapRepriced();
if (repriced && form) {
  document.getElementById(repriced)?.focus({ preventScroll: true });
  const verdict = repriced.endsWith('promo') && $('.error, .tag', $('#promo').closest('.field'));
  if (verdict) announce(verdict.textContent);
  if ($('#voucher-error')) announce($('#voucher-error').textContent);
  announce(t('Total: {total}', { total: $('#pay-total, .vouchers tfoot td')?.textContent ?? t('Free') }));
}

form?.addEventListener('submit', async e => {
  // A code that is typed but not applied counts too, and its answer shows what is left to pay.
  if (e.submitter?.value.startsWith('voucher') || form.elements.voucher?.value.trim()) return void swapRepriced('voucher');
  if (['promo', 'prices'].includes(e.submitter?.value)) swapRepriced(document.activeElement.id || e.submitter.id);
  if (/^(promo|prices|time|edit|seats|transfer|dates|remove)\b/.test(e.submitter?.value ?? '')) return;
  if (amounts.some(input => input.value !== input.defaultValue)) return; // the answer shows the new total first
  e.preventDefault();
  if (data.provider === 'stripe' && !stripe) return cannotLoad();
  for (const field of $$('[aria-invalid]', form)) field.setAttribute('aria-invalid', !field.validity.valid);
  if (!form.reportValidity()) return;
  setBusy(true);
  const checked = await stripe?.submit();
  if (checked && checked.outcome !== 'sent') return showError(checked.message || unfinished());
  const b = await start();
  if (!b) return;
  // Stripe refuses payments whose methods differ from the form's.
  if (stripe && !b.order && b.payment_methods?.join() !== data.methods) return location.reload();
  if (b.order) return location.assign(b.url || `/o/${b.order}`);
  pay(b.client_secret, form.elements.payment_method?.value);
});

/**
 * The server keeps what was submitted. What was typed since stays in this tab, so that it survives the Back button.
 * @param {HTMLFormElement} form
 */
function keepTyped(form) {
  const key = `typed:${data.hold}`, isDetail = field => /^(email|name|answers\..*|billing\..*)$/.test(field.name) && field.type !== 'radio';
  const property = field => field.type === 'checkbox' ? 'checked' : 'value';
  const typed = JSON.parse(sessionStorage.getItem(key)) ?? {};
  for (const field of form.elements) if (isDetail(field) && field.name in typed) field[property(field)] = typed[field.name];
  form.addEventListener('input', ({ target }) => {
    if (!isDetail(target)) return;
    typed[target.name] = target[property(target)];
    sessionStorage.setItem(key, JSON.stringify(typed));
  });
  form.addEventListener('submit', () => sessionStorage.removeItem(key));
}

try {
  if (form) keepTyped(form);
} catch {
  // the browser refuses storage
}

// A changed price type or add-on shows the new total at once.
const update = $('#update-prices');
if (update) {
  for (const select of $$('select[name^=type-], select[name^=add-on-]')) select.addEventListener('change', () => {
    form.elements[`before.${select.name}`]?.remove(); // a quick change back counts too
    update.click();
  });
  for (const input of amounts) {
    input.addEventListener('change', () => update.click());
    input.addEventListener('keydown', e => {
      if (e.key !== 'Enter') return;
      e.preventDefault(); // it would press Pay
      update.click();
    });
  }
}

const unfinished = () => t('The payment is not complete. Your seats stay reserved: press Pay to try again.');

async function pay(secret, method) {
  polls++; // what an earlier press has left no longer counts
  let result = { outcome: 'sent' };
  if (stripe && newTab && stripe.leavesPage()) openTab();
  else if (stripe) result = await stripe.confirm(secret, returnURL());
  else if (data.provider === 'sandbox') result = await confirmSandbox(secret, method);
  if (result.outcome === 'sent') {
    announce(t('We are confirming your payment.'));
    return awaitResult();
  }
  if (result.outcome !== 'refused') {
    // The payment may still arrive, as from a scanned code. Another press continues it, and cannot charge twice.
    showError(result.outcome === 'unfinished' ? unfinished() : t('The connection was lost. Your seats stay reserved: press Pay to try again. You will not be charged twice.'));
    return awaitResult(5000);
  }
  // The shop explains a decline in the buyer's language, and says what to try.
  const { state, message, order, url } = (await api('POST', data.confirm, {})).body;
  if (order) return location.assign(url || `/o/${order}`); // an earlier press has paid after all
  if (state === 'failed') started = idempotencyKey = null;
  showError(message || result.message);
}

for (const id of ['promo', 'voucher']) $(`#${id}`)?.addEventListener('keydown', e => {
  if (e.key !== 'Enter') return;
  e.preventDefault();
  $(`#apply-${id}`).click();
});

// In test mode, the card number and the list of test cases are two ways to choose the same thing.
const number = $('#card-number'), digits = text => text.replace(/\D/g, '');
if (number) {
  const cases = $$('#test-cases input');
  for (const input of $$('.test-card [readonly]')) input.readOnly = false;
  for (const one of cases) one.addEventListener('change', () => {
    number.value = one.dataset.number;
    number.setCustomValidity('');
  });
  number.addEventListener('input', () => {
    const typed = cases.find(one => one.dataset.number && digits(one.dataset.number) === digits(number.value));
    if (typed) typed.checked = true;
    number.setCustomValidity(typed ? '' : t('In test mode, only test card numbers work.'));
  });
}

direct?.addEventListener('submit', e => {
  e.preventDefault();
  if (data.provider === 'stripe' && !stripe) return cannotLoad();
  setBusy(true);
  pay(secret, direct.elements.payment_method?.value);
});

if (root && !form && !direct) {
  announce(t('We are confirming your payment.'));
  awaitResult();
}
