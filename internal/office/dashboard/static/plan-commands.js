// What the seating plan editor does with whole items: add, copy, mirror, align, change and delete them.
import { fit, isInView, view } from "./plan-canvas.js";
import {
  around, boxOf, frameOf, freeName, keyed, MARKS, middleOf, ROW_PITCH, SEAT_PITCH, shift, touch, transformed, withItems,
} from "./plan-model.js";
import { ask, find } from "./plan-page.js";
import { edit, selectedItems, state } from "./plan-store.js";
import { t } from "./texts.js";

/** @typedef {import("./plan-model.js").Drawing} Drawing */
/** @typedef {import("./plan-model.js").Item} Item */
/** @typedef {import("./plan-model.js").Point} Point */
/** @typedef {NonNullable<Item["form"]>} Fields */

const GANGWAY = 3 * SEAT_PITCH;
const EDGE_PIXELS = 20; // a new item that is nearer to the edge of the view is easy to miss

/**
 * Lets the server apply some fields of their form to the items with seats, and renew their outlines.
 * @param {Drawing} drawing
 * @param {Item[]} items
 * @param {Fields} [fields]
 * @returns {Promise<Item[]>}
 */
export async function changed(drawing, items, fields = {}) {
  if (!items.some((item) => item.rows.length)) return items;
  const answer = await ask("change", { drawing: { ...drawing, items }, fields: JSON.stringify(fields) });
  return answer.drawing.items.map((item, i) => ({ ...item, key: items[i].key }));
}

/**
 * @param {(items: Item[], drawing: Drawing) => Item[] | Promise<Item[]>} change returns new versions of the selected items
 * @returns {Promise<void>}
 */
export function editSelected(change) {
  const keys = state.selected;
  return edit(async (drawing) => {
    const items = selectedItems(drawing, keys);
    return items.length ? withItems(drawing, await change(items, drawing)) : drawing;
  });
}

/**
 * @param {number} width
 * @param {number} height
 * @param {number} [radius] of the corners
 * @returns {number[]}
 */
function rectangle(width, height, radius = 0) {
  const steps = radius ? [0, 10, 20, 30, 40, 50, 60, 70, 80, 90] : [0];
  return [[1, 1], [-1, 1], [-1, -1], [1, -1]].flatMap(([x, y], corner) => steps.flatMap((step) => {
    const angle = (90 * corner + step) * Math.PI / 180;
    return [x * (width / 2 - radius) + radius * Math.cos(angle), y * (height / 2 - radius) + radius * Math.sin(angle)].map(Math.round);
  }));
}

/** @type {Record<string, Partial<Item> & {name: string, kind: string, fields?: Fields, isSign?: boolean}>} */
const PRESETS = {
  rows: { kind: "rows", name: "Block A", fields: { rows: 10, seats: "20" } },
  curve: { kind: "rows", name: "Block A", fields: { rows: 6, seats: "28-32", curve: 45 } },
  corner: { kind: "rows", name: t('Corner 1'), turn: 45, fields: { rows: 10, seats: "6-24", curve: 80 } },
  box: { kind: "rows", name: t('Box 1'), whole: true, fields: { rows: 2, seats: "4" } },
  tables: { kind: "tables", name: t('Tables'), fields: { rows: 6, across: 3, seats: "8", firstRow: t('Table 1') } },
  standing: { kind: "standing", name: t('Standing'), capacity: 300, outline: rectangle(6000, 3000) },
  stage: { kind: "shape", name: t('Stage'), outline: rectangle(5000, 1200) },
  pitch: { kind: "shape", name: t('Pitch'), outline: rectangle(30000, 19000) },
  rink: { kind: "shape", name: t('Rink'), outline: rectangle(20000, 10000, 2800) },
  entrance: { kind: "shape", name: t('Entrance'), outline: rectangle(2800, 800), isSign: true },
  bar: { kind: "shape", name: "Bar", outline: rectangle(1600, 800), isSign: true },
  label: { kind: "shape", name: t('Label'), outline: rectangle(2800, 800), isSign: true },
};

/**
 * Guests look for their table by its name alone, so new tables count on from those of all other blocks.
 * @param {Drawing} drawing
 * @param {Item[]} items new ones
 * @returns {Item[]}
 */
function withFreeTables(drawing, items) {
  const taken = new Set(drawing.items.flatMap((item) => item.kind === "tables" ? item.rows.map((row) => row.label) : []));
  return items.map((item) => {
    if (item.kind !== "tables") return item;
    const rows = item.rows.map((row) => {
      const label = freeName(row.label, taken);
      taken.add(label);
      return { ...row, label };
    });
    return { ...item, rows };
  });
}

/**
 * @param {number} marks of a seat
 * @returns {number} those of its copy, which nobody has bought, and which a date has yet to block
 */
function marksOfCopy(marks) {
  return marks & ~(MARKS.taken | MARKS.blockChanged) | (marks & MARKS.blocked ? MARKS.blockChanged : 0);
}

/**
 * Adds new items under names that no section has, and selects them.
 * @param {Drawing} drawing
 * @param {Item[]} items
 * @returns {Drawing}
 */
function withNew(drawing, items) {
  const taken = new Set(drawing.items.filter((item) => item.kind !== "shape").map((item) => item.name));
  const fresh = items.map((item) => {
    const name = item.kind === "shape" ? item.name : freeName(item.name, taken);
    taken.add(name);
    const rows = item.rows.map((row) => ({ ...row, marks: row.marks.map(marksOfCopy) }));
    return keyed({ ...item, name, rows, was: "", id: "" });
  });
  Object.assign(state, { tool: "arrange", selected: new Set(fresh.map((item) => item.key)), seats: new Map() });
  const next = { ...drawing, items: [...drawing.items, ...fresh] };
  if (!isInView(boxOf(fresh), EDGE_PIXELS)) fit(boxOf(next.items));
  return next;
}

/**
 * @param {Drawing} drawing
 * @returns {Item[]} the stage, or else all items
 */
function focusOf(drawing) {
  const stage = drawing.items.filter((item) => item.key === state.report.stage);
  return stage.length ? stage : drawing.items;
}

/**
 * @param {string} preset
 * @param {Point} [at] by default, the first free place down from the stage, or from the middle of the view
 * @returns {Promise<void>}
 */
export function add(preset, at) {
  return edit(async (drawing) => {
    const { fields, isSign, ...own } = PRESETS[preset];
    const rows = fields ? [{ label: "A", tier: 0, seats: ["1"], marks: [0], at: [0, 0] }] : [];
    const tier = own.kind === "shape" ? 0 : drawing.items.filter((item) => item.kind === own.kind && !item.whole === !own.whole).at(-1)?.tier ?? 1;
    let [item] = await changed(drawing, [keyed({ outline: [0, 0], turn: 0, tier, rows, ...own })], fields);
    if (item.kind === "tables") [item] = await changed(drawing, withFreeTables(drawing, [item]));
    if (isSign && drawing.items.length) { // buyers must be able to read it when they see the whole plan
      const factor = Math.max(boxOf(drawing.items).width / 20000, 1);
      item = transformed(item, new DOMMatrix().scale(factor, factor));
    }
    const showsStage = drawing.items.length > 0 && isInView(boxOf(focusOf(drawing)));
    const middle = at ?? middleOf(showsStage ? boxOf(focusOf(drawing)) : view());
    const from = boxOf([item]);
    const to = { ...from, x: middle.x - from.width / 2, y: middle.y - from.height / 2 };
    const others = at ? [] : drawing.items.map((other) => boxOf([other])).sort((a, b) => a.y - b.y);
    for (const other of others) if (touch(other, to, GANGWAY - 1)) to.y = other.y + other.height + GANGWAY;
    find(".plan-panel", HTMLElement).scrollTo(0, 0); // to the new item's name
    return withNew(drawing, [transformed(item, shift(to.x - from.x, to.y - from.y))]);
  });
}

/**
 * @param {(items: Item[], drawing: Drawing) => DOMMatrix} place returns where the copies of the selected items go
 * @returns {Promise<void>}
 */
function copy(place) {
  return edit(async (drawing) => {
    const items = selectedItems(drawing);
    if (!items.length) return drawing;
    const matrix = place(items, drawing);
    return withNew(drawing, await changed(drawing, withFreeTables(drawing, items).map((item) => transformed(item, matrix))));
  });
}

/** @returns {Promise<void>} once a copy stands on the audience's right of the selection */
export function duplicate() {
  return copy((items) => {
    const turn = new DOMMatrix().rotate(items[0].turn);
    const { width } = boxOf(items.map((item) => transformed({ ...item, rows: [] }, turn.inverse())));
    return turn.translate(width + GANGWAY, 0).multiply(turn.inverse());
  });
}

/**
 * @param {number} x -1 swaps left and right, and 1 keeps them
 * @param {number} y the same for top and bottom
 * @returns {Promise<void>} once a mirror image is on the other side of the stage
 */
export function mirror(x, y) {
  return copy((_, drawing) => around(middleOf(boxOf(focusOf(drawing))), new DOMMatrix().scale(x, y)));
}

/** @returns {Promise<void>} once each selected item has swapped its own left and right */
export function flip() {
  return editSelected((items, drawing) => changed(drawing, items.map((item) =>
    transformed(item, around(frameOf(item).middle, new DOMMatrix().rotate(item.turn).scale(-1, 1).rotate(-item.turn))))));
}

/**
 * @param {DOMMatrixReadOnly} matrix
 * @returns {Promise<void>}
 */
export function transformSelected(matrix) {
  return editSelected((items) => items.map((item) => transformed(item, matrix)));
}

/**
 * @param {number} degrees clockwise
 * @returns {Promise<void>}
 */
export function turnSelected(degrees) {
  return editSelected((items) => {
    const middle = items.length > 1 ? middleOf(boxOf(items)) : frameOf(items[0]).middle;
    return items.map((item) => transformed(item, around(middle, new DOMMatrix().rotate(degrees))));
  });
}

/**
 * Gives the selected item another frame. An area is stretched, and a block gets more or fewer rows and seats.
 * @param {DOMMatrixReadOnly} matrix
 * @returns {Promise<void>}
 */
export function resize(matrix) {
  return editSelected(([item], drawing) => {
    const stretched = transformed(item, matrix);
    if (!item.form) return [stretched];
    const [before, after] = [frameOf(item), frameOf(stretched)];
    const moreSeats = Math.round((after.width - before.width) / SEAT_PITCH);
    const moreRows = Math.round((after.height - before.height) / ROW_PITCH);
    const fields = {
      rows: Math.max(item.rows.length + moreRows, 1),
      seats: String(item.form.seats).replace(/\d+/g, (seats) => String(Math.max(Number(seats) + moreSeats, 1))),
    };
    // The server keeps the middle of the front in its place.
    const front = shift(before.x, before.y).rotate(item.turn).transformPoint({ x: before.width / 2, y: 0 });
    const moved = matrix.transformPoint(front);
    return changed(drawing, [transformed(item, shift(moved.x - front.x, moved.y - front.y))], fields);
  });
}

/**
 * Aligns several items with each other, and a single one with the stage.
 * @param {string} axis x or y
 * @param {number} part 0 for the left or top edge, 0.5 for the middle, and 1 for the other edge
 * @returns {Promise<void>}
 */
export function align(axis, part) {
  /** @type {(items: Item[]) => number} */
  const lineOf = (items) => {
    const box = boxOf(items);
    return axis === "x" ? box.x + part * box.width : box.y + part * box.height;
  };
  return editSelected((items, drawing) => {
    const line = lineOf(items.length > 1 ? items : focusOf(drawing));
    return items.map((item) => transformed(item, axis === "x" ? shift(line - lineOf([item]), 0) : shift(0, line - lineOf([item]))));
  });
}

/** @returns {Promise<void>} once the selected items have equal gaps, along the longer side of the box around them */
export function spread() {
  return editSelected((items) => {
    const whole = boxOf(items);
    const isAcross = whole.width >= whole.height;
    const parts = items.map((item) => {
      const box = boxOf([item]);
      return { item, from: isAcross ? box.x : box.y, length: isAcross ? box.width : box.height };
    }).sort((a, b) => a.from - b.from);
    const gap = parts.reduce((left, part) => left - part.length, Math.max(whole.width, whole.height)) / Math.max(items.length - 1, 1);
    let next = parts[0].from;
    return parts.map(({ item, from, length }) => {
      const by = next - from;
      next += length + gap;
      return transformed(item, isAcross ? shift(by, 0) : shift(0, by));
    });
  });
}

/** @returns {Promise<void>} */
export function deleteSelected() {
  const keys = state.selected;
  return edit((drawing) => selectedItems(drawing, keys).length ? { ...drawing, items: drawing.items.filter(({ key }) => !keys.has(key)) } : drawing);
}

/**
 * @param {boolean} byStage false keeps the order that is shown, to change it from there
 * @returns {Promise<void>}
 */
export function sellByStage(byStage) {
  const { order } = state.report;
  return edit((drawing) => ({ ...drawing, byStage, items: [...drawing.items].sort((a, b) => order.indexOf(a.key) - order.indexOf(b.key)) }));
}

/**
 * @param {number} step -1 sells the selected sections earlier, and 1 later
 * @returns {Promise<void>}
 */
export function reorder(step) {
  const keys = state.selected;
  return edit((drawing) => {
    const sections = drawing.items.filter((item) => item.kind !== "shape");
    if (step > 0) sections.reverse();
    for (let i = 1; i < sections.length; i++) {
      if (keys.has(sections[i].key) && !keys.has(sections[i - 1].key)) sections.splice(i - 1, 2, sections[i], sections[i - 1]);
    }
    if (step > 0) sections.reverse();
    return { ...drawing, items: [...sections, ...drawing.items.filter((item) => item.kind === "shape")] };
  });
}
