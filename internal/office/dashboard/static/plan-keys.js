// The buttons and the keys of the seating plan editor.
import { removeBackdrop } from "./plan-backdrop.js";
import { container, fit, isInView, pan, zoom } from "./plan-canvas.js";
import { align, deleteSelected, duplicate, flip, mirror, reorder, spread, transformSelected, turnSelected } from "./plan-commands.js";
import { closeDialog, discard, download, save, showFiles } from "./plan-files.js";
import { boxOf, SEAT_PITCH, shift } from "./plan-model.js";
import { root, speak } from "./plan-page.js";
import { moveSeats, removeSeats, selectSeatsOf, stepCursor, toggleCursor, widenSelection } from "./plan-seats.js";
import { enqueue, state, travel, update } from "./plan-store.js";
import { itemsInOrder } from "./plan-summary.js";

const ZOOM_STEP = 1.4;

/** @param {string} tool */
function chooseTool(tool) {
  update({ tool, seats: new Map() });
}

/** @param {number} step 1 for the next item, and -1 for the previous one */
function selectNeighbour(step) {
  const items = itemsInOrder();
  const at = items.findIndex(({ key }) => state.selected.has(key));
  const item = items.at((Math.max(at, step > 0 ? -1 : 0) + step) % items.length);
  if (!item) return;
  update({ tool: "arrange", selected: new Set([item.key]) });
  if (!isInView(boxOf([item]))) fit();
  speak(item.name);
}

/** @type {Record<string, () => unknown>} by the attribute data-do of their buttons */
const ACTIONS = {
  "file": showFiles,
  "close": closeDialog,
  "save": save,
  "download": download,
  "discard": discard,
  "undo": () => travel("past"),
  "redo": () => travel("future"),
  "zoom-in": () => zoom(ZOOM_STEP),
  "zoom-out": () => zoom(1 / ZOOM_STEP),
  "fit": () => fit(),
  "order": () => update({ showsOrder: !state.showsOrder }),
  "duplicate": duplicate,
  "flip": flip,
  "mirror-x": () => mirror(-1, 1),
  "mirror-y": () => mirror(1, -1),
  "spread": spread,
  "delete": () => state.tool === "seats" ? removeSeats() : deleteSelected(),
  "earlier": () => reorder(-1),
  "later": () => reorder(1),
  "whole-rows": () => widenSelection("row"),
  "whole-blocks": () => widenSelection("item"),
  "remove-backdrop": () => enqueue(removeBackdrop),
};

/** @type {Record<string, (hasShift: boolean) => unknown>} with Ctrl or Command, anywhere but in an input */
const SHORTCUTS = {
  z: (hasShift) => travel(hasShift ? "future" : "past"),
  y: ACTIONS.redo,
  d: () => state.tool === "arrange" && duplicate(),
  a: () => state.tool === "seats" ? selectSeatsOf(state.drawing.items) : update({ selected: new Set(state.drawing.items.map(({ key }) => key)) }),
};

/** @type {Record<string, (hasShift: boolean) => unknown>} on the canvas */
const KEYS = {
  "1": () => chooseTool("arrange"),
  "2": () => chooseTool("seats"),
  "3": () => chooseTool("pan"),
  "+": ACTIONS["zoom-in"],
  "=": ACTIONS["zoom-in"],
  "-": ACTIONS["zoom-out"],
  "0": ACTIONS.fit,
  "n": () => selectNeighbour(1),
  "p": () => selectNeighbour(-1),
  "r": (hasShift) => state.tool === "seats" ? widenSelection("row") : turnSelected(hasShift ? 90 : 15),
  "l": (hasShift) => state.tool === "arrange" && turnSelected(hasShift ? -90 : -15),
  "s": () => state.tool === "seats" && widenSelection("item"),
  " ": () => state.tool === "seats" && toggleCursor(),
  "delete": ACTIONS.delete,
  "backspace": ACTIONS.delete,
  "escape": () => update({ selected: new Set(), seats: new Map() }),
};

/** @type {Record<string, import("./plan-model.js").Point>} */
const ARROWS = { arrowleft: { x: -1, y: 0 }, arrowright: { x: 1, y: 0 }, arrowup: { x: 0, y: -1 }, arrowdown: { x: 0, y: 1 } };

/**
 * @param {import("./plan-model.js").Point} direction
 * @param {boolean} hasShift
 * @param {boolean} hasCommand
 */
function pressArrow({ x, y }, hasShift, hasCommand) {
  const step = hasShift ? 4 * SEAT_PITCH : SEAT_PITCH / 5;
  if (hasCommand && state.seats.size) moveSeats({ x: x * step, y: y * step });
  else if (state.tool === "seats") stepCursor({ x, y }, hasShift);
  else if (state.tool === "arrange" && state.selected.size) transformSelected(shift(x * step, y * step));
  else pan(-80 * x, -80 * y);
}

/** @param {KeyboardEvent} event */
function pressKey(event) {
  const key = event.key?.toLowerCase(); // autofill sends an event without a key
  const hasCommand = event.ctrlKey || event.metaKey;
  if (event.altKey || document.querySelector("dialog[open]")) return;
  if (hasCommand && key === "s") {
    event.preventDefault();
    container.focus(); // an input applies its text first
    save();
    return;
  }
  if (event.target === container && ARROWS[key]) {
    event.preventDefault();
    pressArrow(ARROWS[key], event.shiftKey, hasCommand);
    return;
  }
  const isTyping = event.target instanceof HTMLInputElement && event.target.type !== "checkbox";
  const action = hasCommand ? !isTyping && SHORTCUTS[key] : event.target === container && KEYS[key];
  if (!action) return;
  event.preventDefault();
  action(event.shiftKey);
}

/** Listens to the buttons and the keys. */
export function startKeys() {
  addEventListener("keydown", pressKey);
  root.addEventListener("click", ({ target }) => {
    const data = target instanceof Element && target.closest("button")?.dataset || {};
    if (data.do) ACTIONS[data.do]();
    if (data.mode) chooseTool(data.mode);
    if (data.align) align(data.align[0], Number(data.align.slice(1)));
  });
}
