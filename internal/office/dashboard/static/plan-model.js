// The drawing of the seating plan editor, as package planeditor defines it, and the geometry of its items. A drawing is never
// changed in place, so undo and the caches of the canvas can keep its parts. Lengths are in tenths of the plan's unit.
import { t } from "./texts.js";

/**
 * @typedef {object} Row
 * @property {string} label
 * @property {number} tier
 * @property {string[]} seats
 * @property {number[]} marks
 * @property {number[]} at x and y of each seat
 */
/**
 * @typedef {object} Item
 * @property {number} key identifies it while the page is open
 * @property {string} kind rows, tables, standing or shape
 * @property {string} name
 * @property {number[]} outline
 * @property {number} turn
 * @property {number} tier
 * @property {Row[]} rows
 * @property {Record<string, string | number | boolean>} [form]
 * @property {boolean} [whole]
 * @property {number} [capacity]
 * @property {string} [was]
 * @property {string} [id]
 */
/** @typedef {{tiers: {name: string}[], items: Item[], byStage: boolean}} Drawing */
/** @typedef {{x: number, y: number}} Point */
/** @typedef {{x: number, y: number, width: number, height: number}} Box */

export const SEAT_PITCH = 250;
export const ROW_PITCH = 300;
export const MARKS = { aisle: 1, wheelchair: 2, companion: 4, restricted: 8, blocked: 16, blockChanged: 32, taken: 64, removed: 128 };
export const TIER_SHIFT = 8;

let lastKey = 0;

/**
 * @param {Omit<Item, "key">} item
 * @returns {Item} the item with a new key
 */
export function keyed(item) {
  return { ...item, key: ++lastKey };
}

/**
 * @param {Item} item
 * @param {Row} row
 * @param {number} seat
 * @returns {number} the index of the seat's price category, plus 1
 */
export function tierOf(item, row, seat) {
  return row.marks[seat] >> TIER_SHIFT || row.tier || item.tier;
}

/**
 * @param {Item} item
 * @returns {number}
 */
export function capacityOf(item) {
  return item.rows.reduce((sum, row) => sum + row.seats.length, item.capacity ?? 0);
}

/**
 * @param {number[]} points
 * @param {DOMMatrixReadOnly} matrix
 * @returns {number[]}
 */
function mapPoints(points, { a, b, c, d, e, f }) {
  return points.map((value, i) => Math.round(i % 2 ? b * points[i - 1] + d * value + f : a * value + c * points[i + 1] + e));
}

/**
 * @param {Item} item
 * @param {DOMMatrixReadOnly} matrix
 * @returns {Item}
 */
export function transformed(item, matrix) {
  const back = matrix.rotate(item.turn);
  return {
    ...item,
    turn: Math.round(Math.atan2(-back.c, back.d) * 1800 / Math.PI) / 10,
    outline: mapPoints(item.outline, matrix),
    rows: item.rows.map((row) => ({ ...row, at: mapPoints(row.at, matrix) })),
  };
}

/**
 * @param {number} x
 * @param {number} y
 * @returns {DOMMatrix}
 */
export function shift(x, y) {
  return new DOMMatrix().translate(x, y);
}

/**
 * @param {Point} point
 * @param {DOMMatrixReadOnly} matrix
 * @returns {DOMMatrix} the matrix with the point as its origin
 */
export function around({ x, y }, matrix) {
  return shift(x, y).multiply(matrix).translate(-x, -y);
}

/**
 * @param {number[]} points
 * @returns {Box}
 */
export function boxAround(points) {
  const least = [Infinity, Infinity];
  const most = [-Infinity, -Infinity];
  points.forEach((value, i) => {
    least[i % 2] = Math.min(least[i % 2], value);
    most[i % 2] = Math.max(most[i % 2], value);
  });
  return { x: least[0], y: least[1], width: most[0] - least[0], height: most[1] - least[1] };
}

/**
 * @param {Item[]} items at least one
 * @returns {Box}
 */
export function boxOf(items) {
  return boxAround(items.flatMap((item) => item.outline));
}

/**
 * @param {Box} box
 * @returns {Point}
 */
export function middleOf(box) {
  return { x: box.x + box.width / 2, y: box.y + box.height / 2 };
}

/**
 * @param {Box} a
 * @param {Box} b
 * @param {number} [gap] boxes that are nearer than this count too
 * @returns {boolean}
 */
export function touch(a, b, gap = 0) {
  return a.x - gap <= b.x + b.width && b.x - gap <= a.x + a.width && a.y - gap <= b.y + b.height && b.y - gap <= a.y + a.height;
}

/**
 * @param {Item} item
 * @returns {Box & {middle: Point}} the smallest rectangle around it that has its turn. x and y are the front left corner.
 */
export function frameOf(item) {
  const turn = new DOMMatrix().rotate(item.turn);
  const box = boxAround(mapPoints(item.outline, turn.inverse()));
  const { x, y } = turn.transformPoint(box);
  return { ...box, x, y, middle: turn.transformPoint(middleOf(box)) };
}

/**
 * A plan does not say how a shape is turned, so this takes the turn from its longest edge.
 * @param {Drawing} drawing from the server
 * @returns {Drawing} the same with new keys
 */
export function opened(drawing) {
  const items = drawing.items.map((item) => {
    if (item.rows.length || item.turn) return keyed(item);
    const { outline } = item;
    let longest = { x: 0, y: 0 };
    for (let i = 0; i < outline.length; i += 2) {
      const edge = { x: outline[(i + 2) % outline.length] - outline[i], y: outline[(i + 3) % outline.length] - outline[i + 1] };
      if (Math.hypot(edge.x, edge.y) > Math.hypot(longest.x, longest.y)) longest = edge;
    }
    const degrees = Math.round(Math.atan2(longest.y, longest.x) * 180 / Math.PI);
    return keyed({ ...item, turn: (degrees + 405) % 90 - 45 });
  });
  return { ...drawing, items };
}

/**
 * @param {Drawing} drawing
 * @param {Item[]} items new versions of some of its items
 * @returns {Drawing}
 */
export function withItems(drawing, items) {
  const byKey = new Map(items.map((item) => [item.key, item]));
  return { ...drawing, items: drawing.items.map((item) => byKey.get(item.key) ?? item) };
}

/**
 * @param {Drawing} drawing
 * @param {Drawing["tiers"]} tiers replace its price categories
 * @param {number[]} numbers the new number of each old one, after a 0
 * @returns {Drawing}
 */
export function withTiers(drawing, tiers, numbers) {
  const items = drawing.items.map((item) => ({
    ...item,
    tier: numbers[item.tier],
    rows: item.rows.map((row) => ({
      ...row,
      tier: numbers[row.tier],
      marks: row.marks.map((marks) => marks % (1 << TIER_SHIFT) | numbers[marks >> TIER_SHIFT] << TIER_SHIFT),
    })),
  }));
  return { ...drawing, tiers, items };
}

/**
 * @param {Drawing} drawing
 * @param {number} tier the index of a price category, plus 1
 * @returns {boolean} whether an item, a row or a seat refers to it
 */
export function usesTier(drawing, tier) {
  return drawing.items.some((item) => item.tier === tier
    || item.rows.some((row) => row.tier === tier || row.marks.some((marks) => marks >> TIER_SHIFT === tier)));
}

/**
 * @param {Drawing} before
 * @param {Drawing} after
 * @returns {string | undefined} the name of a held or sold seat that is gone, or has another name or price category
 */
export function lostSeat(before, after) {
  /** @type {(drawing: Drawing, item: Item, row: Row, seat: number) => string} */
  const termsOf = ({ tiers }, item, row, seat) => [row.label, row.seats[seat], tiers[tierOf(item, row, seat) - 1].name].join("\n");
  for (const item of before.items) {
    const next = after.items.find(({ key }) => key === item.key) ?? after.items.find(({ name }) => name === item.name);
    if (next === item || !item.rows.some((row) => row.marks.some((marks) => marks & MARKS.taken))) continue;
    const kept = new Set(next?.rows.flatMap((row) => row.seats.map((_, i) => termsOf(after, next, row, i))));
    for (const row of item.rows) {
      const lost = row.marks.findIndex((marks, i) => marks & MARKS.taken && !kept.has(termsOf(before, item, row, i)));
      if (lost >= 0) return t('{section}, row {row}, seat {seat}', { section: item.name, row: row.label, seat: row.seats[lost] });
    }
  }
  return undefined;
}

/**
 * @param {string} name
 * @param {Set<string>} taken
 * @returns {string} the name, or the next one that is not taken: Box 2 after Box 1, and Block B after Block A
 */
export function freeName(name, taken) {
  while (taken.has(name)) {
    if (/\d$/.test(name)) name = name.replace(/\d{1,9}$/, (digits) => String(Number(digits) + 1).padStart(digits.length, "0"));
    else if (/(^| )[A-Y]$/.test(name)) name = name.slice(0, -1) + String.fromCharCode(name.charCodeAt(name.length - 1) + 1);
    else name += " 2";
  }
  return name;
}
