// The seat map: draws the hall, or one section, as SVG and updates it from the event stream. A click reserves a seat, arrow keys
// move between seats. Each state and each price category has its own shape and label, not only a colour.
import { $, $$, announce, api, count, el, errorMessage, jitter, money, newKey, pause, retryAfter, t, undecided } from './live.js';

const root = $('#seats'), base = `/api/v1/events/${root.dataset.event}`, perHold = Number(root.dataset.perHold) || 64;
const FREE = 0, HELD = 1, SOLD = 3, PITCH = 34, UNIT = PITCH / 25, MARGIN = 48, SEATS_AT_ONCE = 3000;
let map, states = [], revision = 0, hold = root.dataset.hold || '', mine = new Set(), zoom = 1, fit = 1, whole = false, busy = false;
for (const u of (root.dataset.held || '').split(',')) if (u) mine.add(Number(u));

const escaped = text => text.replace(/[&<>"]/g, c => `&#${c.charCodeAt(0)};`);

// locate returns a seat's section, row, label and tier.
function locate(u) {
  for (const s of map.sections) for (const row of s.rows) {
    const i = row.indexes?.indexOf(u) ?? u - row.first;
    if (i >= 0 && i < row.seats) return { s, row, i, number: row.labels?.[i] ?? row.number + i, tier: row.tiers?.[i] ?? row.tier };
  }
}

const indexOf = (row, position) => row.indexes?.[position] ?? row.first + position;
const isExtra = u => map.tiers[locate(u).tier].extra;

function name(u) {
  const { s, row, number } = locate(u);
  return s.general ? s.name : t('{section}, row {row}, seat {seat}', { section: s.name, row: row.label, seat: number });
}
const price = tier => money(map.tiers[tier].price_minor, root.dataset);

// isAccessible reports whether a seat is a wheelchair space, or a companion's seat beside one.
function isAccessible(u) {
  const { row, i } = locate(u);
  return row.wheelchairs?.includes(i) || row.companions?.includes(i);
}

// Drawing.

const SHAPES = ['<circle class="s" r="14"/>', '<rect class="s" x="-13" y="-13" width="26" height="26" rx="4"/>',
  '<path class="s" d="M-7.5-13h15L15 0 7.5 13h-15L-15 0z"/>', '<path class="s" d="M-13 13V-1a13 13 0 0 1 26 0v14z"/>'];
const WHEELCHAIR = '<path class="icon" d="M-2-8v7h6l3 6M-4-3a5.5 5.5 0 1 0 7 8"/>';

function glyph(u, { row, i, number, tier }) {
  const wheelchair = row.wheelchairs?.includes(i), companion = row.companions?.includes(i);
  if (mine.has(u)) return ['mine', '<circle class="s" r="14"/><path d="M-6 0l4 4 8-8"/>', t('your seat, press to remove it')];
  if (states[u] === FREE) {
    const text = `<text y="4.5" class="${companion ? 'companion ' : ''}${String(number).length > 3 ? 'long' : ''}">${escaped(String(number))}</text>`;
    return ['free t' + tier % 8, SHAPES[(tier + (tier >> 3)) % 4] + (wheelchair ? WHEELCHAIR : text),
      wheelchair ? t('wheelchair space') : companion ? t('seat for a companion of a wheelchair user') : t('available')];
  }
  if (states[u] < SOLD) return ['held', '<circle class="s" r="12"/>', t('reserved by another buyer')];
  return ['sold', '<path d="M-5 -5l10 10M5 -5l-10 10"/>', t('not available')];
}

// renderSeat sets a seat's shape and label.
function renderSeat(g) {
  const u = Number(g.dataset.u), seat = locate(u), [kind, inside, what] = glyph(u, seat);
  const set = (key, value) => g.setAttribute(key, value);
  set('class', `seat ${kind}`);
  set('aria-pressed', mine.has(u));
  set('aria-disabled', kind === 'held' || kind === 'sold');
  const label = t('Row {row}, seat {seat}, {tier}, {price}, {state}', { row: seat.row.label, seat: seat.number, tier: map.tiers[seat.tier].name, price: price(seat.tier), state: what });
  set('aria-label', label);
  g.innerHTML = `<rect x="-17" y="-17" width="34" height="34" rx="6"/>${inside}`;
}

function redraw(u) {
  $$(`[data-u="${u}"]`).forEach(renderSeat);
}

// place returns the positions of a section's seats: those of the plan, or rows one behind the other.
function place(s) {
  const spaces = row => row.seats + (row.aisles?.length || 0); // an aisle is as wide as a seat
  const widest = Math.max(...s.rows.map(spaces));
  return s.rows.map((row, i) => {
    let aisles = 0;
    return Array.from({ length: row.seats }, (_, n) => {
      aisles += row.aisles?.includes(n) || 0;
      return row.x ? [row.x[n] * UNIT, row.y[n] * UNIT] : [(n + aisles + (widest - spaces(row)) / 2) * PITCH, i * PITCH];
    });
  });
}

// hallSVG draws sections, and the stage and other shapes of the plan.
function hallSVG(sections, shapes) {
  const placed = sections.map(place), outlines = shapes.map(shape => shape.points.map(([x, y]) => [x * UNIT, y * UNIT]));
  let [left, top, right, bottom] = [Infinity, Infinity, -Infinity, -Infinity], drawnRows = 0;
  for (const [x, y] of [...placed.flat(2), ...outlines.flat()]) [left, top, right, bottom] = [Math.min(left, x), Math.min(top, y), Math.max(right, x), Math.max(bottom, y)];
  const point = ([x, y]) => `${(x - left + MARGIN).toFixed(1)} ${(y - top + MARGIN / 2).toFixed(1)}`;
  const text = (kind, [x, y], label) => `<text class="${kind}" transform="translate(${point([x, y + 5])})">${escaped(label)}</text>`;
  const areas = outlines.map((outline, i) => {
    const middle = [0, 1].map(axis => (Math.min(...outline.map(p => p[axis])) + Math.max(...outline.map(p => p[axis]))) / 2);
    return `<path class="stage" d="M${outline.map(point).join('L')}Z"/>${text('stage-name', middle, shapes[i].text || '')}`;
  });
  const rows = sections.map((s, k) => `<g role="group" aria-label="${t('Seats of {section}', { section: escaped(s.name) })}" data-of="${s.index}">${s.rows.map((row, i) => {
    const at = placed[k][i], last = at.length - 1, id = drawnRows++;
    const beyond = (end, next) => { // places the row label just past the last seat
      const [dx, dy] = next ? [end[0] - next[0], end[1] - next[1]] : [end === at[0] ? -1 : 1, 0], far = 27 / (Math.hypot(dx, dy) || 1);
      return [end[0] + dx * far, end[1] + dy * far];
    };
    const seats = at.map(([x, y], n) => `<g data-u="${indexOf(row, n)}" data-row="${id}" data-x="${x}" data-y="${y}" transform="translate(${point([x, y])})" role="button" tabindex="-1"></g>`);
    const label = (end, next) => text('row-name', beyond(end, next), row.label);
    for (const n of row.aisles || []) seats.push(text('row-name', [0, 1].map(axis => (at[n - 1][axis] + at[n][axis]) / 2), row.label));
    return `<g role="group" aria-label="${t('Row {row}', { row: escaped(row.label) })}">${label(at[0], at[1])}${seats.join('')}${label([...at[last]], at[last - 1])}</g>`;
  }).join('')}</g>`);
  return `<svg viewBox="0 0 ${right - left + 2 * MARGIN} ${bottom - top + MARGIN}" role="group" aria-labelledby="plan-h">${areas.join('')}${rows.join('')}</svg>`;
}

// setZoom zooms around the centre of the visible area.
function setZoom(factor) {
  const scroller = $('.plan'), hall = $('svg', scroller), box = hall.viewBox.baseVal, before = zoom;
  const middle = [scroller.scrollLeft + scroller.clientWidth / 2, scroller.scrollTop + scroller.clientHeight / 2];
  zoom = Math.min(2.2, Math.max(Math.min(fit, 0.5), zoom * factor));
  hall.setAttribute('width', box.width * zoom);
  hall.setAttribute('height', box.height * zoom);
  scroller.scrollTo(middle[0] * zoom / before - scroller.clientWidth / 2, middle[1] * zoom / before - scroller.clientHeight / 2);
}

// drawHall replaces the overview with individual seats: the whole hall if possible, otherwise one section.
function drawHall(s) {
  const scroller = $('.plan'), venue = $('svg.venue');
  $('#section').hidden = false;
  if (venue) venue.style.display = 'none';
  scroller.innerHTML = whole ? hallSVG(map.sections.filter(other => !other.general), map.shapes || []) : hallSVG([s], []);
  const seats = $$('[data-u]', scroller);
  seats.forEach(renderSeat);
  fit = (scroller.clientWidth - 4) / $('svg', scroller).viewBox.baseVal.width;
  ($('.mine', scroller) || $('.free', scroller) || seats[0])?.setAttribute('tabindex', '0');
}

// showHall shows the whole hall, provided that its seats would be large enough.
function showHall() {
  if (!whole) return false;
  const xs = [...map.sections.flatMap(s => s.general ? [] : s.rows.flatMap(row => row.x)), ...(map.shapes || []).flatMap(shape => shape.points.map(p => p[0]))];
  const width = (xs.reduce((a, b) => Math.max(a, b)) - xs.reduce((a, b) => Math.min(a, b))) * UNIT + 2 * MARGIN;
  if (PITCH * $('.sections').clientWidth / width < 20) return false;
  const height = $('svg.venue')?.getBoundingClientRect().height;
  drawHall();
  if (height) $('.plan').style.height = `${height}px`; // avoids a layout shift
  zoom = 1;
  const low = height ? Math.max((height - 60) / $('.plan svg').viewBox.baseVal.height, 20 / PITCH) : fit;
  setZoom(Math.min(1.25, fit, low));
  $('#plan-h').textContent = t('All sections');
  return true;
}

// showSection opens a section. With a height in pixels, the rest of the page stays where it is.
function showSection(index, height) {
  const s = map.sections[index], venue = $('svg.venue'), scroller = $('.plan');
  for (const a of $$('[data-section]')) a.setAttribute('aria-current', Number(a.dataset.section) === index);
  if ($('#best-section')) $('#best-section').value = s ? index : '';
  if (s?.general) {
    ($('#best-count') || $('#best-h'))?.focus();
    return announce(t('{section} has no numbered seats. Choose the number of tickets.', { section: s.name }));
  }
  if (!s && showHall()) return;
  if (!s) {
    $('#section').hidden = true;
    if (venue) venue.style.display = '';
    return $('#map-h').focus();
  }
  drawHall(s);
  scroller.style.height = height ? `${height}px` : '';
  const box = $(`[data-of="${index}"]`, scroller).getBBox(), title = $('#plan-h');
  zoom = 1;
  setZoom(Math.min(1.25, Math.max(0.8, (scroller.clientWidth - 4) / (box.width + 30))));
  scroller.scrollTo((box.x + box.width / 2) * zoom - scroller.clientWidth / 2, whole ? box.y * zoom - 60 : 0);
  title.textContent = s.name;
  title.focus({ preventScroll: true });
}

let countTimer;
function updateCounts() {
  clearTimeout(countTimer);
  countTimer = setTimeout(() => {
    const free = map.sections.map(() => [0, 0]); // per section: [regular, accessible]
    let left = 0;
    map.sections.forEach((s, i) => {
      for (const row of s.rows) for (let n = 0; n < row.seats; n++) {
        const accessible = row.wheelchairs && isAccessible(indexOf(row, n)) ? 1 : 0, state = states[indexOf(row, n)];
        free[i][accessible] += state === FREE;
        left += !accessible && !map.tiers[s.tier].extra && state < SOLD;
      }
    });
    free.forEach(([all, accessible], i) => {
      const n = left ? all : accessible; // accessible seats go on general sale once the rest is sold
      for (const e of $$(`[data-free="${i}"]`)) e.textContent = n ? t('{Free} available', { Free: count(n) }) : t('× none');
    });
  }, 300);
}

// Changes by other buyers.

const fetches = new Set(); // per pending fetch, the changes received meanwhile, which its response may lack

// fetchSeats reads the states of all seats at the given revision or later.
async function fetchSeats(least = 0) {
  const later = [];
  fetches.add(later);
  for (;;) {
    const r = await api('GET', `${base}/seats`);
    if (r.ok && r.body.revision >= least) {
      revision = r.body.revision;
      states = Uint8Array.from(r.body.states, c => c.charCodeAt(0) - 48);
      for (const change of later.filter(c => c.revision > r.body.revision)) apply(change);
      fetches.delete(later);
      $$('#section [data-u]').forEach(renderSeat);
      return updateCounts();
    }
    await pause(r.ok ? 300 : retryAfter(r, 3000));
  }
}

function apply(change) {
  for (const [u, state] of change.seats) states[u] = state;
  revision = change.revision;
}

function followStream() {
  const stream = new EventSource(`${base}/stream?from=${revision}`);
  stream.addEventListener('seats', e => {
    const change = JSON.parse(e.data);
    for (const later of fetches) later.push(change);
    apply(change);
    for (const [u] of change.seats) redraw(u);
    updateCounts();
  });
  stream.addEventListener('reset', e => fetchSeats(JSON.parse(e.data).revision));
  stream.onerror = async () => {
    if (stream.readyState !== EventSource.CLOSED) return; // the browser reconnects by itself
    await pause(jitter(3000));
    followStream();
  };
}

// Actions of this buyer.

function setHold(h) {
  const before = mine, units = (h?.seats || []).map(s => s.index ?? s);
  hold = h?.id || '';
  mine = new Set(units.filter(u => !isExtra(u)));
  for (const u of before) if (!mine.has(u)) states[u] = FREE;
  for (const u of units) states[u] = HELD;
  for (const u of new Set([...before, ...units])) redraw(u);
  $('#held').hidden = !hold;
  document.dispatchEvent(new CustomEvent('holdfast:hold', { detail: h }));
  if (!hold) return;
  $('#held-units').replaceChildren(el('ul', { class: 'units' }, ...units.map(u => el('li', {}, el('span', {}, `${name(u)} `, el('small', {}, isExtra(u) ? '' : map.tiers[locate(u).tier].name))))));
  $('#held-total').textContent = money(h.amount.amount_minor, root.dataset);
}

function showUnavailable(text, alternatives = [], kept = []) {
  const box = $('#unavailable'), [message, seats] = $$('span', box), button = $('button', box);
  box.hidden = false;
  message.textContent = text;
  seats.parentNode.hidden = !alternatives.length;
  seats.textContent = alternatives.map(name).join('; ');
  button.onclick = () => reserve([...kept, ...alternatives], alternatives);
  for (const u of alternatives) $(`.seat[data-u="${u}"]`)?.classList.add('alternative');
  box.scrollIntoView({ block: 'nearest' });
  announce(`${text} ${alternatives.length ? t('Nearest available:') + ' ' + seats.textContent : ''}`);
}

// reserve makes the hold consist of the wanted seats; changed are those that the buyer just added or removed.
async function reserve(wanted, changed) {
  if (busy) return;
  busy = true;
  const g = $(`.seat[data-u="${changed[0]}"]`), kept = wanted.filter(u => !changed.includes(u));
  g?.classList.add('pending');
  const release = !wanted.length, id = newKey(), path = hold ? `/api/v1/holds/${hold}` : `${base}/holds`;
  const method = release ? 'DELETE' : hold ? 'PATCH' : 'POST', body = release ? undefined : { seats: wanted };
  if (body && ($('#best-accessible')?.checked || [...mine].some(isAccessible))) body.accessible = true;
  if (body && $('#best-code')?.value) body.code = $('#best-code').value;
  let r = await api(method, path, body, id);
  if (undecided(r)) {
    await pause(800);
    r = await api(method, path, body, id); // the same Idempotency-Key: the request takes effect once
  }
  busy = false;
  g?.classList.remove('pending');
  if (r.ok) {
    $('#unavailable').hidden = true;
    setHold(release ? null : r.body.hold || r.body);
    return announce(release ? t('You have no reserved seats now.') : t(mine.has(changed[0]) ? t('Reserved: {seats}. You have {count} reserved, total {total}.') : t('Removed: {seats}. You have {count} reserved, total {total}.'),
      { seats: changed.map(name).join('; '), count: mine.size, total: $('#held-total').textContent }));
  }
  const { code, unavailable_seats: unavailable = [], alternatives } = r.body.error || {};
  if (['session_required', 'buyer_has_hold', 'hold_expired', 'hold_unknown', 'hold_released', 'hold_in_payment'].includes(code)) return location.reload();
  if (code === 'seat_restricted' && changed.some(isAccessible)) return showUnavailable(t('Wheelchair spaces and the seats beside them are for wheelchair users and their companions. If you need them, tick the box for a wheelchair space first.'));
  for (const u of unavailable) {
    states[u] = Math.max(states[u], HELD);
    redraw(u);
  }
  showUnavailable(unavailable.length ? t('Just reserved by another buyer: {seats}.', { seats: unavailable.map(name).join('; ') }) : errorMessage(r), alternatives, kept);
}

function press(u) {
  if ('readonly' in root.dataset) return announce(t('You can choose seats when it\'s your turn.'));
  if (mine.has(u)) return reserve([...mine].filter(m => m !== u), [u]);
  if (states[u] !== FREE) return announce(`${name(u)}: ${states[u] < SOLD ? t('reserved by another buyer') : t('not available')}`);
  if (mine.size >= perHold) return showUnavailable(t('Limit: {count} seats at a time. Remove a seat first.', { count: perHold }));
  reserve([...mine, u], [u]);
}

// makeTabStop makes the Tab key stop at this seat (roving tabindex).
function makeTabStop(seat) {
  $('[data-u][tabindex="0"]')?.setAttribute('tabindex', '-1');
  seat.setAttribute('tabindex', '0');
}

function neighbour(from, key) {
  const { x, y } = from.dataset, row = $$(`[data-row="${from.dataset.row}"]`);
  const towards = (right, down) => { // the nearest seat in this direction
    let best, least = Infinity;
    for (const seat of $$('.plan [data-u]')) {
      const dx = seat.dataset.x - x, dy = seat.dataset.y - y, ahead = dx * right + dy * down, far = ahead + 2 * Math.abs(right ? dy : dx);
      if (ahead > PITCH / 3 && far < least) [best, least] = [seat, far];
    }
    return best;
  };
  return { ArrowLeft: () => towards(-1, 0), ArrowRight: () => towards(1, 0), ArrowUp: () => towards(0, -1), ArrowDown: () => towards(0, 1),
    Home: () => row[0], End: () => row.at(-1) }[key]?.();
}

root.addEventListener('click', e => {
  const seat = e.target.closest('[data-u]'), section = e.target.closest('[data-section]'), tool = e.target.closest('[data-zoom]');
  if (seat) {
    makeTabStop(seat);
    press(Number(seat.dataset.u));
  } else if (section && map) {
    e.preventDefault();
    showSection(Number(section.dataset.section));
  } else if (tool) {
    if (Number(tool.dataset.zoom)) setZoom(tool.dataset.zoom);
    else showSection(-1);
  }
});
root.addEventListener('keydown', e => {
  const seat = e.target.closest('[data-u]');
  if (!seat) return;
  if (e.key === 'Enter' || e.key === ' ') {
    e.preventDefault();
    return press(Number(seat.dataset.u));
  }
  const next = neighbour(seat, e.key);
  if (!next) return;
  e.preventDefault();
  makeTabStop(next);
  next.focus();
});

let geometry;
while (!(geometry = await api('GET', `${base}/map`)).ok && geometry.status !== 404) await pause(retryAfter(geometry, 3000));
if (geometry.ok) {
  map = geometry.body;
  for (const s of map.sections) s.rows ??= (s.runs || []).map(run => ({ first: run.first, seats: run.count, tier: s.tier }));
  await fetchSeats();
  followStream();
  whole = map.units <= SEATS_AT_ONCE && map.sections.some(s => !s.general)
    && map.sections.every(s => s.general || s.rows.every(row => row.x));
  const section = new URLSearchParams(location.search).get('section');
  const height = $('svg.venue')?.getBoundingClientRect().height;
  if (section && map.sections[section]?.general === false) showSection(Number(section), height);
  else showHall();
  document.body.dataset.ready = 'seats';
}
