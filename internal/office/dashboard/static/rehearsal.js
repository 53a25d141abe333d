// Keeps the progress of a running rehearsal up to date, and loads the page again when the rehearsal has ended.
const intervalMs = 2000;

/**
 * @param {ParentNode} page
 * @returns {string} the name of the current stage
 */
const stageOf = (page) => page.querySelector("#progress [aria-current]")?.textContent ?? "";

async function refresh() {
  const response = await fetch(location.href);
  if (response.status >= 500 || response.status === 429) return; // the site is under load
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  const progress = page.getElementById("progress");
  if (!progress) {
    location.reload();
    return;
  }
  const announcement = document.getElementById("announce");
  if (announcement && stageOf(page) !== stageOf(document)) announcement.textContent = stageOf(page);
  document.getElementById("progress")?.replaceWith(progress);
}

async function poll() {
  await refresh().catch(() => undefined); // the next poll tries again
  setTimeout(poll, intervalMs);
}
setTimeout(poll, intervalMs);
