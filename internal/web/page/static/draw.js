// Repeats the draw of the queue order in the visitor's browser, from the published record (package fsm/draw does the same).
import { verifyRound } from './quicknet.js';
import { $, announce, api, count, el, errorMessage, t } from './live.js';
import { bytes, computePosition, hmac, join } from './outlook.js';

const hex = b => [...b].map(x => x.toString(16).padStart(2, '0')).join('');
const integer = (n, size) => bytes(BigInt(n).toString(16).padStart(size * 2, '0'));
const sha = async (...parts) => new Uint8Array(await crypto.subtle.digest('SHA-256', join(parts)));

async function recordHash(r) {
  let chain = await sha([2], integer(r.event, 4)), next = 0;
  for (const h of r.headers) {
    if (h.base !== next || h.count < 1) return null;
    next += h.count;
    chain = await sha([3], chain, integer(h.base, 4), integer(h.count, 4), bytes(h.root));
  }
  if (r.crowded?.length) chain = await sha([6], chain, integer(r.networks, 4), ...r.crowded.map(n => join([bytes(n.network), integer(n.entries, 4), [n.banned ? 1 : 0]])));
  return next === r.cohort ? hex(chain) : null;
}

// weight is NetworkWeight of package fsm/draw.
function weight({ entries, banned }, networks) {
  if (banned) return 0;
  if (entries <= 8 || networks <= 1) return entries;
  let bound = Math.max(8, Math.min(Math.ceil(networks / 2), 64), Math.floor(networks / 100));
  if (entries > 2 * networks) bound = Math.max(Number(BigInt(bound) * BigInt(2 * networks) ** 2n / BigInt(entries) ** 2n), 1);
  return Math.min(entries, bound);
}

// verifyBeacon checks the number of the round and its signature.
async function verifyBeacon(r) {
  const b = r.beacon, want = Math.max(b.round, r.frozen_ms < b.genesis_ms ? 1 : Math.floor((r.frozen_ms - b.genesis_ms) / b.period_ms) + 2);
  if (r.fallback) return !r.round && r.drawn_ms >= b.genesis_ms + (want - 1) * b.period_ms + b.fallback_ms;
  if (r.round?.round !== want) return false;
  if (b.kind === 'quicknet') return b.genesis_ms === 1692803367000 && b.period_ms === 3000 &&
    verifyRound(await sha(integer(want, 8)), r.round.signature, sha);
  const key = await crypto.subtle.importKey('raw', bytes(b.public_key), 'Ed25519', false, ['verify']);
  return crypto.subtle.verify('Ed25519', key, bytes(r.round.signature), await sha(bytes(r.round.previous), integer(want, 8)));
}

// verifyInclusion checks a Merkle audit path, as in RFC 6962, 2.1.1.
async function verifyInclusion(r, number, key, path) {
  const h = r.headers.find(one => number >= one.base && number < one.base + one.count);
  if (!h) return false;
  let at = number - h.base, last = h.count - 1, is = await sha([0], integer(r.event, 4), bytes(key));
  for (const next of path) {
    if (!last) return false;
    if (at & 1 || at === last) {
      is = await sha([1], bytes(next), is);
      while (!(at & 1) && at) { at >>= 1; last >>= 1; }
    } else is = await sha([1], is, bytes(next));
    at >>= 1;
    last >>= 1;
  }
  return !last && hex(is) === h.root;
}

async function verify(data, report) {
  const answer = await api('GET', $('#record').href);
  if (!answer.ok) throw new Error(errorMessage(answer).replace(/\.$/, ''));
  const r = answer.body, secret = bytes(r.secret || '');
  const own = data.key && { number: Number(data.number), path: data.path ? data.path.split(',') : [] };
  await report(t('This page supports the format of the data'), r.format === 1 && r.drawn);
  await report(t('The secret number matches the commitment from before anyone joined'),
    r.commitment === data.commit && hex(await sha([4], integer(r.event, 4), secret)) === r.commitment);
  await report(t('The list of {count} participants is complete and unchanged', { count: count(r.cohort) }), await recordHash(r) === r.chain);
  await report(t('The draw took place after the list was closed'), r.frozen_ms >= Math.max(r.draw_ms, r.opened_ms) && r.drawn_ms >= r.frozen_ms);
  if (r.beacon) await report(r.fallback ? t('The public random number was not published in time') : t('The public random number is the right one, and its signature is valid'), await verifyBeacon(r));
  await report(t('The seed is derived from the secret number, the list and the public random number'),
    hex(await hmac(secret, bytes(r.chain), integer(r.cohort, 4), bytes(r.round ? r.round.signature.padEnd(128, '0') : ''))) === r.seed);
  const crowded = (r.crowded || []).map(n => ({ ...n, weight: weight(n, r.networks) }));
  r.deferred = crowded.reduce((sum, n) => sum + n.entries - n.weight, 0);
  if (r.deferred) await report(t('Entries that come last, because their network has too many or was excluded: {count}', { count: count(r.deferred) }), r.deferred <= r.cohort);
  if (!own) return;
  await report(t('Your queue number, {number}, is in the list', { number: count(own.number + 1) }), await verifyInclusion(r, own.number, data.key, own.path));
  await report(t('Your position is {position}', { position: count(await computePosition(r, own.number, data.key, crowded.find(n => n.network === data.network)) + 1) }), true);
}

$('#verify-draw')?.addEventListener('click', async e => {
  const list = $('#checks'), button = e.target;
  let valid = true;
  const report = (text, holds) => {
    valid &&= holds;
    list.append(el('li', {}, el('strong', { class: `tag ${holds ? 'good' : 'bad'}` }, holds ? t('✓ correct') : t('✗ wrong')), ' ', text));
  };
  list.textContent = '';
  button.disabled = true;
  try {
    if (!crypto.subtle) throw new Error(t('your browser supports this check on https pages only'));
    await verify($('#verify').dataset, report);
    list.after(el('p', { class: `notice ${valid ? 'good' : 'bad'}`, id: 'result' },
      el('strong', {}, valid ? t('The draw is correct.') : t('The data does not match this draw.'))));
    announce($('#result').textContent);
  } catch (failure) {
    list.append(el('li', {}, t('Not checked: {reason}. You can check the downloaded file with: holdfast queue verify-draw', { reason: failure.message })));
    button.disabled = false;
  }
});
