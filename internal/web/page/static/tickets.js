// Keeps a copy of a page with tickets in this browser, which offline.js shows when the server cannot be reached. Each
// copy is a cache of its own, with the page and its files.
import { $, $$, t } from './live.js';
import { refresh } from './refresh.js';

const name = `tickets ${location.pathname}`, refusal = 'tickets are not kept';

async function save(until) {
  const copy = document.documentElement.cloneNode(true);
  for (const e of $$('main form, .online-only, main > .notice[role=status]', copy)) e.remove();
  $('meta[name=csrf]', copy).content = '';
  $('#copy', copy).hidden = false;
  const time = new Date().toLocaleString(copy.lang, { dateStyle: 'medium', timeStyle: 'short' });
  $('#copy span', copy).textContent = t('These are your tickets as of {time}. Later changes are not shown.', { time });
  // The files come from the browser's own cache.
  const urls = [...performance.getEntriesByType('resource').map(r => r.name), ...$$('[rel=stylesheet], .image').map(e => e.href || e.src)]
    .filter(url => url.startsWith(`${location.origin}/static/`) || url.startsWith(`${location.origin}/e/`));
  const files = await Promise.all([...new Set(urls)].map(async url => [url, await fetch(url)]));
  await caches.delete(name);
  const cache = await caches.open(name);
  await Promise.all(files.map(([url, file]) => file.ok && cache.put(url, file)));
  await cache.put(`${location.pathname}?t=${new URLSearchParams(location.search).get('t')}`, new Response(`<!doctype html>${copy.outerHTML}`, {
    headers: {
      'Content-Type': 'text/html; charset=utf-8',
      'Content-Security-Policy': "default-src 'self'; img-src 'self' data: https:; base-uri 'none'",
      'Referrer-Policy': 'same-origin',
      Expires: new Date(until).toUTCString(),
    },
  }));
  await navigator.serviceWorker.register('/o/offline.js');
  await navigator.serviceWorker.ready;
}

// keep makes the copy agree with the page.
async function keep() {
  const box = $('#offline');
  if (!$('.stub img')) return caches.delete(name);
  if (!box || box.dataset.until < Date.now()) return;
  const refused = localStorage.getItem(refusal);
  if (refused) await caches.delete(name);
  else if (!isCopy()) await save(Number(box.dataset.until));
  $('p', box).textContent = refused ? t('This page is not saved on this device.') : t('Saved on this device: this page is available offline.');
  $('button', box).textContent = refused ? t('Save on this device') : t('Remove from this device');
  $('button', box).onclick = () => {
    if (refused) localStorage.removeItem(refusal);
    else localStorage.setItem(refusal, 'yes');
    keep();
  };
  $('button', box).hidden = Boolean(refused) && isCopy();
  box.hidden = false;
}

const isCopy = () => $('#copy')?.hidden === false;

// A copy gives way to the server's page as soon as that can be had.
async function update() {
  if (isCopy() && await refresh()) keep();
}

// Paper has the codes of add-ons too.
addEventListener('beforeprint', () => {
  for (const addOn of $$('.extras details')) addOn.open = true;
});

// Browsers have no service workers without HTTPS, and some none in private windows. A frame's copy could not be
// opened without the site around it.
if (top === self && navigator.serviceWorker) {
  keep();
  update();
  addEventListener('online', update);
}
