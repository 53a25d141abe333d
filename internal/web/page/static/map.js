// Moves and zooms the seat map by touch, mouse, wheel and keyboard. The image is a canvas. When seats are large enough
// to press, each one in view also gets an invisible button, for the keyboard and for screen readers.
import { $, el } from './live.js';
import { around, AVAILABLE, overlap, PITCH } from './venue.js';
import { endOf, newPainter } from './paint.js';

const SCALE_MAX = 2, SEAT_SCALE = 1.04; // CSS pixels for one unit; from SEAT_SCALE on, a seat is large enough for a finger
const DIRECTIONS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
const clamp = (value, low, high) => Math.min(Math.max(value, low), high);

// newMap shows the venue in the element plan. The page supplies texts, and is told of the buyer's actions:
// note(section), tip(seat, section), describe(button, seat), press(seat), choose(section), leave().
export function newMap(plan, venue, page) {
  const { x, y } = venue, painter = newPainter($('canvas', plan), venue, page.note);
  const [layer, letters, pointer, tip] = ['.seat-layer', '.letters', '.to-stage', '.tip'].map(name => $(name, plan));
  const view = { scale: 1, x: 0, y: 0, width: 0, height: 0 }, buttons = new Map(), calm = matchMedia('(prefers-reduced-motion: reduce)');
  let changed = [], frame = 0, motion, settling, whole = true, current;

  const onScreen = ([px, py]) => [px * view.scale + view.x, py * view.scale + view.y];
  const inVenue = ([px, py]) => [(px - view.x) / view.scale, (py - view.y) / view.scale];
  const inView = inset => [...inVenue([inset, inset]), ...inVenue([view.width - inset, view.height - inset])];
  const within = (box, [px, py]) => overlap(box, [px, py, px, py]);
  const middle = () => [view.width / 2, view.height / 2];
  const tools = () => view.width < 700 ? 56 : 0; // the height that the buttons take from a narrow map
  const fit = ([l, t, r, b], margin) => Math.min((view.width - 2 * margin) / (r - l + 80), (view.height - 2 * margin - tools()) / (b - t + 50), 1.5);
  const centre = ([l, t, r, b]) => [(l + r) / 2, (t + b) / 2];
  const smallest = () => Math.max(fit(venue.box, view.width < 600 ? 6 : 24), 1e-4);
  const put = (element, [px, py]) => { element.style.translate = `${Math.round(px)}px ${Math.round(py)}px`; };

  // viewOf returns the view that has a point of the venue at a point of the screen, as far as the venue stays in sight.
  function viewOf(scale, point, at = middle()) {
    scale = clamp(scale, smallest(), SCALE_MAX);
    const [px, py] = [view.width, view.height].map((size, i) => {
      const [low, high] = [venue.box[i] * scale, venue.box[i + 2] * scale];
      const slack = Math.max(0, high - low - size) / 2 + Math.min(size / 2.5, (scale / smallest() - 1) * size), centred = (size - i * tools() - low - high) / 2;
      return clamp(at[i] - point[i] * scale, centred - slack, centred + slack);
    });
    return { scale, x: px, y: py };
  }

  function setView(next) {
    Object.assign(view, next);
    whole = view.scale <= smallest();
    tip.hidden = true;
    // Moving a thousand buttons costs more than painting the map, so they rest while it moves.
    if (fingers.size || !$(':focus-visible', layer)) layer.style.contentVisibility = 'hidden';
    settle();
    redraw();
  }

  function settle() {
    clearTimeout(settling);
    settling = setTimeout(() => fingers.size ? settle() : placeButtons(), 250);
  }

  function redraw() {
    frame ||= requestAnimationFrame(now => {
      motion?.(now);
      frame = 0;
      draw();
      if (motion) redraw();
    });
  }

  function draw() {
    painter.show(view, changed);
    changed = [];
    layer.style.transform = `translate(${view.x}px,${view.y}px) scale(${view.scale})`;
    placeLetters();
    $('.key', plan.parentNode).hidden = painter.showsSeats(view.scale);
    pointer.hidden = !venue.stage || overlap(venue.stage.box, inView(10)) && within(inView(10), venue.stage.label);
    if (pointer.hidden) return;
    const [dx, dy] = onScreen(venue.stage.label).map((n, i) => n - middle()[i]);
    const reach = Math.min((view.width / 2 - 90) / Math.abs(dx), (view.height / 2 - (dy > 0 ? 80 : 26)) / Math.abs(dy));
    put(pointer, besideNames([view.width / 2 + dx * reach, view.height / 2 + dy * reach]));
    pointer.firstChild.style.rotate = `${Math.atan2(dx, -dy)}rad`;
  }

  // besideNames moves the pointer to the stage sideways if it would cover the name of a section.
  function besideNames([px, py]) {
    if (painter.showsSeats(view.scale)) for (const s of venue.drawn) if (!s.general && overlap(s.box, inView(-40))) {
      const [at, width] = painter.nameAt(s), [nx, ny] = onScreen(at), gap = width / 2 + 54;
      if (Math.abs(px - nx) < gap && Math.abs(py - ny) < 24) px = nx + (nx > view.width / 2 ? -gap : gap);
    }
    return [px, py];
  }

  // placeLetters labels, at the edge of the screen, each row whose own labels are out of view.
  function placeLetters() {
    const box = inView(14), seen = inView(6), spans = letters.children;
    let n = 0;
    if (view.scale * PITCH >= 14) for (const row of venue.rowsIn(box)) {
      const [a, b] = [0, 1].map(side => endOf(venue, row, side));
      if (row.table || within(seen, a) || within(seen, b)) continue;
      const axis = Number(Math.abs(b[1] - a[1]) > Math.abs(b[0] - a[0])), line = [a, ...Array.from(row.units, u => [x[u], y[u]]), b];
      if (a[axis] > b[axis]) line.reverse();
      const first = line.findIndex(p => within(box, p));
      if (first < 1 || !within(box, line[first + 2] || line[first])) continue;
      const [inside, outside] = [line[first], line[first - 1]];
      const part = Math.min(...[0, 1].map(i => (clamp(outside[i], box[i], box[i + 2]) - inside[i]) / (outside[i] - inside[i] || NaN)).filter(Number.isFinite));
      const span = spans[n++] || letters.appendChild(el('span'));
      if (span.textContent !== row.label) span.textContent = row.label;
      put(span, onScreen(inside.map((v, i) => v + (outside[i] - v) * part)));
    }
    while (spans.length > n) letters.lastChild.remove();
  }

  // placeButtons gives each seat in view its button. Buttons that stay are kept, so that none loses the focus.
  function placeButtons() {
    const box = inView(8), wanted = new Set();
    if (view.scale >= 0.96) for (const row of venue.rowsIn(box)) for (const u of row.units) if (within(box, [x[u], y[u]])) wanted.add(u);
    for (const [u, button] of buttons) if (!wanted.has(u)) {
      if (button === document.activeElement) plan.focus({ preventScroll: true });
      button.remove();
      buttons.delete(u);
    }
    layer.style.contentVisibility = '';
    let previous;
    for (const u of wanted) {
      if (!buttons.has(u)) {
        const button = el('button', { type: 'button', tabindex: -1, 'data-u': u });
        button.style.cssText = `left:${x[u]}px;top:${y[u]}px`;
        page.describe(button, u);
        buttons.set(u, button);
        if (previous) previous.after(button);
        else layer.prepend(button);
      }
      previous = buttons.get(u);
    }
  }

  // fly moves to a view, and then calls done.
  function fly(to, done, jump = calm.matches) {
    const from = { ...view }, start = performance.now();
    motion = now => {
      const time = jump ? 1 : clamp((now - start) / 320, 0, 1), part = 1 - (1 - time) ** 3;
      setView(Object.fromEntries(Object.entries(to).map(([key, end]) => [key, end + (from[key] - end) * (1 - part)])));
      if (time < 1) return;
      motion = null;
      draw();
      placeButtons();
      done?.();
    };
    if (jump) motion();
    else redraw();
  }

  const zoom = (factor, at = middle()) => viewOf(view.scale * factor, inVenue(at), at);
  const moved = (dx, dy) => viewOf(view.scale, inVenue(middle()), [view.width / 2 + dx, view.height / 2 + dy]);
  const showAll = jump => fly(viewOf(0, centre(venue.box)), page.leave, jump);

  // bestNear returns the seat at which a buyer starts: their own, or else a matching one near a point.
  const bestNear = (box, [px, py], only) => venue.nearest(box, u => only && venue.rowOf[u].section !== only ? Infinity
    : Math.hypot(x[u] - px, y[u] - py) + (venue.mine.has(u) ? 0 : venue.match[u] ? 1e6 : venue.states[u] === AVAILABLE ? 2e6 : 3e6));

  // showSection zooms to a section. If that does not fit, the point at is shown, or else the seat at which to start.
  function showSection(s, { at, focus, jump }) {
    const scale = Math.max(Math.min(fit(s.box, 30), 1.4), SEAT_SCALE), first = s.rows[0].units;
    const u = bestNear(s.box, at || [x[first[first.length >> 1]], y[first[first.length >> 1]]], s);
    const point = [view.width, view.height].map((size, i) => {
      const spare = Math.max(0, (s.box[i + 2] - s.box[i]) / 2 + 50 - (size / 2 - 20) / scale), half = centre(s.box)[i];
      return clamp((at || [x[u], y[u]])[i], half - spare, half + spare);
    });
    fly(viewOf(scale, point), () => focus && focusSeat(u), jump);
  }

  // reveal moves the map just enough to show a seat with its neighbours.
  function reveal(u) {
    const at = onScreen([x[u], y[u]]), to = [view.width, view.height].map((size, i) => clamp(at[i], Math.min(70, size / 2), Math.max(size - 70, size / 2)));
    if (to[0] !== at[0] || to[1] !== at[1]) fly(viewOf(view.scale, [x[u], y[u]], to), null, true);
  }

  function focusSeat(u) {
    if (u === undefined) return;
    if (view.scale < 0.96) fly(viewOf(SEAT_SCALE, [x[u], y[u]]), null, true);
    reveal(u);
    placeButtons();
    buttons.get(u)?.focus({ preventScroll: true });
  }

  function neighbour(from, [right, down]) {
    return venue.nearest(around(x[from], y[from], 800), u => {
      const dx = x[u] - x[from], dy = y[u] - y[from], ahead = dx * right + dy * down;
      return ahead > PITCH / 3 ? ahead + 2 * Math.abs(right ? dy : dx) : Infinity;
    });
  }

  // Input.

  const placeOf = e => {
    const { left, top } = plan.getBoundingClientRect();
    return [e.clientX - left, e.clientY - top];
  };

  // targetAt returns the seat, if it is large enough to hit, and the section at a point of the screen.
  function targetAt(at, finger) {
    const [px, py] = inVenue(at), reach = view.scale * PITCH >= (finger ? 20 : 10) ? 18 : 0;
    const seat = venue.nearest(around(px, py, reach), u => {
      const far = Math.hypot(x[u] - px, y[u] - py);
      return far < reach ? far : Infinity;
    });
    return [seat, venue.rowOf[seat]?.section || painter.sectionAt(px, py)];
  }

  function showTip(seat, section, at) {
    const lines = section && page.tip(seat, section);
    tip.hidden = !lines;
    if (!lines) return;
    tip.replaceChildren(el('strong', {}, lines[0]), lines[1]);
    const [px, py] = seat === undefined ? at : onScreen([x[seat], y[seat]]), half = tip.offsetWidth / 2 + 6;
    put(tip, [clamp(px, half, view.width - half), py < 90 ? py + 52 : py - 48]);
  }

  const fingers = new Map(); // the place of each pointer that is down
  let travelled = 0, speed = [0, 0], movedAt = 0, finger = false;
  const grip = () => {
    const [a, b = a] = fingers.values();
    return { at: [(a[0] + b[0]) / 2, (a[1] + b[1]) / 2], span: Math.hypot(a[0] - b[0], a[1] - b[1]) };
  };
  plan.addEventListener('pointerdown', e => {
    if (e.button) return;
    if (e.isPrimary) fingers.clear();
    travelled = fingers.size ? 99 : 0;
    fingers.set(e.pointerId, placeOf(e));
    [motion, speed, finger] = [null, [0, 0], e.pointerType !== 'mouse'];
  });
  plan.addEventListener('pointermove', e => {
    if (!e.buttons) fingers.delete(e.pointerId); // released outside the map
    if (!fingers.has(e.pointerId)) {
      const [seat, section] = targetAt(placeOf(e));
      plan.classList.toggle('over', seat === undefined ? Boolean(section) && (section.general || view.scale < SEAT_SCALE) : venue.states[seat] === AVAILABLE || venue.mine.has(seat));
      return showTip(seat, plan.matches('.over') || seat !== undefined ? section : null, placeOf(e));
    }
    const before = grip();
    fingers.set(e.pointerId, placeOf(e));
    const { at, span } = grip(), step = at.map((n, i) => n - before.at[i]);
    if ((travelled += Math.hypot(...step)) < 8) return; // still a tap
    plan.setPointerCapture(e.pointerId);
    speed = step.map((n, i) => fingers.size > 1 ? 0 : 0.6 * n / Math.max(e.timeStamp - movedAt, 8) + 0.4 * speed[i]);
    movedAt = e.timeStamp;
    setView(viewOf(view.scale * (span && before.span ? span / before.span : 1), inVenue(before.at), at));
  });
  for (const name of ['pointerup', 'pointercancel']) plan.addEventListener(name, e => {
    if (!fingers.delete(e.pointerId) || fingers.size || travelled < 8 || calm.matches || e.timeStamp - movedAt > 60) return;
    let last = performance.now();
    motion = now => { // the map glides on
      const ms = clamp(now - last, 0, 50);
      setView(moved(speed[0] * ms, speed[1] * ms));
      [last, speed] = [now, speed.map(n => n * 0.995 ** ms)];
      if (Math.hypot(...speed) < 0.03) motion = null;
    };
    redraw();
  });
  plan.addEventListener('pointerleave', () => { tip.hidden = true; });
  plan.addEventListener('wheel', e => {
    e.preventDefault();
    motion = null;
    // A pinch on a touchpad arrives as a wheel with the control key, in smaller steps.
    setView(zoom(Math.exp(clamp(-e.deltaY * (e.deltaMode ? 0.05 : e.ctrlKey ? 0.01 : 0.002), -0.4, 0.4)), placeOf(e)));
  }, { passive: false });

  plan.addEventListener('click', e => {
    if (e.detail && travelled >= 8) return;
    const own = e.target.dataset.u, at = placeOf(e), [seat, section] = own ? [Number(own)] : targetAt(at, finger);
    tip.hidden = true;
    if (seat !== undefined) {
      whole = false;
      page.press(current = seat);
    } else if (section?.general) page.choose(section);
    else if (section && view.scale < SEAT_SCALE) {
      page.choose(section);
      showSection(section, { at: inVenue(at) });
    } else if (e.detail === 2) fly(zoom(2, at));
  });

  plan.addEventListener('focusin', ({ target }) => {
    if (!target.dataset.u || fingers.size || !target.matches(':focus-visible')) return;
    reveal(current = Number(target.dataset.u));
    showTip(current, venue.rowOf[current].section);
  });
  plan.addEventListener('focusout', () => { tip.hidden = true; });
  plan.addEventListener('keydown', e => {
    const seat = e.target.dataset.u && Number(e.target.dataset.u), direction = DIRECTIONS[e.key], factor = { '+': 1.5, '=': 1.5, '-': 1 / 1.5 }[e.key];
    if (e.ctrlKey || e.metaKey || e.altKey) return;
    if (factor) fly(zoom(factor, seat >= 0 ? onScreen([x[seat], y[seat]]) : middle()));
    else if (e.key === 'Escape') showAll();
    else if (seat >= 0 && direction) focusSeat(neighbour(seat, direction));
    else if (seat >= 0 && (e.key === 'Home' || e.key === 'End')) focusSeat(venue.rowOf[seat].units.at(e.key === 'End' ? -1 : 0));
    else if (direction) fly(moved(-120 * direction[0], -120 * direction[1]));
    else return;
    e.preventDefault();
  });
  // On release, so that a key that is held down does not also press the seat.
  plan.addEventListener('keyup', e => {
    if (e.key === 'Enter' && e.target === plan) focusSeat(buttons.has(current) ? current : bestNear(inView(0), venue.stage?.label || inVenue(middle())));
  });

  function resize() {
    if (view.width === plan.clientWidth && view.height === plan.clientHeight || !plan.clientWidth) return;
    // The seats stay under the buyer's finger when something above the map comes or goes.
    const top = plan.getBoundingClientRect().top + scrollY;
    view.x += (plan.clientWidth - view.width) / 2; // the middle stays when the phone is turned
    Object.assign(view, { width: plan.clientWidth, height: plan.clientHeight, y: view.y + (view.top ?? top) - top, top });
    if (whole) return fly(viewOf(0, centre(venue.box)), null, true);
    if (current !== undefined && buttons.has(current)) reveal(current);
    draw();
    placeButtons();
  }
  resize();
  new ResizeObserver(resize).observe(plan);
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => {
    painter.readStyle();
    redraw();
  });

  // update shows the new state of some sections.
  function update(sections) {
    const seen = inView(-30), boxes = sections.map(s => s.box).filter(box => overlap(box, seen));
    changed = boxes.length + changed.length > 6 ? [seen] : [...changed, ...boxes];
    for (const [u, button] of buttons) if (sections.includes(venue.rowOf[u].section)) page.describe(button, u);
    redraw();
  }
  return { update, showSection, showAll, zoomBy: factor => fly(zoom(factor)) };
}
