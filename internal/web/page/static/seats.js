// The page on which buyers choose seats: its filters, the buyer's hold, and the changes that the event stream brings.
import { $, $$, announce, api, count, el, errorMessage, jitter, money, newKey, pause, retryAfter, t, undecided } from './live.js';
import { AVAILABLE, HELD, readVenue, SOLD } from './venue.js';
import { newMap } from './map.js';

const root = $('#seats'), base = `/api/v1/events/${root.dataset.event}`, perHold = Number(root.dataset.perHold) || 64;
const form = $('#best'), fields = form.elements, message = $('#unavailable');
let venue, map, revision = 0, hold = root.dataset.hold || '';

const sectionOf = u => venue.rowOf[u]?.section;
const price = minor => money(minor, root.dataset);
const roundPrice = minor => {
  const whole = minor / 10 ** root.dataset.decimals;
  return whole % 1 ? price(minor) : money(whole, { ...root.dataset, decimals: 0 });
};
const tierOf = u => venue.tiers[venue.tier[u]];
const stock = n => n >= venue.stockShown ? t('Available') : t('{Available} available', { Available: count(n) });
function availability(s) {
  if (!s.available) return t('No seats match');
  if (s.whole) return t('{count} seats, sold together', { count: s.available });
  return s.available >= venue.stockShown && venue.fullness(s) === 'few' ? t('Few left') : stock(s.available);
}
const viewNote = u => venue.restricted.has(u) ? ` (${t('restricted view')})` : '';

function name(u) {
  const row = venue.rowOf[u], s = row.section;
  if (s.general) return s.name;
  const place = { section: s.name, row: row.label, seat: venue.number(row, row.units.indexOf(u)) };
  return (row.named ? t('{section}, {row}, seat {seat}', place) : t('{section}, row {row}, seat {seat}', place)) + viewNote(u);
}

const names = units => units.map(name).join('; ');

function stateOf(u) {
  if (venue.mine.has(u)) return ['mine', t('your seat, press to remove it')];
  if (venue.states[u] === AVAILABLE) return ['available', [t('available'), t('companion seat'), t('wheelchair space')][venue.access[u]]];
  return venue.states[u] < SOLD ? ['held', t('reserved by another buyer')] : ['sold', t('not available')];
}

// note returns the lowest price of a section's matching seats.
function note(s) {
  const prices = s.matches.flatMap((n, tier) => n ? venue.tiers[tier].price_minor : []), low = Math.min(...prices);
  return !prices.length ? '' : low < Math.max(...prices) ? t('from {price}', { price: roundPrice(low) }) : roundPrice(low);
}

function tip(u, s) {
  if (u === undefined) return [s.name, s.available ? `${note(s)} · ${availability(s)}` : availability(s)];
  const [kind, text] = stateOf(u);
  return [name(u), kind === 'available' ? `${price(tierOf(u).price_minor)} · ${venue.access[u] ? text : tierOf(u).name}` : text];
}

function describe(button, u) {
  const [kind, text] = stateOf(u);
  button.className = `seat ${kind}${venue.match[u] ? ' match' : ''}`;
  button.setAttribute('aria-pressed', kind === 'mine');
  button.setAttribute('aria-disabled', kind === 'held' || kind === 'sold');
  button.setAttribute('aria-label', [name(u), tierOf(u).name, price(tierOf(u).price_minor), text].join(', '));
}

// update applies the filters to the sections of some seats, or of all, and shows the result.
function update(units) {
  const sections = units ? [...new Set(units.map(sectionOf))].filter(s => s?.points) : venue.drawn;
  venue.filter({ count: Number(fields.count.value), tier: Number(fields.tier?.value || -1), accessible: fields.accessible?.checked }, sections);
  for (const s of sections) if (s.listed && s.shown !== s.available) {
    s.shown = s.available;
    s.listed.textContent = availability(s);
    s.listed.closest('li').className = s.available ? venue.fullness(s) : 'none';
  }
  $('#no-match').hidden = venue.drawn.some(s => s.available);
  map?.update(sections);
}

// say shows a message on the map, perhaps with a button.
function say(text, buttonText, action) {
  const button = $('.main', message);
  message.hidden = false;
  $('p', message).textContent = text;
  button.hidden = !action;
  button.textContent = buttonText;
  button.onclick = () => {
    dismiss();
    action();
  };
  announce(text);
  if (action) button.focus({ preventScroll: true });
}

function dismiss() {
  if (message.contains(document.activeElement)) $('.plan').focus({ preventScroll: true });
  message.hidden = true;
}

// Changes by other buyers.

const fetches = new Set(); // per pending fetch, the changes received meanwhile, which its response may lack

// load asks until it gets a document that is new enough, or learns that there is none.
async function load(path, least = 0) {
  for (;;) {
    const r = await api('GET', base + path);
    if (r.ok && !(r.body.revision < least)) return r.body;
    if (r.status === 404) return null;
    await pause(r.ok ? 300 : retryAfter(r, 3000));
  }
}

function setStates(seats) {
  revision = seats.revision;
  venue.states = new TextEncoder().encode(seats.states).map(digit => digit - 48);
}

// fetchSeats reads the states of all seats at the given revision or later.
async function fetchSeats(least) {
  const later = [];
  fetches.add(later);
  const seats = await load('/seats', least);
  fetches.delete(later);
  if (!seats) return;
  setStates(seats);
  for (const change of later.filter(c => c.revision > seats.revision)) apply(change);
  update();
}

function apply(change) {
  for (const [u, state] of change.seats) venue.states[u] = state;
  revision = change.revision;
}

function followStream() {
  const stream = new EventSource(`${base}/stream?from=${revision}`);
  stream.addEventListener('seats', e => {
    const change = JSON.parse(e.data);
    for (const later of fetches) later.push(change);
    apply(change);
    update(change.seats.map(([u]) => u));
  });
  stream.addEventListener('reset', e => fetchSeats(JSON.parse(e.data).revision));
  stream.onerror = async () => {
    if (stream.readyState !== EventSource.CLOSED) return; // the browser reconnects by itself
    await pause(jitter(3000));
    followStream();
  };
}

// Actions of this buyer.

// heldSeat returns a seat's entry in the list of reserved seats. seats.html has the same.
function heldSeat(seat) {
  const types = seat.add_on ? [] : seat.price_types || tierOf(seat.index).price_types || [], label = name(seat.index);
  const row = venue.rowOf[seat.index], at = { row: seat.row, seat: seat.number };
  const place = !seat.row ? row.section.name : row.named ? t('{row}, seat {seat}', at) : t('Row {row}, seat {seat}', at);
  const entry = el('li', { 'data-seat': seat.index }, el('span', {}, el('strong', {}, place), el('small', {}, seat.row ? row.section.name + viewNote(seat.index) : '')));
  if (types.length > 1 && types.some(type => type.name === seat.price_type)) {
    entry.append(el('select', { 'aria-label': t('Ticket type for {seat}', { seat: label }) },
      ...types.map(type => new Option(`${price(type.price_minor)} · ${$(`[data-type="${type.index}"]`)?.textContent ?? type.name}`, type.index, false, type.name === seat.price_type))));
  }
  if (!seat.add_on) entry.append(el('button', { type: 'button', class: 'remove', 'aria-label': t('Remove {seat}', { seat: label }) }, '×'));
  return entry;
}

function setHold(h) {
  const before = [...venue.mine], seats = (h?.seats || []).filter(s => sectionOf(s.index)), list = $('#held-units');
  const focused = list.contains(document.activeElement) && document.activeElement;
  hold = h?.id || '';
  venue.mine.clear();
  for (const u of before) venue.states[u] = AVAILABLE;
  for (const s of seats) {
    venue.states[s.index] = HELD;
    if (!s.add_on) venue.mine.add(s.index);
  }
  update([...before, ...venue.mine]);
  const entry = focused && focused.closest('li').dataset.seat;
  list.replaceChildren(...seats.map(heldSeat));
  $('#held').hidden = !h;
  if (focused) ($(`[data-seat="${entry}"] select`, list) || $('.remove', list) || $('.plan')).focus({ preventScroll: true });
  if (h) $('#held-total').textContent = price(h.amount.amount_minor);
  const added = $(`[data-seat="${[...venue.mine].find(u => !before.includes(u))}"]`, list);
  if (added) list.scrollTo(added.offsetLeft + added.offsetWidth + 16 - list.clientWidth, added.offsetTop + added.offsetHeight - list.clientHeight);
  document.dispatchEvent(new CustomEvent('holdfast:hold', { detail: h }));
}

// Changes of the hold wait for each other, so that no quick tap is lost.
let last = Promise.resolve();
const inTurn = action => { last = last.then(action).catch(reportError); };

async function send(method, path, body) {
  const id = newKey();
  let r = await api(method, path, body, id);
  if (undecided(r)) {
    await pause(800);
    r = await api(method, path, body, id); // the same Idempotency-Key: the request takes effect once
  }
  if (['session_required', 'buyer_has_hold', 'hold_expired', 'hold_unknown', 'hold_released', 'hold_in_payment'].includes(r.body.error?.code)) location.reload();
  return r;
}

// A choice that leaves a single seat empty is refused, but its next seat may mend that. Until then it is only drawn.
let unfinished;
const singleSeat = t('This would leave a single seat empty. Choose that one too, or other seats.');

// reserve makes the hold consist of the wanted seats; changed are those that the buyer just added or removed.
async function reserve(wanted, changed) {
  const release = !wanted.length, body = release ? undefined : { seats: wanted };
  if (body && (fields.accessible?.checked || [...venue.mine].some(u => venue.access[u]))) body.accessible = true;
  if (body && fields.code?.value) body.code = fields.code.value;
  venue.pending = [...venue.pending, changed[0]];
  update(changed);
  const r = release && !hold ? { ok: true, body: {} } : await send(release ? 'DELETE' : hold ? 'PATCH' : 'POST', hold ? `/api/v1/holds/${hold}` : `${base}/holds`, body);
  const { code, unavailable_seats: unavailable = [], alternatives = [] } = r.body.error || {};
  const drawn = venue.pending;
  unfinished = code === 'seat_orphaned' && wanted;
  venue.pending = unfinished ? [...wanted, ...venue.mine].filter(u => wanted.includes(u) !== venue.mine.has(u)) : [];
  for (const u of unavailable) venue.states[u] = Math.max(venue.states[u], HELD);
  update([...drawn, ...changed, ...unavailable]);
  if (r.ok) {
    dismiss();
    setHold(release ? null : r.body);
    const now = { seats: names(changed), count: venue.mine.size, total: $('#held-total').textContent };
    return announce(release ? t('You have no reserved seats now.') : venue.mine.has(changed[0])
      ? t('Reserved: {seats}. You have {count} reserved, total {total}.', now)
      : t('Removed: {seats}. You have {count} reserved, total {total}.', now));
  }
  if (code === 'seat_restricted' && !body.accessible && changed.some(u => venue.access[u])) {
    return say(t('This space is reserved for wheelchair users and their companions.'), t('We need a wheelchair space'), () => {
      fields.accessible.checked = true;
      update();
      inTurn(() => reserve(wanted, changed));
    });
  }
  const why = unavailable.length ? t('Just reserved by another buyer: {seats}.', { seats: names(unavailable) }) : unfinished ? singleSeat : errorMessage(r);
  if (!alternatives.length) return say(why);
  say(`${why} ${t('Nearest available: {seats}.', { seats: names(alternatives) })}`, t('Reserve these instead'),
    () => inTurn(() => reserve(alternatives, alternatives))); // they replace the whole choice
}

const readOnly = 'readonly' in root.dataset;
const notYet = () => say(root.dataset.readonly ? t('These seats are allocated by ballot.') : t('You can choose seats when it\'s your turn.'));

function press(u) {
  if (readOnly) return notYet();
  inTurn(() => {
    const mine = unfinished || [...venue.mine];
    const box = sectionOf(u).whole && sectionOf(u).rows.flatMap(row => [...row.units]);
    const together = box ? box.filter(m => venue.states[m] === AVAILABLE || mine.includes(m)) : [u];
    if (mine.includes(u)) return reserve(mine.filter(m => !together.includes(m)), together);
    if (venue.states[u] !== AVAILABLE && !venue.mine.has(u)) return announce(`${name(u)}: ${stateOf(u)[1]}`);
    if (mine.length + together.length > perHold) return say(t('Limit: {count} seats at a time. Remove a seat first.', { count: perHold }));
    return reserve([...mine, ...together], together);
  });
}

async function setPriceType(index, select) {
  const type = tierOf(index).price_types.find(type => type.index === Number(select.value)) || select.selectedOptions[0].dataset;
  const r = await send('POST', `/api/v1/holds/${hold}/price-types`, { seats: [{ index, price_type: type.name }] });
  if (r.ok) {
    setHold(r.body);
    return announce(t('Total: {total}', { total: $('#held-total').textContent }));
  }
  say(errorMessage(r));
  const known = await api('GET', `/api/v1/holds/${hold}`);
  if (known.ok) setHold(known.body);
}

// choose limits the search for the best seats to a section.
function choose(s) {
  dismiss();
  root.classList.remove('listing');
  $('#show-list').setAttribute('aria-expanded', false);
  if (fields.section) fields.section.value = s?.index ?? '';
  for (const a of $$('.sections a')) a.setAttribute('aria-current', Number(a.dataset.section) === s?.index);
  if (!s?.general) return;
  if (readOnly) return notYet();
  if (!s.available) return say(`${s.name}: ${availability(s)}`);
  say(t('{section} has no numbered seats. A ticket costs {price}.', { section: s.name, price: price(venue.tiers[s.tier].price_minor) }),
    t('Reserve {tickets}', { tickets: fields.count.selectedOptions[0].text }), () => $('.find button', form).click());
}

function open(s, options) {
  choose(s);
  if (!s) map.showAll();
  else if (!s.general) map.showSection(s, options);
}

root.addEventListener('click', e => {
  const on = selector => e.target.closest(selector);
  if (on('#show-list')) on('#show-list').setAttribute('aria-expanded', root.classList.toggle('listing'));
  else if (on('.dismiss')) dismiss();
  else if (!map) return;
  else if (on('.remove')) press(Number(on('li').dataset.seat));
  else if (unfinished && on('#held a')) {
    e.preventDefault();
    say(singleSeat);
  } else if (on('[data-zoom]')) Number(on('[data-zoom]').dataset.zoom) ? map.zoomBy(on('[data-zoom]').dataset.zoom) : map.showAll();
  else if (on('[data-section]')) {
    e.preventDefault();
    open(venue.sections[on('[data-section]').dataset.section], { focus: true });
  }
});
root.addEventListener('change', ({ target }) => {
  if (!map || target === fields.code) return;
  if (target.closest('#held')) return inTurn(() => setPriceType(Number(target.closest('li').dataset.seat), target));
  if (target === fields.section) return open(venue.sections[target.value], {});
  dismiss();
  update();
  $('.sections').append(...venue.sections.filter(s => s.listed).sort((a, b) => !a.available - !b.available).map(s => s.listed.closest('li')));
  // The search for the best seats must not be limited to a section that the new filter rules out.
  if (venue.sections[fields.section?.value]?.available === 0) open();
  announce(stock(venue.drawn.reduce((n, s) => n + s.available, 0)));
});

const [plan, seats] = await Promise.all([load('/map'), load('/seats')]);
if (plan && seats) {
  venue = readVenue(plan);
  venue.stockShown = 'stockHidden' in root.dataset ? perHold : Infinity;
  setStates(seats);
  $('#restricted-view').hidden = !venue.restricted.size;
  for (const entry of $$('#held-units li:has(.remove)')) if (sectionOf(entry.dataset.seat)) venue.mine.add(Number(entry.dataset.seat));
  // The page has the names in the buyer's language.
  for (const e of $$('[data-available]')) Object.assign(venue.sections[e.dataset.available] || {}, { listed: e, name: e.previousElementSibling.textContent });
  for (const e of $$('.chip small')) Object.assign(venue.tiers[e.closest('label').control.value] || {}, { name: e.textContent });
  $$('.venue .shape').forEach((e, i) => Object.assign(venue.shapes[i] || {}, e.dataset));
  for (const shape of venue.shapes) shape.text = { Stage: t('Stage'), Field: t('Field') }[shape.text] || shape.text;
  if (venue.stage) $('.to-stage span').textContent = venue.stage.text;
  update();
  map = newMap($('.plan'), venue, { note, tip, describe, press, choose, leave: () => choose() });
  const first = venue.sections[fields.section?.value] || sectionOf([...venue.mine][0]);
  if (first?.points && !first.general) map.showSection(first, { jump: true });
  followStream();
  document.body.dataset.ready = 'seats';
}
