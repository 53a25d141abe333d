// Paints one item of a seating plan. From afar a row is a line, and from near each seat has its number and its signs.
import { boxAround, boxOf, frameOf, MARKS, middleOf, SEAT_PITCH, shift, tierOf, touch } from "./plan-model.js";
import { root } from "./plan-page.js";
import { count } from "./texts.js";

/** @typedef {import("./plan-model.js").Item} Item */
/** @typedef {import("./plan-model.js").Box} Box */
/** @typedef {import("./plan-model.js").Point} Point */
/**
 * @typedef {object} Look
 * @property {number} scale pixels for one tenth
 * @property {Box | undefined} view what lies outside is not painted
 * @property {boolean} isLarge the plan has so many seats that only near ones are painted one by one
 * @property {number} stage the key of the stage
 * @property {number[]} order the keys in the selling order, if that is shown
 */

const TIER_COLOURS = ["#4f5bd5", "#0d8a7d", "#b86e00", "#c93f70", "#2279bd", "#8f51d4", "#58820f", "#a85a2c", "#6a728b"];
const ORDER_COLOURS = ["#d1343f", "#c2660a", "#58820f", "#2279bd", "#6a728b"]; // warm to cold, on a light or a dark ground
const SEAT_RADIUS = 100;
const WHEELCHAIR = new Path2D("M-15-60v50h45l20 45M-30-20a40 40 0 1 0 50 60");

/** The page's colours. */
export const colours = { text: "", card: "", muted: "", field: "", shape: "", accent: "", bad: "" };

/** Reads the page's colours, which differ in the dark. */
export function readColours() {
  const style = getComputedStyle(root);
  Object.assign(colours, Object.fromEntries(Object.keys(colours).map((name) => [name, style.getPropertyValue(`--${name}`)])));
}

/**
 * @param {number} tier its index plus 1
 * @returns {string}
 */
export function colourOf(tier) {
  return TIER_COLOURS[(tier - 1) % TIER_COLOURS.length];
}

/**
 * @param {Item} item
 * @returns {Map<number, Path2D>} a line through each run of neighbours, by their tier
 */
function runsOf(item) {
  const paths = new Map();
  for (const row of item.rows) {
    const { at, marks } = row;
    for (let i = 0; i < marks.length; i++) {
      const tier = tierOf(item, row, i);
      if (!paths.has(tier)) paths.set(tier, new Path2D());
      const isFirst = i === 0 || marks[i] & MARKS.aisle || tierOf(item, row, i - 1) !== tier;
      const isLast = i === marks.length - 1 || marks[i + 1] & MARKS.aisle || tierOf(item, row, i + 1) !== tier;
      if (isFirst) paths.get(tier).moveTo(at[2 * i] - 1, at[2 * i + 1]);
      if (isLast || item.kind === "tables" || i % 3 === 0) paths.get(tier).lineTo(at[2 * i], at[2 * i + 1]);
    }
  }
  return paths;
}

/** @typedef {{box: Box, frame: ReturnType<typeof frameOf>, outline: Path2D, runs?: Map<number, Path2D>}} Figure */
/** @type {WeakMap<Item, Figure>} */
const figures = new WeakMap();

/**
 * @param {Item} item
 * @returns {Figure} its geometry, which is computed once
 */
export function figureOf(item) {
  const figure = figures.get(item) ?? { box: boxOf([item]), frame: frameOf(item), outline: new Path2D(`M${item.outline.join(" ")}z`) };
  figures.set(item, figure);
  return figure;
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {string} text
 * @param {Point} at
 * @param {{size: number, colour: string, ground?: string, widthMax?: number}} style
 */
function write(c, text, { x, y }, { size, colour, ground, widthMax }) {
  const unit = size / 12; // one font for all sizes is faster
  c.save();
  c.translate(x, y);
  c.scale(unit, unit);
  if (ground) {
    const width = c.measureText(text).width + 8;
    c.fillStyle = ground;
    c.fillRect(-width / 2, -8, width, 16);
  }
  c.fillStyle = colour;
  c.fillText(text, 0, 0, widthMax && widthMax / unit);
  c.restore();
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {number} marks
 * @param {Point} at
 * @param {number} pitch pixels from seat to seat
 */
function paintSigns(c, marks, { x, y }, pitch) {
  c.save();
  c.translate(x, y);
  c.strokeStyle = "#fff";
  c.lineWidth = Math.max(17, SEAT_PITCH / pitch);
  if (marks & MARKS.wheelchair) c.stroke(WHEELCHAIR);
  c.beginPath();
  if (marks & MARKS.companion) c.rect(-40, 62, 80, 1);
  if (marks & MARKS.restricted) c.rect(-40, -62, 80, 1);
  c.stroke();
  if (marks & (MARKS.blocked | MARKS.taken)) {
    c.strokeStyle = colours.text;
    c.lineWidth = 30;
    c.beginPath();
    c.arc(0, 0, SEAT_RADIUS, 0, 2 * Math.PI);
    if (marks & MARKS.blocked) c.lineTo(-SEAT_RADIUS, 0);
    c.stroke();
  }
  c.restore();
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {Item} item
 * @param {Look} look
 * @param {string | undefined} colour replaces those of the tiers
 */
function paintSeats(c, item, { scale, view }, colour) {
  const pitch = scale * SEAT_PITCH;
  for (const row of item.rows) {
    if (view && !touch(view, boxAround(row.at), 4 * SEAT_PITCH)) continue;
    const points = row.seats.map((_, i) => ({ x: row.at[2 * i], y: row.at[2 * i + 1] }));
    if (item.kind === "tables") paintTable(c, row.label, points, pitch);
    points.forEach((at, i) => {
      const marks = row.marks[i];
      c.fillStyle = marks & MARKS.blocked ? colours.field : colour ?? colourOf(tierOf(item, row, i));
      c.beginPath();
      if (marks & (MARKS.wheelchair | MARKS.companion)) c.rect(at.x - SEAT_RADIUS, at.y - SEAT_RADIUS, 2 * SEAT_RADIUS, 2 * SEAT_RADIUS);
      else c.arc(at.x, at.y, SEAT_RADIUS, 0, 2 * Math.PI);
      c.fill();
      if (marks & 0xff & ~MARKS.aisle) paintSigns(c, marks, at, pitch);
      if (pitch >= 15 && !(marks & MARKS.wheelchair)) write(c, row.seats[i], at, { size: 110, colour: "#fff", widthMax: 170 });
    });
    if (pitch < 8 || item.kind === "tables") continue;
    for (const [end, next] of [[points[0], points[1]], [points[points.length - 1], points[points.length - 2]]]) {
      const out = next ? Math.atan2(end.y - next.y, end.x - next.x) : Math.PI;
      const at = { x: end.x + 270 * Math.cos(out), y: end.y + 270 * Math.sin(out) };
      write(c, row.label, at, { size: Math.max(130, Math.min(9 / scale, 240)), colour: colours.muted });
    }
  }
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {string} name
 * @param {Point[]} seats
 * @param {number} pitch
 */
function paintTable(c, name, seats, pitch) {
  const middle = { x: 0, y: 0 };
  for (const { x, y } of seats) {
    middle.x += x / seats.length;
    middle.y += y / seats.length;
  }
  const radius = Math.max(Math.hypot(seats[0].x - middle.x, seats[0].y - middle.y) - 125, 0);
  c.fillStyle = colours.shape;
  c.beginPath();
  c.arc(middle.x, middle.y, radius, 0, 2 * Math.PI);
  c.fill();
  if (pitch >= 12) write(c, name, middle, { size: 110, colour: colours.text, widthMax: 1.8 * radius });
}

/**
 * Paints each row as a line. If the lines would blur into one colour, it fills the block, which is much faster.
 * @param {CanvasRenderingContext2D} c
 * @param {Item} item
 * @param {number} pitch
 * @param {string | undefined} colour replaces those of the tiers
 */
function paintRuns(c, item, pitch, colour) {
  const figure = figureOf(item);
  figure.runs ??= runsOf(item);
  const isFilled = pitch < 2 && item.kind === "rows" && figure.runs.size === 1;
  c.lineWidth = 2 * SEAT_RADIUS;
  c.globalAlpha = isFilled ? 0.7 : 1;
  for (const [tier, path] of figure.runs) {
    c.fillStyle = colour ?? colourOf(tier);
    c.strokeStyle = c.fillStyle;
    if (isFilled) c.fill(figure.outline);
    else c.stroke(path);
  }
  c.globalAlpha = 1;
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {Item} item
 * @param {Look} look
 */
export function paintItem(c, item, look) {
  const figure = figureOf(item);
  const { scale } = look;
  if (look.view && !touch(look.view, figure.box, 100 / scale)) return;
  const rank = look.order.indexOf(item.key);
  const colour = rank < 0 ? undefined : ORDER_COLOURS[Math.floor(rank * ORDER_COLOURS.length / look.order.length)];
  const name = rank < 0 ? item.name : `${rank + 1}. ${item.name}`;
  Object.assign(c, { font: "600 12px system-ui, sans-serif", textAlign: "center", textBaseline: "middle", lineCap: "round", lineJoin: "round" });
  if (!item.rows.length) {
    paintArea(c, item, name, look, colour);
    return;
  }
  c.globalAlpha = 0.75; // a floor plan shows through
  c.fillStyle = colours.card;
  c.fill(figure.outline);
  c.globalAlpha = 1;
  if (item.whole) {
    c.strokeStyle = colours.muted;
    c.lineWidth = 1 / scale;
    c.stroke(figure.outline);
  }
  const pitch = scale * SEAT_PITCH;
  if (pitch >= (look.isLarge ? 9 : 4.5)) {
    paintSeats(c, item, look, colour);
  } else {
    paintRuns(c, item, pitch, colour);
  }
  if (figure.box.width * scale > 4 * item.name.length) paintName(c, item, name, scale);
}

/**
 * From afar, a block's name is on its seats. From near, it stands in front of them, along the first row.
 * @param {CanvasRenderingContext2D} c
 * @param {Item} item
 * @param {string} name
 * @param {number} scale
 */
function paintName(c, item, name, scale) {
  const { frame, box } = figureOf(item);
  const style = { size: 12 / scale, colour: colours.text };
  const isNear = scale * SEAT_PITCH >= 11;
  const { at } = item.rows[isNear ? 0 : item.rows.length >> 1];
  const last = at.length / 2 - 1;
  const middle = middleOf(boxAround(at.slice(2 * Math.floor(last / 2), 2 * Math.ceil(last / 2) + 2)));
  if (!isNear && Math.min(frame.width, frame.height) * scale < 30) { // the name would hide the block
    write(c, name, { x: frame.middle.x, y: box.y + box.height + 8 / scale }, { ...style, size: 9 / scale });
    return;
  }
  if (!isNear) {
    write(c, name, item.kind === "tables" ? frame.middle : middle, { ...style, ground: colours.card });
    return;
  }
  const front = item.kind === "tables" ? shift(frame.x, frame.y).rotate(item.turn).translate(frame.width / 2, 150)
    : shift(middle.x, middle.y).rotate(item.turn);
  const { a, b, c: skew, d, e, f } = front.translate(0, -170 - 8 / scale).rotate(Math.abs(item.turn) > 90 ? 180 : 0);
  c.save();
  c.transform(a, b, skew, d, e, f);
  write(c, name, { x: 0, y: 0 }, style);
  c.restore();
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {Item} item a shape or a standing area
 * @param {string} name
 * @param {Look} look
 * @param {string | undefined} colour replaces that of the tier
 */
function paintArea(c, item, name, { scale, stage }, colour) {
  const { outline, box } = figureOf(item);
  const isStanding = item.kind === "standing";
  c.fillStyle = isStanding ? colour ?? colourOf(item.tier) : colours.shape;
  c.strokeStyle = isStanding ? c.fillStyle : colours[item.key === stage ? "text" : "field"];
  c.lineWidth = 1.5 / scale;
  c.globalAlpha = isStanding ? 0.3 : 0.8;
  c.fill(outline);
  c.globalAlpha = 1;
  c.stroke(outline);
  const { x, y } = middleOf(box);
  const size = Math.max(Math.min(16 / scale, box.height * 0.7, 1.6 * box.width / name.length), 10 / scale);
  write(c, name, { x, y: isStanding ? y - 0.6 * size : y }, { size, colour: colours.text });
  if (isStanding) write(c, count(item.capacity ?? 0), { x, y: y + 0.6 * size }, { size: 0.85 * size, colour: colours.text });
}
