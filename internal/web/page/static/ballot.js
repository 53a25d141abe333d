// Reloads a ballot's page when it may have news. All entrants wait for the same moment, so a random delay spreads them.
import { $ } from './live.js';
import { refresh } from './refresh.js';

const RETRY_MS = 15e3;

function wait(ms) {
  if (ms) setTimeout(look, ms + Math.random() * $('#ballot').dataset.spread * 1000);
}
const next = () => wait($('#ballot').dataset.refresh * 1000);

async function look() {
  if (document.hidden) return document.addEventListener('visibilitychange', look, { once: true });
  if (await refresh()) next();
  else wait(RETRY_MS);
}

next();
