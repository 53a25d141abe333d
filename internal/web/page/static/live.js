// Shared by all pages: texts, countdowns, announcements for screen readers, and API requests.

export const $ = (selector, root = document) => root.querySelector(selector);
export const $$ = (selector, root = document) => [...root.querySelectorAll(selector)];
const lang = document.documentElement.lang;
export const count = n => Number(n).toLocaleString(lang);

// t and plural mark translatable texts. The server translates them before it serves the script.
export const t = (text, values = {}) => text.replace(/{(\w+)}/g, (_, name) => values[name]);
export const plural = (n, ...nouns) => `${count(n)} ${nouns[Number(n !== 1)]}`;

export const jitter = ms => ms * (0.85 + Math.random() * 0.3);
export const pause = ms => new Promise(done => setTimeout(done, ms));

export function el(name, attributes = {}, ...inside) {
  const e = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, value);
  e.append(...inside);
  return e;
}

// announce makes a screen reader read the text. The region is emptied first, so that the same text is read again. Texts
// that arrive meanwhile are read with it, each line as a sentence.
const unread = [];
export function announce(text) {
  const region = $('#announcer');
  region.textContent = '';
  if (unread.push(text) > 1) return;
  setTimeout(() => {
    region.textContent = unread.splice(0).join('\n').replace(/([.!?…])?\n+/g, (_, end = '.') => end + ' ');
  }, 50);
}

// newKey makes an Idempotency-Key. crypto.randomUUID exists on https pages only.
export const newKey = () => [...crypto.getRandomValues(new Uint8Array(16))].map(b => b.toString(16).padStart(2, '0')).join('');

// readTimeout ends a GET on a dead connection, as after a change of network, so that polling goes on.
function readTimeout() {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), 40000);
  return controller.signal;
}

/**
 * read is a GET that never takes the browser's stored copy unchecked, because a CDN may have raised its lifetime to hours.
 * Without a Cache-Control of ours, the browser would send max-age=0, at which some shared caches pass every poll on.
 * @param {string} url
 * @param {Record<string, string>} headers
 * @returns {Promise<Response>}
 */
export const read = (url, headers) =>
  fetch(url, { cache: 'no-cache', headers: { ...headers, 'Cache-Control': 'no-transform' }, signal: readTimeout() });

// api sends a request and returns {ok, status, body}. Status 0 means that no response of a frontend arrived, so the
// request may have taken effect. That includes a proxy's own 502, 503 or 504. A join in a rush also returns html, the
// waiting room.
export async function api(method, path, body, idempotencyKey) {
  const headers = { Accept: 'application/json', 'X-CSRF-Token': $('meta[name=csrf]').content };
  if (body) headers['Content-Type'] = 'application/json';
  if (idempotencyKey) headers['Idempotency-Key'] = idempotencyKey;
  try {
    const r = await (method === 'GET' ? read(path, headers) : fetch(path, { method, headers, body: body && JSON.stringify(body) }));
    const entry = r.ok && r.headers.get('Queue-Entry');
    if (entry) return { ok: true, status: r.status, body: JSON.parse(decodeURIComponent(entry)), html: await r.text() };
    const parsed = (r.headers.get('Content-Type') || '').includes('json') ? await r.json() : {};
    return { ok: r.ok, status: r.status >= 500 && !parsed.error?.code ? 0 : r.status, body: parsed };
  } catch {
    return { ok: false, status: 0, body: {} };
  }
}

// undecided reports whether a failed request may have taken effect. If so, repeat it with the same Idempotency-Key.
export const undecided = r => !r.status || r.status >= 500;

// errorMessage is the text that the buyer sees after a failed request.
export const errorMessage = r => r.body.error?.text
  || (r.status ? t('Something went wrong. Please try again.') : t('We can\'t reach the shop. Your reserved seats stay reserved. Please try again.'));
export const retryAfter = (r, otherwise) => r.body.error?.retry_after_ms || r.body.next_poll_ms || otherwise;

// The number of decimals comes from the server, because browsers disagree with it for currencies such as HUF.
export const money = (minor, { prefix, suffix, decimals: d }) =>
  prefix + (minor / 10 ** d).toLocaleString(lang, { minimumFractionDigits: d }) + suffix;

// duration says a time in words, because screen readers read 9:59 as a time of day.
export function duration(ms) {
  const s = Math.ceil(ms / 1000), m = (s + 10) / 60 | 0;
  return s < 60 ? plural(s, 'second', 'seconds') : plural(m, 'minute', 'minutes');
}

function clock(ms) {
  const s = Math.max(0, ms / 1000), two = n => String(n % 60 | 0).padStart(2, '0');
  if (s >= 2 * 86400) return t('{count} days', { count: s / 86400 | 0 });
  return s >= 3600 ? `${s / 3600 | 0}:${two(s / 60)}:${two(s)}` : `${s / 60 | 0}:${two(s)}`;
}

// Countdowns use differences of Date.now: they include the time that a phone sleeps, and do not depend on a correct clock.
const countdowns = new Map();
export function countDown(element, ms) {
  countdowns.set(element, { end: Date.now() + ms, announced: ms });
  tick();
}
const announceAt = [120e3, 60e3, 20e3];
// tick runs once a second, just after the first countdown's text has changed, and only while there is a countdown.
let nextTick;
function tick() {
  for (const [element, c] of countdowns) {
    const ms = c.end - Date.now(), text = clock(ms);
    if (element.textContent !== text) element.textContent = text;
    element.classList.toggle('soon', ms < 60e3);
    const due = ms > 0 && announceAt.some(at => ms <= at && c.announced > at);
    if (due && element.dataset.announce) announce(`${element.dataset.announce} ${duration(ms)}`);
    c.announced = ms;
    if (!element.isConnected) countdowns.delete(element);
    else if (ms <= 0) {
      countdowns.delete(element);
      element.dispatchEvent(new CustomEvent('expired', { bubbles: true, cancelable: true }));
    }
  }
  clearTimeout(nextTick);
  const [first] = countdowns.values();
  if (first) nextTick = setTimeout(tick, (first.end - Date.now()) % 1000 + 10);
}

// activate starts the countdowns below root.
export function activate(root = document) {
  for (const element of $$('.countdown[data-remaining]', root)) if (element.dataset.remaining > 0) countDown(element, Number(element.dataset.remaining));
}

// Many visitors see the same countdown end: a random delay spreads their requests.
document.addEventListener('expired', e => { if (!e.defaultPrevented) setTimeout(() => location.reload(), 1000 + Math.random() * 2000); });
addEventListener('pageshow', e => { if (e.persisted) location.reload(); });
activate();
