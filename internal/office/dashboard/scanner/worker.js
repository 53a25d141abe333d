// The service worker with which the scanner opens without a network. Each event's page has a registration and a cache of
// its own.
const page = self.registration.scope;
const folder = new URL(".", location).href;
const files = ["scanner.css", "scanner.js", "door.js", "verdict.js", "code.js", "camera.js", "handscanner.js",
  "earlykeys.js", "timeout.js", "../static/texts.js", "zxing-3.1.8.js", "zxing-3.1.8.wasm"];
const addresses = [page, ...files.map((name) => new URL(name, folder).href)];
const waitMs = 3000; // a venue's network more often hangs than fails

self.addEventListener("install", (event) => {
  event.waitUntil(caches.open(page).then((cache) => cache.addAll(addresses)).then(() => self.skipWaiting()));
});

self.addEventListener("activate", (event) => event.waitUntil(activate()));

async function activate() {
  const cache = await caches.open(page);
  for (const request of await cache.keys()) {
    if (!addresses.includes(request.url)) await cache.delete(request);
  }
  await self.clients.claim();
}

self.addEventListener("fetch", (event) => {
  const address = event.request.url.split(/[?#]/)[0];
  if (addresses.includes(address)) event.respondWith(load(event.request, address));
});

async function load(request, address) {
  const cache = await caches.open(page);
  const stored = await cache.match(address);
  if (!stored) return fetch(request);
  if (address.startsWith(folder + "zxing-")) return stored; // these names have a version
  try {
    const controller = new AbortController();
    setTimeout(() => controller.abort(), waitMs);
    const response = await fetch(address, { signal: controller.signal });
    // Also after a session has ended, the stored page goes on. It asks for a new sign-in itself.
    if (!response.ok || response.redirected) return stored;
    await cache.put(address, response.clone());
    return response;
  } catch {
    return stored;
  }
}
