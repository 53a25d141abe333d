// The service worker of the pages below /o/. The server's answer always comes first. The copy that tickets.js has saved
// is shown only if the server cannot be reached, fails or is slow.

const patienceMs = 4000;

async function dropExpired() {
  for (const name of await caches.keys()) {
    if (!name.startsWith('tickets ')) continue;
    const [page] = await (await caches.open(name)).matchAll(name.slice('tickets '.length), { ignoreSearch: true });
    if (page && Date.parse(page.headers.get('Expires')) < Date.now()) await caches.delete(name);
  }
}

async function open(event, url) {
  const cacheName = `tickets ${url.pathname}`, answer = fetch(event.request);
  // A copy opens only with the token with which it was saved.
  const copy = await dropExpired().then(() => caches.match(`${url.pathname}?t=${url.searchParams.get('t')}`, { cacheName })).catch(() => {});
  if (!copy) return answer;
  const best = answer.then(async r => {
    // The link was revoked, or the order is gone.
    if ([401, 404, 410].includes(r.status)) await caches.delete(cacheName);
    return r.status === 429 || r.status >= 500 ? copy : r;
  }, () => copy);
  event.waitUntil(best);
  return Promise.race([best, new Promise(done => setTimeout(done, patienceMs, copy))]);
}

addEventListener('install', () => skipWaiting());
addEventListener('fetch', event => {
  const { request } = event, url = new URL(request.url);
  if (request.method !== 'GET' || url.origin !== location.origin) return;
  if (request.mode === 'navigate') {
    if (/^\/o\/[^/]+$/.test(url.pathname)) event.respondWith(open(event, url));
  } else if (/^\/static\/|\/image$/.test(url.pathname)) {
    // These addresses contain a hash of the content.
    event.respondWith(caches.match(request, { ignoreVary: true }).then(file => file || fetch(request)));
  }
});
