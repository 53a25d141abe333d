// Paints the venue on a canvas: sections from afar, seats from near. Each state and each price category has its own
// shape, not only a colour.
import { around, AVAILABLE, overlap, PITCH, SOLD } from './venue.js';

const SHAPES = ['M-10 0a10 10 0 1 0 20 0a10 10 0 1 0-20 0', 'M-5-9h10q4 0 4 4v10q0 4-4 4h-10q-4 0-4-4v-10q0-4 4-4',
  'M-5.5-9.5h11L11 0 5.5 9.5h-11L-11 0z', 'M-9.5 9V0a9.5 9.5 0 0 1 19 0v9z'];
const WHEELCHAIR = 'M-1.5-6v5h4.5l2 4.5M-3-2a4 4 0 1 0 5 6', TICK = 'M-4.5 0l3 3 6-6';
const FADE = { some: 0.55, few: 0.88 }; // how much of its colour a section loses as it fills up
const COLOURS = ['ground', 'surface', 'text', 'muted', 'border', 'on-tier', 'taken', 'stage', 't0', 't1', 't2', 't3', 't4', 't5', 't6', 't7'];

// endOf returns the place of a row's label, just beyond its first (side 0) or its last seat (side 1).
export function endOf({ x, y }, { units, table }, side) {
  if (table) return table;
  const end = units.at(-side), next = units.at(side ? -2 : 1) ?? end;
  const dx = end === next ? 2 * side - 1 : x[end] - x[next], dy = y[end] - y[next], far = 27 / (Math.hypot(dx, dy) || 1);
  return [x[end] + dx * far, y[end] + dy * far];
}

// newPainter returns the functions that paint. note(section) is the text below a section's name.
export function newPainter(canvas, venue, note) {
  const c = canvas.getContext('2d', { alpha: false }), { x, y } = venue, colour = {}, sprites = new Map();
  const pathOf = ({ points }) => new Path2D(`M${points.join(' ')}z`);
  for (const area of [...venue.shapes, ...venue.drawn, ...venue.drawn.flatMap(s => s.zones)]) area.path = pathOf(area);
  const seatCount = venue.drawn.reduce((n, s) => n + (s.general ? 0 : s.total), 0);
  let fonts, k, ox, oy, dpr; // device pixels for one unit, the position of the venue's origin, and for one CSS pixel
  const showsSeats = scale => scale * PITCH >= (seatCount > 3000 ? 10 : 5);

  function readStyle() {
    for (const name of COLOURS) {
      canvas.style.color = `var(--${name})`;
      colour[name] = getComputedStyle(canvas).color;
    }
    fonts = getComputedStyle(canvas).fontFamily;
    k = 0;
  }

  // sprite returns the image of a seat. Copying it is several times faster than filling its shape.
  function sprite(kind, tier, wheelchair) {
    const key = kind * 256 + tier * 2 + wheelchair;
    if (sprites.has(key)) return sprites.get(key);
    const image = document.createElement('canvas'), p = image.getContext('2d');
    image.width = image.height = 2 * Math.ceil(k * 12.5);
    p.setTransform(k, 0, 0, k, image.width / 2, image.width / 2);
    Object.assign(p, { lineWidth: 1.7, lineCap: 'round', lineJoin: 'round' });
    const fill = (name, path, size = 1) => {
      p.fillStyle = colour[name];
      p.scale(size, size);
      p.fill(new Path2D(path));
    };
    const stroke = (name, path) => {
      p.strokeStyle = colour[name];
      p.stroke(new Path2D(path));
    };
    const shape = SHAPES[(tier + (tier >> 3)) % 4], hue = 't' + tier % 8;
    [
      () => fill(hue, shape),
      () => { p.globalAlpha = 0.22; fill(hue, shape); p.globalAlpha = 1; },
      () => { p.setLineDash([2, 3.9]); p.scale(0.8, 0.8); stroke('border', SHAPES[0]); },
      () => fill('taken', SHAPES[0], 0.5),
      () => { fill('text', SHAPES[0], 1.2); stroke('surface', TICK); },
      () => { p.globalAlpha = 0.5; fill('text', SHAPES[0], 1.2); },
    ][kind]();
    if (wheelchair && kind < 2) stroke(kind ? 'text' : 'on-tier', WHEELCHAIR);
    sprites.set(key, image);
    return image;
  }

  function font(size, weight = 600) {
    c.font = `${weight} ${Math.round(size * 2) / 2}px ${fonts}`;
  }

  function write(text, [px, py], name, turn = 0) {
    c.fillStyle = colour[name];
    c.setTransform(Math.cos(turn), Math.sin(turn), -Math.sin(turn), Math.cos(turn), px * k + ox, py * k + oy);
    c.fillText(text, 0, 0);
  }

  // room returns the largest size of a font, in units, for which a box of so many ems is inside an area.
  function room(area, across, down) {
    const [px, py, w, h] = area.label, corners = [[-1, -1], [1, -1], [1, 1], [-1, 1]];
    const inside = size => corners.every(([i, j]) => c.isPointInPath(area.path, px + i * across * size / 2, py + j * down * size / 2));
    let size = Math.min(w / across, h / down);
    for (let tries = 12; tries && !inside(size); tries--) size *= 0.9;
    return size;
  }

  // writeInto writes a name as large as its area allows, with a second line if there is room.
  function writeInto(area, text, name, second = '') {
    if (area.second !== second) {
      c.resetTransform();
      font(20, 700);
      const [own, other] = [text, second].map(line => c.measureText(line).width / 20 + 0.5);
      Object.assign(area, { second, sizes: [room(area, own, 1), room(area, 1, own), second ? room(area, Math.max(own, other * 0.8), 2.4) : 0] });
    }
    const largest = Math.max(12 * dpr, Math.min(17 * dpr, 115 * k)), [px, py] = area.label;
    const [flat, turned, both] = area.sizes.map(size => Math.min(size * k, largest));
    const upright = flat >= 9 * dpr || turned < 1.5 * flat, size = upright ? flat : turned, two = both === largest && (area.general || k > 0.2 * dpr);
    if (size < 6.5 * dpr) return;
    font(size * 0.82, 500);
    if (two) write(second, [px, py + 0.62 * size / k], name);
    font(size, 650);
    write(text, [px, py - (two ? 0.5 * size / k : 0)], name, upright ? 0 : -Math.PI / 2);
  }

  // captionOf returns the place, the colour and the angle of a section's name, in front of its first row, and sets its font.
  function captionOf(s) {
    const [tx, ty] = venue.stage?.label || [s.label[0], -1e7], middle = ({ units }) => [x, y].map(a => (a[units[units.length >> 1]] + a[units[units.length - 1 >> 1]]) / 2);
    const away = ([px, py]) => Math.hypot(px - tx, py - ty), ends = [s.rows[0], s.rows.at(-1)];
    const row = s.rows.length > 1 && !venue.schematic || away(middle(ends[0])) <= away(middle(ends[1])) ? ends[0] : ends[1];
    const [px, py] = middle(row), [a, b] = [row.units[0], row.units.at(-1)];
    const turn = Math.atan((y[b] - y[a]) / (x[b] - x[a])) || 0, [nx, ny] = [Math.sin(turn), -Math.cos(turn)];
    const [dx, dy] = s.rows.length > 1 ? [px - s.label[0], py - s.label[1]] : [tx - px, ty - py];
    const size = Math.min(Math.max(k * 22, 11 * dpr), 17 * dpr), far = (dx * nx + dy * ny < 0 ? -1 : 1) * (22 + 0.75 * size / k);
    font(size, 700);
    if (row.table) return [[(s.box[0] + s.box[2]) / 2, s.box[1] - 5 - 0.75 * size / k], 'text', 0];
    return [[px + nx * far, py + ny * far], 'text', turn];
  }

  // nameAt returns the place of a section's name in the venue, and its width in CSS pixels.
  const nameAt = s => [captionOf(s)[0], c.measureText(s.name).width / dpr];

  // fill paints an area. Its edge makes the corners round.
  function fill(area, name, edge = 10) {
    c.setTransform(k, 0, 0, k, ox, oy);
    c.fillStyle = c.strokeStyle = colour[name];
    c.lineWidth = edge;
    c.fill(area.path);
    c.stroke(area.path);
  }

  // tierOf returns the tier in whose colour a zone shows that it has seats for the buyer, or -1.
  const tierOf = (s, zone) => s.matches[zone.tier] ? zone.tier : s.matches.findIndex((n, tier) => n && !s.zones.some(z => z.tier === tier));
  const fadeOf = (s, zone) => tierOf(s, zone) >= 0 && FADE[venue.fullness(s, tierOf(s, zone))] || 0;

  function paintSeats(box) {
    const rows = venue.rowsIn(box), pitch = k * PITCH / dpr, numbers = [];
    c.resetTransform();
    c.fillStyle = colour.taken;
    for (const { table: t } of rows) if (t) {
      c.beginPath();
      c.arc(t[0] * k + ox, t[1] * k + oy, t[2] * k, 0, 7);
      c.fill();
    }
    for (const row of rows) for (let i = 0; i < row.seats; i++) {
      const u = row.units[i], state = venue.states[u];
      if (x[u] < box[0] || x[u] > box[2] || y[u] < box[1] || y[u] > box[3]) continue;
      const kind = venue.pending.includes(u) ? 5 : venue.mine.has(u) ? 4 : state === AVAILABLE ? 1 - venue.match[u] : state < SOLD ? 2 : 3;
      const image = sprite(kind, venue.tier[u], venue.access[u] >> 1), half = image.width / 2;
      c.drawImage(image, Math.round(x[u] * k) + ox - half, Math.round(y[u] * k) + oy - half);
      if (kind < 2 && pitch >= 21 && venue.access[u] < 2) numbers.push([venue.number(row, i), u, kind]);
    }
    font(10 * k);
    for (const [text, u, faint] of numbers) {
      c.fillStyle = colour[faint ? 'text' : 'on-tier'];
      c.fillText(text, x[u] * k + ox, (y[u] + 0.6) * k + oy, 16 * k);
      if (venue.access[u]) c.fillRect((x[u] - 4) * k + ox, (y[u] + 5.5) * k + oy, 8 * k, k);
      if (venue.restricted.has(u)) c.fillRect((x[u] - 4) * k + ox, (y[u] - 6.5) * k + oy, 8 * k, 1.5 * k);
    }
    font(Math.max(Math.min(12 * k, 14 * dpr), Math.min(9 * dpr, 24 * k)));
    if (pitch >= 6) for (const row of rows) for (const side of row.table ? [0] : [0, 1]) write(row.label, endOf(venue, row, side), row.table ? 'text' : 'muted');
  }

  // paint repaints a rectangle of the canvas, given in device pixels.
  function paint(left, top, width, height) {
    if (width <= 0 || height <= 0) return;
    const beyond = far => [(left - ox) / k - far, (top - oy) / k - far, (left + width - ox) / k + far, (top + height - oy) / k + far];
    const seats = showsSeats(k / dpr), near = area => overlap(area.box, beyond(seats ? 150 * dpr / k : 20)), sections = venue.drawn.filter(near);
    c.save();
    c.beginPath();
    c.rect(left, top, width, height);
    c.clip();
    Object.assign(c, { textAlign: 'center', textBaseline: 'middle', lineJoin: 'round', fillStyle: colour.ground });
    c.fillRect(left, top, width, height);
    for (const shape of venue.shapes.filter(near)) {
      const dark = shape.stage && shape.label[3] < (venue.box[3] - venue.box[1]) / 4; // not a whole playing field
      fill(shape, dark ? 'stage' : 'taken', 20);
      writeInto(shape, shape.text, dark ? 'surface' : 'text');
    }
    for (const s of sections) {
      if (seats && !s.general) {
        fill(s, 'surface');
        continue;
      }
      const pale = seats && k * PITCH >= 16 * dpr; // from near, a standing area must not outshine the seats
      if (pale) fill(s, 'surface');
      c.globalAlpha = pale ? 0.2 : 1;
      for (const zone of s.zones) fill(zone, tierOf(s, zone) < 0 ? 'taken' : 't' + tierOf(s, zone) % 8, pale ? 1e-3 : 10);
      c.fillStyle = colour.surface;
      if (!pale) for (const zone of s.zones) {
        c.globalAlpha = fadeOf(s, zone);
        if (c.globalAlpha) c.fill(zone.path); // its edge keeps the whole colour
      }
      c.globalAlpha = 1;
      const under = s.zones.find(zone => c.isPointInPath(zone.path, s.label[0] * k + ox, s.label[1] * k + oy)) || s.zones[0];
      writeInto(s, s.name, tierOf(s, under) < 0 ? 'muted' : pale || fadeOf(s, under) ? 'text' : 'on-tier', note(s));
    }
    if (seats) {
      paintSeats(beyond(45));
      for (const s of sections) if (!s.general) write(s.name, ...captionOf(s));
    } else for (const u of venue.mine) {
      c.setTransform(dpr, 0, 0, dpr, x[u] * k + ox, y[u] * k + oy);
      if (venue.rowOf[u].section.general) continue;
      Object.assign(c, { fillStyle: colour.text, strokeStyle: colour.surface, lineWidth: 2 });
      c.scale(0.8, 0.8);
      c.fill(new Path2D(SHAPES[0]));
      c.stroke(new Path2D(SHAPES[0] + TICK));
    }
    c.restore();
  }

  // show brings the canvas to a view. If the view has only moved, it moves the image and paints what comes in at the
  // edges, so that panning costs the same in any venue. changed lists the boxes of the venue that look different now.
  function show(view, changed) {
    const ratio = devicePixelRatio, [w, h] = [view.width, view.height].map(n => Math.round(n * ratio));
    const dx = Math.round(view.x * ratio) - ox, dy = Math.round(view.y * ratio) - oy;
    const same = k === view.scale * ratio && w === canvas.width && h === canvas.height;
    if (w !== canvas.width || h !== canvas.height) [canvas.width, canvas.height] = [w, h];
    if (!same) sprites.clear();
    [k, ox, oy, dpr] = [view.scale * ratio, Math.round(view.x * ratio), Math.round(view.y * ratio), ratio];
    if (!same || Math.abs(dx) >= w || Math.abs(dy) >= h) return paint(0, 0, w, h);
    if (dx || dy) c.drawImage(canvas, dx, dy);
    paint(dx < 0 ? w + dx : 0, 0, Math.abs(dx), h);
    paint(0, dy < 0 ? h + dy : 0, w, Math.abs(dy));
    for (const [l, t, r, b] of changed) {
      const [left, top] = [Math.max(0, l * k + ox - 20 * dpr | 0), Math.max(0, t * k + oy - 20 * dpr | 0)];
      paint(left, top, Math.min(w, r * k + ox + 20 * dpr | 0) - left, Math.min(h, b * k + oy + 20 * dpr | 0) - top);
    }
  }

  const sectionAt = (px, py) => venue.drawn.findLast(s => overlap(s.box, around(px, py, 0)) && c.isPointInPath(s.path, px, py));
  readStyle();
  return { show, showsSeats, nameAt, sectionAt, readStyle };
}
