// Runs the scanner's Door without a browser, for offline_test.go. It reads shifts as JSON from standard input, and prints the
// verdict of each scan on a line. In each shift a new device loads the list, and then loses the network.
import { once } from "node:events";
import { json } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";
import { Door } from "./door.js";

// Like that of AbortSignal.timeout, a request's timer must not keep the program running.
const later = setTimeout;
globalThis.setTimeout = (...args) => later(...args).unref();

for (const { list, scans } of await json(process.stdin)) {
  globalThis.fetch = async (url) => new Response(url.endsWith("/door-list") ? gunzipSync(Buffer.from(list, "base64")) : "{}");
  const door = new Door("event");
  await door.sync();
  while (!door.list) await once(door, "change");
  globalThis.fetch = () => Promise.reject(new TypeError("there is no network"));
  for (const { at, shown, settings } of scans) {
    Date.now = () => at;
    console.log((await door.scan(shown, settings)).answer.verdict);
  }
}
