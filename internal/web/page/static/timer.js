// The timer in the header: counts down, reports the buyer's activity, warns a minute before the end, and asks for more
// time. The shard decides how much is left, so the timer asks before it warns, and again at zero.
import { $, $$, announce, api, countDown, duration, errorMessage, newKey, t } from './live.js';

const WARN_MS = 60e3, LAST_CALL_MS = 20e3, REPORT_EVERY_MS = 30e3;
const box = $('#timer'), warning = $('#time-warning'), { event, from } = box.dataset;
const queue = `/api/v1/events/${event}/queue`, hasQueue = 'queue' in box.dataset;
// hold is empty while the time is that to choose seats. Answers to requests from before the last change are ignored.
let hold, extendable, end, askedAt, active, busy, lastCall, changes = 0;
const left = () => end - Date.now();
const announceTime = () => announce(t('Time left: {time}.', { time: duration(left()) }));

function show(id, ms, more) {
  [hold, extendable, end, askedAt] = [id, more, Date.now() + ms, Date.now()];
  changes++;
  box.hidden = !ms;
  if (ms) countDown($('.countdown', box), ms);
  const is = { hold, session: !hold, extendable, fixed: !extendable };
  for (const e of $$('.top [data-if]')) e.hidden = !is[e.dataset.if];
  warning?.classList.toggle('shown', ms > 0 && ms <= WARN_MS);
  if (ms > LAST_CALL_MS) lastCall = false;
}

function leave() {
  box.hidden = true;
  if (event) location.assign(`/e/${event}/time?from=${from}&of=${hold ? 'hold' : 'session'}`);
  else location.reload();
}

// ask reads the time that is left. With an action, it first extends the hold or reports activity.
async function ask(action) {
  const before = ++changes, path = hold ? `/api/v1/holds/${hold}` : `${queue}/entry`;
  busy = true;
  const r = await (action ? api('POST', action, {}, newKey()) : api('GET', path)), b = r.body;
  busy = false;
  askedAt = Date.now();
  if (before !== changes) return r;
  if (!r.ok) {
    if ([401, 403, 404, 410].includes(r.status)) leave();
  } else if (b.state === 'sold' || b.state === 'finished') show('', 0);
  else if (hold && b.remaining_ms) show(hold, b.remaining_ms, b.extendable);
  else if (b.hold) { // reserved in another tab
    hold = b.hold;
    return ask();
  } else if (b.state === 'admitted') show('', b.session_remaining_ms || 1, b.session_extendable);
  else leave();
  return r;
}

function tick() {
  if (box.hidden || busy) return;
  if (!event) return left() <= 0 && leave();
  const quiet = Date.now() - askedAt;
  if (active && !hold && extendable && quiet > (left() > WARN_MS ? REPORT_EVERY_MS : 2000)) {
    active = false;
    ask(`${queue}/activity`);
  } else if (quiet > 2000 && (left() <= 0 || left() <= WARN_MS && !warning.matches('.shown'))) ask();
  if (left() <= WARN_MS - 5000) warning.classList.add('shown'); // also if the shop does not answer
  if (left() <= LAST_CALL_MS && !lastCall) {
    lastCall = true;
    announce(extendable ? t('Your time is almost up. You can ask for more at the top of the page.') : t('Your time is almost up.'));
  }
}

$('#more-time')?.addEventListener('click', async e => {
  e.preventDefault();
  const r = await ask(hold ? `/api/v1/holds/${hold}/extend` : `${queue}/activity`);
  announce(r.ok ? t('You have more time.') : errorMessage(r));
  if (r.status === 409) await ask();
  if (!r.ok) return;
  announceTime();
  $('main').focus({ preventScroll: true });
});

// The seat map and the checkout say when they have changed the hold. null means that it was given back.
document.addEventListener('holdfast:hold', ({ detail: h }) => {
  if (!event) return;
  if (h && !hold) queueMicrotask(announceTime); // after the page has named the seats
  if (h) show(h.id, h.remaining_ms, false);
  else show('', 0);
  if (h ? h.remaining_ms <= WARN_MS : hasQueue) ask();
});
for (const name of ['holdfast:activity', 'pointerup', 'wheel', 'keydown', 'input']) {
  document.addEventListener(name, () => { active = true; }, { capture: true, passive: true });
}
box.addEventListener('expired', e => e.preventDefault());
show(box.dataset.hold, Number(box.dataset.ms), 'extendable' in box.dataset);
setInterval(tick, 250);
