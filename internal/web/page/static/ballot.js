// Reloads a ballot's page when it may have news. All entrants wait for the same moment, so a random delay spreads them.
import { $ } from './live.js';
import { refresh } from './refresh.js';
import './challenge.js';

const RETRY_MS = 15e3;

function wait(ms) {
  if (ms) setTimeout(look, ms + Math.random() * $('#ballot').dataset.spread * 1000);
}
const next = () => wait($('#ballot').dataset.refresh * 1000);

async function look() {
  if (document.hidden) return document.addEventListener('visibilitychange', look, { once: true });
  if (!await refresh()) wait(RETRY_MS);
  else if ($('[data-sitekey]')) location.reload(); // a captcha needs its script
  else next();
}

next();
