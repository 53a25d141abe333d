// The state of the seating plan editor: the drawing with its history, the selection, and the server's report.
import { lostSeat, opened } from "./plan-model.js";
import { ask, root, say, sayError, start } from "./plan-page.js";
import { t } from "./texts.js";

/** @typedef {import("./plan-model.js").Drawing} Drawing */
/** @typedef {import("./plan-model.js").Item} Item */

const HISTORY_MAX = 200;
const CHECK_DELAY_MS = 40;

/** The drawing of the stored plan. */
export const stored = opened(start.drawing);

export const state = {
  drawing: stored,
  /** The version of the stored plan from which the drawing comes. */
  version: start.version,
  fixedTiers: start.fixedTiers,
  /** @type {Drawing[]} */
  past: [],
  /** @type {Drawing[]} */
  future: [],
  /** arrange, seats or pan */
  tool: "arrange",
  /** @type {Set<number>} the keys of the selected items */
  selected: new Set(),
  /** @type {Map<number, Set<number>>} the selected seats, by the key of their item: see plan-seats.js */
  seats: new Map(),
  /** @type {import("./plan-page.js").Report} with the keys of items in place of their indexes */
  report: { capacity: [], order: [], stage: -1, problems: [] },
  showsOrder: false,
};

/** @type {(() => void)[]} */
const listeners = [];

/** @param {() => void} listener is called after each change of the state */
export function onChange(listener) {
  listeners.push(listener);
}

/** @param {Partial<typeof state>} [changes] */
export function update(changes) {
  const before = state.drawing;
  Object.assign(state, changes);
  if (state.drawing !== before) checkSoon();
  for (const listener of listeners) listener();
}

/**
 * @param {Drawing} [drawing]
 * @param {Set<number>} [keys]
 * @returns {Item[]}
 */
export function selectedItems(drawing = state.drawing, keys = state.selected) {
  return drawing.items.filter((item) => keys.has(item.key));
}

let unfinished = 0;

/** @param {number} change in the number of unfinished jobs */
function busy(change) {
  unfinished += change;
  root.toggleAttribute("data-busy", unfinished > 0);
}

let queue = Promise.resolve();

/**
 * Runs a job after those before it, so that it sees their results, and shows its error.
 * @param {() => void | Promise<void>} job
 * @returns {Promise<void>}
 */
export function enqueue(job) {
  busy(1);
  queue = queue.then(job).catch((error) => {
    sayError(error);
    update(); // inputs show the drawing's values again
  }).finally(() => busy(-1));
  return queue;
}

/**
 * Changes the drawing, as one step for undo.
 * @param {(drawing: Drawing) => Drawing | Promise<Drawing>} change
 * @returns {Promise<void>}
 */
export function edit(change) {
  return enqueue(async () => {
    say("");
    const drawing = await change(state.drawing);
    const lost = lostSeat(state.drawing, drawing); // saving decides, but by then it may be many steps back
    if (lost) say(t('{lost} is sold or in a basket, so it must keep its row, number and price category. Undo brings it back.', { lost }), true);
    if (drawing === state.drawing) update();
    else update({ drawing, past: [...state.past.slice(-HISTORY_MAX), state.drawing], future: [] });
  });
}

/**
 * @param {"past" | "future"} from past undoes a step, and future redoes one
 * @returns {Promise<void>}
 */
export function travel(from) {
  const to = from === "past" ? "future" : "past";
  return enqueue(() => {
    const drawing = state[from].at(-1);
    say("");
    if (drawing) update({ drawing, seats: new Map(), [from]: state[from].slice(0, -1), [to]: [...state[to], state.drawing] });
  });
}

let isChecking = false;

/** Asks the server for a report, until it has one of the latest drawing. */
export async function checkSoon() {
  if (isChecking) return;
  isChecking = true;
  busy(1);
  try {
    for (let checked; checked !== state.drawing;) {
      await new Promise((resolve) => setTimeout(resolve, CHECK_DELAY_MS));
      checked = state.drawing;
      const keys = checked.items.map((item) => item.key);
      const { report } = await ask("check", { drawing: checked });
      const problems = report.problems.map((problem) => ({ ...problem, items: problem.items.map((i) => keys[i]) }));
      update({ report: { ...report, problems, order: report.order.map((i) => keys[i]), stage: keys[report.stage] ?? -1 } });
    }
  } catch (error) {
    sayError(error);
  }
  isChecking = false;
  busy(-1);
}
