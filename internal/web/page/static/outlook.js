// Derives one visitor's status from the shared queue document. Package internal/web/queue has the same formulas.

export const bytes = hex => Uint8Array.from(hex.match(/../g) || [], h => parseInt(h, 16));
export const join = parts => new Uint8Array(parts.flatMap(p => [...p]));

export async function hmac(key, ...parts) {
  const k = await crypto.subtle.importKey('raw', key, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']);
  return new Uint8Array(await crypto.subtle.sign('HMAC', k, join(parts)));
}

// computePosition follows package fsm/draw. crowd has the entries and the weight of the visitor's network, if that is crowded.
export async function computePosition({ seed, cohort, deferred = 0 }, number, key, crowd = { entries: 1, weight: 1 }) {
  if (number >= cohort) return number;
  const lot = new DataView((await hmac(bytes(seed), bytes(key))).buffer).getBigUint64(0) * BigInt(crowd.entries);
  const of = n => Number(BigInt.asUintN(64, lot) * BigInt(n) >> 64n), front = cohort - deferred;
  return lot >> 64n < crowd.weight ? of(front) : front + of(deferred);
}

function availability(d, ahead) {
  const left = d.available * 10 + d.reserved, need = (ahead + 1) * 20;
  return !left ? 'none' : left >= need * 1.5 ? 'likely' : left * 2 >= need ? 'possible' : 'unlikely';
}

// outlook returns the fields that a frontend would add for this position. random selects the jitter of the next poll.
export function outlook(d, position, random = Math.random()) {
  if (!d.seed) {
    const next = d.poll_max_ms - random * (d.poll_spread_ms || 0);
    return { ahead: -1, next_poll_ms: Math.round(next), availability: availability(d, d.joined >>> 1) };
  }
  const ahead = Math.max(position - d.called_up_to, 0), wait = rate => rate && Math.min((ahead + 1) / rate, 86400) * 1000;
  const interval = Math.min(Math.max(ahead * 1000 / d.poll_step, d.poll_min_ms), d.poll_max_ms);
  return {
    ahead, availability: availability(d, ahead), wait_min_ms: wait(d.calls_max_per_s), wait_max_ms: wait(d.calls_min_per_s),
    next_poll_ms: Math.round(interval * (1 + 0.15 * (1 - 2 * random))),
  };
}
