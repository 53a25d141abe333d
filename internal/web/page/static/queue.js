// The waiting room: polls the queue's document, which is the same for all visitors, and computes the visitor's position
// and waiting time from it. It asks a frontend only when the visitor's turn has come.
import { $, $$, api, announce, count, el, jitter, money, pause, plural, retryAfter, t } from './live.js';
import { refresh, showPage } from './refresh.js';
import { computePosition, outlook } from './outlook.js';
import { claim, showWish, store, stored } from './wish.js';
import './join.js';

const finalScreens = ['outside', 'finished', 'left', 'sale_over', 'admitted'];
let updated = Date.now(), timer, audio, claiming;
// me holds the visitor's queue entry while they are still waiting. If it is unset, each poll asks a frontend.
let me;
const root = () => $('#queue');

function range(low, high) {
  if (!high) return t('unknown');
  const from = Math.max(1, Math.ceil(low / 60e3)), to = Math.ceil(high / 60e3);
  const long = m => {
    const h = m / 60 | 0, rest = m % 60;
    return [h && plural(h, 'hour', 'hours'), rest && plural(rest, 'minute', 'minutes')].filter(Boolean).join(' ');
  };
  if (to <= 1) return t('about a minute or less');
  if (from >= to) return t('about {time}', { time: long(to) });
  return to < 60 ? t('{from} to {to} minutes', { from, to }) : t('{from} to {to}', { from: long(from), to: long(to) });
}

const availabilityTags = { likely: ['good', '●', t('likely')], possible: ['warn', '◐', t('possible')], unlikely: ['bad', '○', t('unlikely')] };

// announcePosition speaks when the number of people ahead is first known, has halved or has grown, so that a long wait
// has few interruptions.
let announcedAhead = Infinity;
function announcePosition({ ahead, wait_min_ms: low, wait_max_ms: high }) {
  const isNews = ahead > announcedAhead || ahead < announcedAhead / 2;
  if (!(ahead >= 0 && isNews && $('[data-show=ahead]'))) return;
  announcedAhead = ahead;
  announce(t('People ahead of you: {count}.', { count: count(ahead) }));
  if (high) announce(t('Estimated wait: {time}.', { time: range(low, high) }));
}

// A phone suspends a page that is not on its screen, and the visitor would miss their turn.
const NEAR_MS = 5 * 60e3, NEAR_AHEAD = 500; // the second counts while the wait is unknown
function showNear({ ahead, wait_min_ms: low }) {
  const note = $('[data-show=near]'), isNear = ahead >= 0 && (low ? low <= NEAR_MS : ahead <= NEAR_AHEAD);
  if (!note?.hidden || !isNear) return;
  note.hidden = false;
  announce(note.textContent);
}

// Safari grants the wake lock only after a touch, and every browser ends it when the page is hidden.
let wakeLock;
async function keepAwake() {
  if (document.hidden || !$('.waiting') || wakeLock?.released === false) return;
  wakeLock = await navigator.wakeLock?.request().catch(() => {});
}

function stock({ available, or_more: isHidden }) {
  if (!available) return t('None available');
  return isHidden ? '' : t('{Available} available', { Available: count(available) });
}

function show(entry) {
  announcePosition(entry);
  showNear(entry);
  keepAwake();
  const put = (name, text) => $$(`[data-show=${name}]`).forEach(e => { e.textContent = text; });
  put('ahead', entry.ahead >= 0 ? count(entry.ahead) : '…');
  put('wait', range(entry.wait_min_ms, entry.wait_max_ms));
  $('[data-show=offline]')?.setAttribute('hidden', '');
  entry.tiers.forEach((tier, i) => {
    const price = $(`[data-tier-price="${i}"]`), available = $(`[data-tier-available="${i}"]`);
    if (price && tier.price_minor) price.textContent = money(tier.price_minor, root().dataset);
    if (available) available.textContent = stock(tier);
  });
  const bar = $('progress[data-show=progress]');
  if (bar) Object.assign(bar, { max: entry.position + 1, value: entry.called_up_to });
  const tag = $('[data-show=availability] .tag'), [tone, sign, text] = availabilityTags[entry.availability] || ['', '?', t('unknown')];
  if (tag) {
    tag.className = `tag ${tone}`;
    tag.replaceChildren(el('i', { 'aria-hidden': true }, sign), ' ' + text);
  }
  const message = $('[data-show=message]'), said = entry.message || '';
  if (message && message.textContent !== said) {
    message.textContent = said;
    message.parentNode.hidden = !said;
    if (said) announce(message.parentNode.innerText);
  }
  if (entry.deferred) $('[data-show=deferred]')?.removeAttribute('hidden');
  const delay = $('[data-show=delay]');
  if (delay && !me) delay.hidden = !(delay.textContent = entry.wait_reason || '');
}

// wait adds no jitter: next_poll_ms has it, and the leader relies on the page sleeping no longer.
const wait = ms => { clearTimeout(timer); timer = setTimeout(poll, ms); };

function readEntry() {
  const { number, entryKey: key, event, network } = root()?.dataset || {};
  me = key && { number: Number(number), key, event, network };
}

// fromDocument returns the visitor's entry as a frontend would, or nothing if a frontend must be asked.
async function fromDocument() {
  const r = await api('GET', `/api/v1/events/${me.event}/queue`), d = r.body;
  if (!r.ok) return r;
  if (d.commitment !== (me.commitment ??= d.commitment)) return me = null; // a new phase has a new queue
  const isCrowded = d.crowded?.match(/../g).includes(me.network?.slice(0, 2)); // a frontend then says the position, once
  const draw = { seed: d.seed, cohort: d.drawn_entries, deferred: d.deferred_entries };
  if (d.seed && crypto.subtle && !isCrowded) me.position ??= await computePosition(draw, me.number, me.key);
  if (d.seed && !(me.position >= d.called_up_to)) return null;
  return { ok: true, shared: true, body: { ...d, ...me, ...outlook(d, me.position) } };
}

// showShared shows the page that all waiting visitors share, with this visitor's numbers.
async function showShared(entry) {
  const shown = entry.html ? showPage(entry.html) : await refresh(`/e/${me.event}/queue/shared?lang=${document.documentElement.lang}`);
  if (shown && root()) show(entry);
  showWish();
  return shown;
}

async function showOwn() {
  if (!await refresh()) return false;
  readEntry();
  showWish();
  const turn = $('.turn:not(#claiming)');
  if (turn) showTurn(turn);
  return true;
}

// showTurn also reaches a visitor who has scrolled down to the wish.
function showTurn(card) {
  card.scrollIntoView({ block: 'center' });
  playSound();
}

// holdWish holds the seats of the visitor's wish, if there is one, and leaves the page. It returns false if the page stays.
async function holdWish() {
  const card = $('#claiming');
  if (claiming || !stored() || !card) return claiming;
  claiming = true;
  card.hidden = false;
  announce(card.innerText);
  showTurn(card);
  const [next] = await Promise.all([claim(), audio && pause(800)]);
  if (next) location.assign(next);
  card.hidden = !next;
  return claiming = !!next;
}

async function poll() {
  if (!root() || claiming) return;
  if (root().dataset.screen === 'admitted') return holdWish();
  if (finalScreens.includes(root().dataset.screen)) return;
  let r = me && await fromDocument();
  // The first sign of the turn is enough: the wish starts the session. If that is too early, a frontend says when.
  if (me?.position >= 0 && !r && !me.called) {
    me.called = true;
    if (await holdWish()) return;
  }
  r ||= await api('GET', `/api/v1/events/${root().dataset.event}/queue/entry`);
  if (r.body.state === 'admitted' && await holdWish()) return;
  // Polls of the shared document do not renew the token, but the visitor's own page does.
  if (r.status === 401 && await showOwn() && r.body.error?.code === 'token_expired') return wait(500);
  if (r.status === 403) return showOwn(); // its button says why
  if (!r.ok) {
    const note = $('[data-show=offline]');
    if (note?.hidden) {
      note.hidden = false;
      announce(note.textContent);
    }
    return wait(jitter(retryAfter(r, 4000)));
  }
  updated = Date.now();
  const p = r.body, page = root().dataset;
  const changed = [p.page, p.paused, p.leaderless, p.sale].join('|') + (p.shop_full ? '|full' : '') !== page.key;
  if (me) me.position ??= p.position ?? undefined;
  if (me && p.deferred) Object.assign(me, { deferred: true, position: p.position, called: false });
  let shown = true;
  if (r.shared && (changed || p.wait_reason !== page.reason)) shown = await showShared(p);
  else if (changed) shown = await showOwn();
  else show(p);
  const box = $('#sound');
  if (box) box.checked = !!audio;
  wait(Math.max(500, shown ? p.next_poll_ms : Math.min(p.next_poll_ms, jitter(10000))));
}

document.addEventListener('joined', async ({ detail: entry }) => {
  me = { number: entry.number, key: entry.key, event: entry.event, network: entry.network, commitment: entry.commitment };
  if (!await showShared(entry)) location.reload();
  scrollTo(0, 0);
  updated = Date.now();
  wait(['before_draw', 'waiting'].includes(entry.page) ? entry.next_poll_ms : 1000);
});

// The end of a countdown does not reload the page, because all visitors see it at once. The next poll shows the change.
addEventListener('expired', e => {
  if (!me && !claiming) return;
  e.preventDefault();
  const untilDraw = e.target.closest('.waiting .number');
  if (!untilDraw) return;
  const text = t('The queue order is being drawn. Your position appears shortly.');
  untilDraw.previousElementSibling.remove();
  untilDraw.replaceWith(el('p', { class: 'big' }, text));
  announce(text);
}, true);

// A visitor who has seen only shared pages has no CSRF token, and leaves through the API.
document.addEventListener('submit', async e => {
  if (!e.target.matches('.leave')) return;
  store(null);
  if (!me || e.target.elements.csrf.value !== 'shared') return;
  e.preventDefault();
  if ((await api('DELETE', `/api/v1/events/${me.event}/queue/entry`)).ok) location.assign(`/e/${me.event}`);
  else if (await refresh()) $('form[action$=leave]')?.submit();
});

function playSound() {
  if (!audio) return;
  const tone = audio.createOscillator(), volume = audio.createGain(), at = audio.currentTime;
  volume.gain.setValueAtTime(0.2, at);
  volume.gain.exponentialRampToValueAtTime(0.001, at + 0.8);
  tone.frequency.value = 740;
  tone.connect(volume).connect(audio.destination);
  tone.start(at);
  tone.stop(at + 0.8);
}
document.addEventListener('change', e => {
  if (e.target.id !== 'sound') return;
  audio = e.target.checked ? new AudioContext() : null;
  playSound();
});

addEventListener('click', keepAwake);
addEventListener('visibilitychange', () => { if (!document.hidden && Date.now() - updated > 5000) wait(Math.random() * 500); });
document.documentElement.classList.add('polling'); // hides the warning that this script has not started
readEntry();
showWish();
wait(me || stored() ? 500 : Number(root()?.dataset.poll) || 2000);
