// Keeps the page about the doors up to date.
import { timeout } from "../scanner/timeout.js";
import { t } from "./texts.js";

const fresh = document.getElementById("fresh");
const freshText = fresh.textContent;
for (;;) {
  await new Promise((resolve) => setTimeout(resolve, 4000));
  if (document.hidden) continue;
  const html = await fetch(location.href, { signal: timeout(10000) }).then((r) => r.text()).catch(() => "");
  const next = new DOMParser().parseFromString(html, "text/html").getElementById("door");
  const shown = document.getElementById("door");
  if (next && !next.isEqualNode(shown)) shown.replaceWith(next);
  fresh.textContent = next ? freshText : t('No connection: figures may be out of date');
  fresh.className = next ? "pill good" : "pill bad";
}
