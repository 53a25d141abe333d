// The inputs of the seating plan editor that show and change the selection.
import { changed, editSelected, resize, transformSelected, turnSelected } from "./plan-commands.js";
import { around, capacityOf, frameOf, freeName, MARKS, shift, TIER_SHIFT, tierOf, withItems } from "./plan-model.js";
import { all, find } from "./plan-page.js";
import { markSeats, renameSeats, selectedSeats, withSeatsChanged } from "./plan-seats.js";
import { edit, onChange, selectedItems, state } from "./plan-store.js";
import { count, plural, t } from "./texts.js";

/** @typedef {import("./plan-model.js").Item} Item */
/** @typedef {HTMLInputElement | HTMLSelectElement} Input */
/** @typedef {string | number | boolean | undefined} Value */

const TIERS_MAX = 64;
const NEW_TIER = "new";

const inputs = /** @type {Input[]} */ (all("#plan-selection :is(input, select)"));
const tierInput = find("#plan-selection [name=tier]", HTMLSelectElement);

/** @type {EventTarget | null} the input whose text has not been applied yet */
let typingIn = null;

/**
 * @param {Input} input
 * @returns {number}
 */
function markOf(input) {
  return MARKS[/** @type {keyof typeof MARKS} */ (input.dataset.mark)];
}

/**
 * @param {Input} input
 * @param {Item} item
 * @returns {Value[]}
 */
function valuesOf(input, item) {
  if ("form" in input.dataset) return [item.form?.[input.name]];
  if (input.name === "tier" && item.rows.length) return item.rows.flatMap((row) => row.marks.map((_, i) => tierOf(item, row, i)));
  const { middle, width, height } = frameOf(item);
  /** @type {Record<string, number>} */
  const lengths = { x: middle.x, y: middle.y, width, height };
  /** @type {Record<string, Value>} */
  const others = { name: item.name, tier: item.tier, capacity: item.capacity, whole: Boolean(item.whole), turn: item.turn };
  return [input.name in lengths ? Math.round(lengths[input.name] / 10) : others[input.name]];
}

/**
 * @param {Input} input
 * @param {import("./plan-seats.js").Seat} seat
 * @returns {Value}
 */
function valueOfSeat(input, { item, row, index }) {
  if (input.dataset.mark) return (row.marks[index] & markOf(input)) !== 0;
  if (input.name === "tier") return tierOf(item, row, index);
  return input.name === "rowName" ? row.label : row.seats[index];
}

/** Shows the inputs that fit everything that is selected. One whose values differ is empty. */
function show() {
  const seats = state.tool === "seats" ? selectedSeats() : [];
  const items = state.tool === "arrange" ? selectedItems() : [];
  const ofSeats = [seats.length && "seats", new Set(seats.map((seat) => seat.row)).size === 1 && "row", seats.length === 1 && "seat"];
  for (const part of all("#plan-selection [data-for]")) {
    const kinds = part.dataset.for?.split(" ") ?? [];
    const fitsItems = items.length > 0 && items.every((item) => kinds.includes(item.kind)) && (items.length === 1 || !("single" in part.dataset));
    part.hidden = !fitsItems && !kinds.some((kind) => ofSeats.includes(kind));
  }
  find("#plan-selection", HTMLElement).hidden = items.length + seats.length === 0;
  find("[data-do=spread]", HTMLElement).hidden = items.length < 3;
  find("#plan-align", HTMLElement).textContent = items.length > 1 ? t('Align with each other') : t('Align with the stage');
  find("#plan-selected", HTMLElement).textContent = headingOf(items, seats);

  const options = state.drawing.tiers.map(({ name }, i) => new Option(name, String(i + 1)));
  if (options.length < TIERS_MAX) options.push(new Option(t('A new category…'), NEW_TIER));
  if (String([...tierInput.options].map(({ text }) => text)) !== String(options.map(({ text }) => text))) tierInput.replaceChildren(...options);
  for (const input of inputs.filter((other) => other !== typingIn && !other.closest("[hidden]"))) {
    const values = new Set(seats.length ? seats.map((seat) => valueOfSeat(input, seat)) : items.flatMap((item) => valuesOf(input, item)));
    const value = values.size === 1 ? [...values][0] : undefined;
    if (input.type === "checkbox") Object.assign(input, { checked: value === true, indeterminate: values.size > 1 });
    else if (input.value !== String(value ?? "")) input.value = String(value ?? "");
  }
}

/**
 * @param {Item[]} items
 * @param {import("./plan-seats.js").Seat[]} seats
 * @returns {string}
 */
function headingOf(items, seats) {
  const taken = seats.filter(({ row, index }) => row.marks[index] & MARKS.taken).length;
  if (seats.length) return plural(seats.length, 'seat', 'seats') + (taken ? ", " + t('{n} sold or in baskets', { n: count(taken) }) : "");
  const capacity = items.reduce((sum, item) => sum + capacityOf(item), 0);
  return (items.length === 1 ? items[0].name || t('Shape') : t('{n} selected', { n: items.length })) + (capacity ? ` · ${count(capacity)}` : "");
}

/** @param {string} value of the input for the price category */
async function setTier(value) {
  const { seats, selected, tool } = state;
  await edit((drawing) => {
    const tier = value === NEW_TIER ? drawing.tiers.length + 1 : Number(value);
    const name = freeName(t('Category {tier}', { tier }), new Set(drawing.tiers.map((other) => other.name)));
    const next = value === NEW_TIER ? { ...drawing, tiers: [...drawing.tiers, { name }] } : drawing;
    /** @type {(marks: number) => number} */
    const withoutTier = (marks) => marks % (1 << TIER_SHIFT);
    if (tool === "seats") return withSeatsChanged(next, seats, (row, i) => (row.marks[i] = withoutTier(row.marks[i]) | tier << TIER_SHIFT));
    return withItems(next, selectedItems(next, selected).map((item) =>
      ({ ...item, tier, rows: item.rows.map((row) => ({ ...row, tier: 0, marks: row.marks.map(withoutTier) })) })));
  });
  if (value !== NEW_TIER) return;
  const name = find("#plan-tiers li:last-child input", HTMLInputElement);
  name.focus();
  name.select();
}

/**
 * @param {string} name x, y, turn, width or height
 * @param {number} value
 */
function place(name, value) {
  const [item] = selectedItems();
  const { middle, width, height } = frameOf(item);
  /** @type {(x: number, y: number) => DOMMatrix} */
  const stretch = (x, y) => around(middle, new DOMMatrix().rotate(item.turn).scale(x, y).rotate(-item.turn));
  if (name === "x") transformSelected(shift(10 * value - middle.x, 0));
  if (name === "y") transformSelected(shift(0, 10 * value - middle.y));
  if (name === "turn") turnSelected(value - item.turn);
  if (name === "width") resize(stretch(10 * Math.max(value, 1) / (width || 1), 1));
  if (name === "height") resize(stretch(1, 10 * Math.max(value, 1) / (height || 1)));
}

/** @param {Input} input has been changed */
function apply(input) {
  const { name, type } = input;
  const text = input.value.trim();
  const isChecked = input instanceof HTMLInputElement && input.checked;
  const value = { checkbox: isChecked, number: Math.round(Number(text)) }[type] ?? text;
  if (type === "number" && (text === "" || Math.abs(Number(text)) > 1e7)) show();
  else if ("form" in input.dataset) editSelected((items, drawing) => changed(drawing, items, { [name]: value }));
  else if (input.dataset.mark) markSeats(markOf(input), isChecked);
  else if (name === "tier") setTier(text);
  else if (name === "rowName" || name === "seatName") renameSeats(name === "rowName" ? "row" : "seat", text);
  else if (name === "capacity") editSelected((items) => items.map((item) => ({ ...item, capacity: Math.max(Number(value), 1) })));
  else if (name === "name" || name === "whole") editSelected((items) => items.map((item) => ({ ...item, [name]: value })));
  else place(name, Number(text));
}

/** Connects the inputs to the state. */
export function startFields() {
  onChange(show);
  for (const input of inputs) {
    input.addEventListener("input", () => (typingIn = input));
    input.addEventListener("blur", () => (typingIn = null));
    input.addEventListener("change", () => {
      typingIn = null;
      apply(input);
    });
  }
}
