// The tool Seats of the seating plan editor: select single seats, and mark, move, rename or remove them.
import { isInView, newShape, pan, scale, stage, top } from "./plan-canvas.js";
import { changed } from "./plan-commands.js";
import { boxAround, MARKS, SEAT_PITCH, tierOf, touch, withItems } from "./plan-model.js";
import { speak } from "./plan-page.js";
import { colours, figureOf } from "./plan-paint.js";
import { edit, selectedItems, state, update } from "./plan-store.js";
import { t } from "./texts.js";

/** @typedef {import("./plan-model.js").Drawing} Drawing */
/** @typedef {import("./plan-model.js").Item} Item */
/** @typedef {import("./plan-model.js").Row} Row */
/** @typedef {import("./plan-model.js").Box} Box */
/** @typedef {import("./plan-model.js").Point} Point */
/** @typedef {{item: Item, row: Row, index: number, id: number, x: number, y: number}} Seat */

// A seat's id within its item is its row's index times this, plus its own. No row is longer.
const ROW_IDS = 4096;

/** @type {Point | undefined} where the keyboard is */
let cursor;
let dragged = { x: 0, y: 0 };

/**
 * @param {Item} item
 * @returns {Seat[]}
 */
function seatsOf(item) {
  return item.rows.flatMap((row, r) => row.seats.map((_, index) =>
    ({ item, row, index, id: r * ROW_IDS + index, x: row.at[2 * index], y: row.at[2 * index + 1] })));
}

/**
 * @param {Box} box
 * @returns {Seat[]}
 */
function seatsIn(box) {
  return state.drawing.items.filter((item) => touch(box, figureOf(item).box)).flatMap(seatsOf)
    .filter(({ x, y }) => touch(box, { x, y, width: 0, height: 0 }));
}

/**
 * @param {Point} point
 * @param {number} reach
 * @returns {Seat[]} the nearest first
 */
function seatsNear({ x, y }, reach) {
  return seatsIn({ x: x - reach, y: y - reach, width: 2 * reach, height: 2 * reach })
    .sort((a, b) => Math.hypot(a.x - x, a.y - y) - Math.hypot(b.x - x, b.y - y));
}

/**
 * @param {Seat} seat
 * @returns {boolean}
 */
function isSelected(seat) {
  return state.seats.get(seat.item.key)?.has(seat.id) ?? false;
}

/** @returns {Seat[]} */
export function selectedSeats() {
  return state.drawing.items.filter((item) => state.seats.has(item.key)).flatMap(seatsOf).filter(isSelected);
}

/** @param {Seat[]} seats replace the selection */
function select(seats) {
  const byItem = new Map();
  for (const { item, id } of seats) byItem.set(item.key, (byItem.get(item.key) ?? new Set()).add(id));
  update({ seats: byItem });
}

/** @param {Item[]} items */
export function selectSeatsOf(items) {
  select(items.flatMap(seatsOf));
}

/** @param {"row" | "item"} part is selected whole, for each selected seat and for that of the keyboard */
export function widenSelection(part) {
  const seats = [...selectedSeats(), ...cursor ? seatsNear(cursor, 1) : []];
  const parts = new Set(seats.map((seat) => seat[part]));
  select([...new Set(seats.map((seat) => seat.item))].flatMap(seatsOf).filter((seat) => parts.has(seat[part])));
}

/**
 * @param {Drawing} drawing
 * @param {typeof state.seats} seats
 * @param {(row: Row, index: number) => void} change gets a copy of the row
 * @returns {Promise<Drawing>}
 */
export async function withSeatsChanged(drawing, seats, change) {
  const items = drawing.items.filter((item) => seats.has(item.key)).map((item) => {
    const rows = structuredClone(item.rows);
    for (const id of seats.get(item.key) ?? []) change(rows[Math.floor(id / ROW_IDS)], id % ROW_IDS);
    return { ...item, rows };
  });
  if (!items.length) return drawing;
  const next = withItems(drawing, await changed(drawing, items));
  return { ...next, items: next.items.filter((item) => item.rows.length || !seats.has(item.key)) };
}

/**
 * @param {(row: Row, index: number) => void} change is applied to each selected seat
 * @returns {Promise<void>}
 */
function editSeats(change) {
  const { seats } = state;
  return edit((drawing) => withSeatsChanged(drawing, seats, change));
}

/**
 * @param {number} mark one of MARKS
 * @param {boolean} isSet
 * @returns {Promise<void>}
 */
export function markSeats(mark, isSet) {
  const access = MARKS.wheelchair | MARKS.companion;
  return editSeats((row, i) => {
    const before = row.marks[i];
    row.marks[i] = isSet ? before & ~(mark & access ? access : 0) | mark : before & ~mark;
    if (mark === MARKS.blocked) row.marks[i] |= MARKS.blockChanged;
  });
}

/**
 * A date blocks seats by their names, so a blocked one is blocked again under its new name.
 * @param {"row" | "seat"} part
 * @param {string} name
 * @returns {Promise<void>}
 */
export function renameSeats(part, name) {
  return editSeats((row, i) => {
    if (part === "row") row.label = name;
    else row.seats[i] = name;
    row.marks = row.marks.map((marks) => marks & MARKS.blocked ? marks | MARKS.blockChanged : marks);
  });
}

/** @returns {Promise<void>} */
export function removeSeats() {
  const removal = editSeats((row, i) => (row.marks[i] |= MARKS.removed));
  select([]);
  return removal;
}

/**
 * @param {Point} by
 * @returns {Promise<void>}
 */
export function moveSeats({ x, y }) {
  cursor = undefined; // its seat may move away
  return editSeats((row, i) => {
    row.at[2 * i] += Math.round(x);
    row.at[2 * i + 1] += Math.round(y);
  });
}

/**
 * @param {Point} point
 * @returns {Seat[]} the seat at the point, or those of the table whose middle it is
 */
function seatsAt(point) {
  const [nearest] = seatsNear(point, 4 * SEAT_PITCH);
  if (!nearest) return [];
  if (Math.hypot(nearest.x - point.x, nearest.y - point.y) <= SEAT_PITCH / 2) return [nearest];
  const isOnTable = nearest.item.kind === "tables" && touch(boxAround(nearest.row.at), { ...point, width: 0, height: 0 });
  return isOnTable ? seatsOf(nearest.item).filter((seat) => seat.row === nearest.row) : [];
}

/**
 * @param {Box} box
 * @returns {Box} the middles of the seats that it touches are in this one
 */
function grown({ x, y, width, height }) {
  const reach = 0.4 * SEAT_PITCH;
  return { x: x - reach, y: y - reach, width: width + 2 * reach, height: height + 2 * reach };
}

/**
 * @param {Point} point
 * @param {boolean} adds to the selection
 * @returns {import("./plan-pointer.js").Gesture}
 */
export function pressOnSeats(point, adds) {
  cursor = undefined;
  const pressed = seatsAt(point);
  const before = adds ? selectedSeats() : [];
  const wasSelected = pressed.length > 0 && pressed.every(isSelected);
  /** @type {(seat: Seat) => boolean} */
  const stays = (seat) => !pressed.some(({ item, id }) => item === seat.item && id === seat.id);
  const click = () => select(adds && wasSelected ? before.filter(stays) : [...before, ...pressed]);
  const isTable = pressed.length > 1;
  if (adds || !wasSelected && !isTable) return { click, selectBox: (box) => select([...before, ...seatsIn(grown(box))]) };
  if (!wasSelected) click();
  return {
    click,
    move(from, to) {
      dragged = { x: to.x - from.x, y: to.y - from.y };
      top.batchDraw();
    },
    async end() {
      await moveSeats(dragged);
      dragged = { x: 0, y: 0 };
    },
  };
}

/**
 * Goes to the next seat in a direction, for the keyboard.
 * @param {Point} direction
 * @param {boolean} selects both seats
 */
export function stepCursor(direction, selects) {
  const [from] = cursor ? seatsNear(cursor, 1) : [];
  const block = [...selectedItems(), ...state.drawing.items].find((item) => item.rows.length);
  if (!block) return;
  let to = from ?? selectedSeats()[0] ?? seatsOf(block)[0];
  let least = Infinity;
  for (const seat of from ? seatsNear(from, 40 * SEAT_PITCH) : []) {
    const [dx, dy] = [seat.x - from.x, seat.y - from.y];
    const [ahead, aside] = [dx * direction.x + dy * direction.y, Math.abs(dx * direction.y + dy * direction.x)];
    if (ahead > aside / 2 && ahead + 3 * aside < least) [to, least] = [seat, ahead + 3 * aside];
  }
  cursor = { x: to.x, y: to.y };
  if (selects) select([...selectedSeats(), from ?? to, to]);
  if (!isInView({ ...cursor, width: 0, height: 0 })) {
    pan(stage.width() / 2 - stage.x() - to.x * scale(), stage.height() / 2 - stage.y() - to.y * scale());
  }
  describe(to);
}

/** Selects or deselects the seat of the keyboard. */
export function toggleCursor() {
  const [seat] = cursor ? seatsNear(cursor, 1) : [];
  if (!seat) return;
  const others = selectedSeats().filter(({ item, id }) => item !== seat.item || id !== seat.id);
  select(isSelected(seat) ? others : [...others, seat]);
  describe(seat);
}

/** @param {Seat} seat */
function describe(seat) {
  const { item, row, index } = seat;
  const marks = /** @type {const} */ (["wheelchair", "companion", "restricted", "blocked", "taken"]).filter((name) => row.marks[index] & MARKS[name]);
  const tier = state.drawing.tiers[tierOf(item, row, index) - 1].name;
  const words = { wheelchair: t('wheelchair'), companion: t('companion'), restricted: t('restricted'), blocked: t('blocked'), taken: t('taken') };
  speak([item.name, row.label, t('seat {number}', { number: row.seats[index] }), tier, ...marks.map((name) => words[name]),
    ...isSelected(seat) ? [t('selected')] : []].join(", "));
  top.batchDraw();
}

/** @param {CanvasRenderingContext2D} c */
function paintSelectedSeats(c) {
  if (state.tool !== "seats") return;
  const reach = SEAT_PITCH / 2;
  c.fillStyle = "#ffc400";
  c.globalAlpha = 0.55;
  for (const { x, y } of selectedSeats()) c.fillRect(x + dragged.x - reach, y + dragged.y - reach, 2 * reach, 2 * reach);
  c.globalAlpha = 1;
  c.strokeStyle = colours.text;
  c.lineWidth = 2 / scale();
  if (cursor) c.strokeRect(cursor.x - reach, cursor.y - reach, 2 * reach, 2 * reach);
}

/** Shows the selected seats on the canvas. */
export function startSeats() {
  top.add(newShape(paintSelectedSeats));
}
