// The parts of the seating plan editor that describe the whole plan: capacity, price categories, selling order and problems.
import { container, fit } from "./plan-canvas.js";
import { sellByStage } from "./plan-commands.js";
import { boxAround, boxOf, capacityOf, usesTier, withTiers } from "./plan-model.js";
import { all, find, root } from "./plan-page.js";
import { colourOf } from "./plan-paint.js";
import { selectSeatsOf } from "./plan-seats.js";
import { edit, onChange, selectedItems, state, stored, update } from "./plan-store.js";
import { count, t } from "./texts.js";

/** @type {Record<string, string>} */
const HINTS = {
  arrange: t('Click a block to change it, or drag a box around several. Hold Alt to drag without snapping.'),
  seats: t('Click a seat, drag a box around several, or double-click for a row. Shift adds to the selection.')
    + " " + t('Squares are accessible seats, a bar on top means a restricted view, a ring a sold seat, and grey a blocked one.'),
  pan: t('Drag to move the view. The wheel zooms.'),
};

const tierList = find("#plan-tiers", HTMLElement);
const itemList = find("#plan-items", HTMLSelectElement);
const byStage = document.querySelector("#plan-by-stage");

/**
 * @param {import("./plan-model.js").Drawing} drawing
 * @param {number} index of a price category
 * @returns {boolean}
 */
function isRemovable(drawing, index) {
  const isOwn = index >= state.fixedTiers && index < drawing.tiers.length;
  return isOwn && drawing.tiers.length > 1 && !usesTier(drawing, index + 1);
}

/** @param {number} index of a price category */
function removeTier(index) {
  container.focus(); // the button is about to go
  edit((drawing) => {
    if (!isRemovable(drawing, index)) return drawing;
    const numbers = [0, ...drawing.tiers.map((_, i) => i < index ? i + 1 : i)];
    return withTiers(drawing, drawing.tiers.filter((_, i) => i !== index), numbers);
  });
}

/**
 * @param {number} index
 * @returns {HTMLElement}
 */
function newTierEntry(index) {
  const entry = document.createElement("li");
  const swatch = document.createElement("i");
  swatch.style.background = colourOf(index + 1);
  const input = Object.assign(document.createElement("input"), { maxLength: 64, readOnly: index < state.fixedTiers });
  input.setAttribute("aria-label", t('Name of price category {n}', { n: index + 1 }));
  input.addEventListener("change", () => {
    const name = input.value.trim();
    edit((drawing) => ({ ...drawing, tiers: drawing.tiers.map((tier, i) => i === index ? { name } : tier) }));
  });
  const remove = Object.assign(document.createElement("button"), { textContent: t('Remove') });
  remove.setAttribute("aria-label", t('Remove price category {n}', { n: index + 1 }));
  remove.addEventListener("click", () => removeTier(index));
  entry.append(swatch, input, document.createElement("span"), remove);
  return entry;
}

/** Keeps the entries that exist, so that none loses the focus. */
function showTiers() {
  const { tiers } = state.drawing;
  while (tierList.children.length > tiers.length) tierList.lastElementChild?.remove();
  while (tierList.children.length < tiers.length) tierList.append(newTierEntry(tierList.children.length));
  tiers.forEach(({ name }, i) => {
    const [, input, capacity, remove] = tierList.children[i].children;
    if (input instanceof HTMLInputElement && input.defaultValue !== name) Object.assign(input, { defaultValue: name, value: name });
    capacity.textContent = count(state.report.capacity[i] ?? 0);
    const isUnused = !state.report.capacity[i] && isRemovable(state.drawing, i); // the report saves a search of all seats
    capacity.toggleAttribute("hidden", isUnused);
    remove.toggleAttribute("hidden", !isUnused);
  });
}

/** @returns {import("./plan-model.js").Item[]} the sections in their selling order, and then the other items */
export function itemsInOrder() {
  const ranks = new Map(state.report.order.map((key, rank) => [key, rank]));
  return [...state.drawing.items].sort((a, b) => (ranks.get(a.key) ?? ranks.size) - (ranks.get(b.key) ?? ranks.size));
}

/** Lists the items. */
function showItems() {
  const items = itemsInOrder();
  while (itemList.length > items.length) itemList.remove(items.length);
  items.forEach((item, i) => {
    const option = itemList.options[i] ?? itemList.appendChild(new Option());
    const text = item.kind === "shape" ? item.name || t('Shape') : `${i + 1}. ${item.name} · ${count(capacityOf(item))}`;
    if (option.text !== text) option.text = text;
    option.value = String(item.key);
    option.selected = (state.tool === "seats" ? state.seats : state.selected).has(item.key);
  });
}

/** Lists the problems. Each leads to its place. */
function showProblems() {
  const { problems } = state.report;
  find("#plan-problems", HTMLElement).hidden = !problems.length || !state.drawing.items.some((item) => item.kind !== "shape");
  find("#plan-problems ul", HTMLElement).replaceChildren(...problems.map(({ text, refuses, items, at }) => {
    const button = document.createElement("button");
    button.className = refuses ? "bad" : "warn";
    button.textContent = text[0].toUpperCase() + text.slice(1);
    button.addEventListener("click", () => {
      update({ tool: "arrange", selected: new Set(items) });
      if (selectedItems().length) fit(at.length ? boxAround(at) : boxOf(selectedItems()));
    });
    const entry = document.createElement("li");
    entry.append(button);
    return entry;
  }));
}

/** Shows which buttons are pressed, and which can be used. */
function showButtons() {
  root.dataset.tool = state.tool;
  for (const button of all("[data-mode]")) button.setAttribute("aria-pressed", String(button.dataset.mode === state.tool));
  find("[data-do=order]", HTMLElement).setAttribute("aria-pressed", String(state.showsOrder));
  find("[data-do=undo]", HTMLButtonElement).disabled = !state.past.length;
  find("[data-do=redo]", HTMLButtonElement).disabled = !state.future.length;
  for (const buttons of all("#plan-reorder")) buttons.hidden = state.drawing.byStage;
  if (byStage instanceof HTMLInputElement) byStage.checked = state.drawing.byStage;
  const hint = find("#plan-hint", HTMLElement);
  hint.textContent = HINTS[state.tool];
  hint.hidden = !find("#plan-selection", HTMLElement).hidden;
}

/** Connects the summary to the state. */
export function startSummary() {
  let { report } = state;
  onChange(() => {
    find("#plan-capacity", HTMLElement).textContent = count(state.drawing.items.reduce((sum, item) => sum + capacityOf(item), 0));
    find("#plan-unsaved", HTMLElement).hidden = state.drawing === stored;
    find("#plan-empty", HTMLElement).hidden = state.drawing.items.length > 0 || !find("#plan-backdrop", HTMLElement).hidden;
    showTiers();
    showItems();
    showButtons();
    if (state.report !== report) showProblems();
    report = state.report;
  });
  itemList.addEventListener("change", () => {
    const selected = new Set([...itemList.selectedOptions].map(({ value }) => Number(value)));
    if (state.tool === "seats") selectSeatsOf(selectedItems(state.drawing, selected));
    else update({ tool: "arrange", selected });
  });
  byStage?.addEventListener("change", () => sellByStage(!state.drawing.byStage));
}
