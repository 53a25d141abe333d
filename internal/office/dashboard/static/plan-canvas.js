// The canvas of the seating plan editor: Konva's stage, with one shape for each item, and the view with its zoom.
import { boxOf, capacityOf, SEAT_PITCH, touch } from "./plan-model.js";
import { find } from "./plan-page.js";
import { colours, figureOf, paintItem, readColours } from "./plan-paint.js";
import { onChange, state } from "./plan-store.js";

/** @typedef {import("./plan-model.js").Item} Item */
/** @typedef {import("./plan-model.js").Box} Box */
/** @typedef {import("./plan-model.js").Point} Point */

/** The page loads the library as a classic script. */
export const Konva = Reflect.get(globalThis, "Konva");

const SCALE_MIN = 0.2 / SEAT_PITCH;
const SCALE_MAX = 80 / SEAT_PITCH;
const LARGE_CAPACITY = 10_000;

export const container = find("#plan-canvas", HTMLDivElement);
export const stage = new Konva.Stage({ container, width: container.clientWidth, height: container.clientHeight });

/** Has the floor plan and the items at rest. A gesture does not repaint it. */
export const ground = new Konva.Layer({ listening: false });
/** Has the items that a gesture moves, the selection and the handles. */
export const top = new Konva.Layer();
const resting = new Konva.Group();
const lifted = new Konva.Group({ listening: false });
stage.add(ground.add(resting), top.add(lifted));

/** @type {import("./plan-paint.js").Look} */
const look = { scale: 1, view: undefined, isLarge: false, stage: -1, order: [] };

/** @returns {number} pixels for one tenth */
export function scale() {
  return stage.scaleX();
}

/**
 * @param {(c: CanvasRenderingContext2D) => void} paint gets a context in the drawing's coordinates
 * @returns {ReturnType<typeof Konva.Shape>}
 */
export function newShape(paint) {
  /** @type {(context: {_context: CanvasRenderingContext2D}) => void} */
  const sceneFunc = (context) => paint(context._context);
  return new Konva.Shape({ sceneFunc, listening: false });
}

/** @type {Map<Item, ReturnType<typeof newShape>>} */
let shapes = new Map();

/**
 * @param {Item} item
 * @returns {number} shapes lie below standing areas, and those below seats
 */
function layerOf(item) {
  return ["shape", "standing", "rows", "tables"].indexOf(item.kind);
}

/** Makes the shapes match the drawing. */
function showItems() {
  const items = [...state.drawing.items].sort((a, b) => layerOf(a) - layerOf(b));
  const old = shapes;
  shapes = new Map(items.map((item) => {
    const shape = old.get(item) ?? newShape((c) => paintItem(c, item, shape.getParent() === lifted ? { ...look, view: undefined } : look));
    return [item, shape];
  }));
  for (const [item, shape] of old) if (!shapes.has(item)) shape.destroy();
  look.isLarge = items.reduce((sum, item) => sum + (item.rows.length ? capacityOf(item) : 0), 0) > LARGE_CAPACITY;
  drop();
}

/**
 * Shows items where a matrix puts them, until drop.
 * @param {Item[]} items
 * @param {DOMMatrixReadOnly} matrix
 */
export function lift(items, { a, b, c, d, e, f }) {
  for (const item of items) shapes.get(item)?.moveTo(lifted);
  lifted.setAttrs(new Konva.Transform([a, b, c, d, e, f]).decompose());
}

/** Puts all items back where the drawing has them. */
export function drop() {
  lifted.removeChildren();
  resting.removeChildren();
  for (const shape of shapes.values()) resting.add(shape);
}

const tester = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));

/**
 * @param {Point} point
 * @returns {Item | undefined} the smallest item there
 */
export function itemAt({ x, y }) {
  const reach = 4 / scale();
  /** @type {(item: Item) => number} */
  const size = (item) => figureOf(item).box.width * figureOf(item).box.height;
  return state.drawing.items.filter((item) => {
    const { box, outline } = figureOf(item);
    const isThin = Math.min(box.width, box.height) < reach;
    return touch(box, { x, y, width: 0, height: 0 }, isThin ? 4 * reach : 0) && (isThin || tester.isPointInPath(outline, x, y));
  }).sort((a, b) => size(a) - size(b))[0];
}

/**
 * @param {{clientX: number, clientY: number}} event
 * @returns {Point} in the drawing
 */
export function pointOf({ clientX, clientY }) {
  const { x, y } = container.getBoundingClientRect();
  return { x: (clientX - x - stage.x()) / scale(), y: (clientY - y - stage.y()) / scale() };
}

/** @returns {Box} the part of the drawing that is shown */
export function view() {
  return { x: -stage.x() / scale(), y: -stage.y() / scale(), width: stage.width() / scale(), height: stage.height() / scale() };
}

/**
 * @param {number} next the scale
 * @param {Point} point of the drawing
 * @param {Point} pixel where it is shown
 */
function setView(next, point, pixel) {
  look.scale = Math.min(Math.max(next, SCALE_MIN), SCALE_MAX);
  stage.setAttrs({ scaleX: look.scale, scaleY: look.scale, x: pixel.x - point.x * look.scale, y: pixel.y - point.y * look.scale });
  look.view = view();
}

/**
 * @param {number} factor
 * @param {Point} [point] stays in its place; by default the middle of the view
 */
export function zoom(factor, point = { x: view().x + view().width / 2, y: view().y + view().height / 2 }) {
  setView(scale() * factor, point, { x: point.x * scale() + stage.x(), y: point.y * scale() + stage.y() });
}

/**
 * @param {number} x pixels
 * @param {number} y
 */
export function pan(x, y) {
  setView(scale(), { x: 0, y: 0 }, { x: stage.x() + x, y: stage.y() + y });
}

/** @param {Box} [box] by default, the whole plan */
export function fit(box = state.drawing.items.length ? boxOf(state.drawing.items) : { x: 0, y: 0, width: 0, height: 0 }) {
  const [margin, pitchMax] = [Math.min(130, stage.width() / 8), 22];
  const fitting = Math.min((stage.width() - margin) / box.width, (stage.height() - margin) / box.height, pitchMax / SEAT_PITCH);
  setView(fitting, { x: box.x + box.width / 2, y: box.y + box.height / 2 }, { x: stage.width() / 2, y: stage.height() / 2 });
}

/**
 * @param {Box} box
 * @param {number} [pixels] that must be left around it
 * @returns {boolean}
 */
export function isInView({ x, y, width, height }, pixels = 0) {
  const shown = view();
  const gaps = [x - shown.x, y - shown.y, shown.x + shown.width - x - width, shown.y + shown.height - y - height];
  return Math.min(...gaps) * scale() >= pixels;
}

/** @param {CanvasRenderingContext2D} c */
function paintProblems(c) {
  c.strokeStyle = colours.bad;
  for (const { items, at, refuses } of state.report.problems) {
    c.lineWidth = 2 / scale();
    for (const item of refuses ? state.drawing.items.filter(({ key }) => items.includes(key)) : []) c.stroke(figureOf(item).outline);
    c.beginPath();
    for (let i = 0; i < at.length; i += 2) {
      c.moveTo(at[i] + 125, at[i + 1]);
      c.arc(at[i], at[i + 1], 125, 0, 2 * Math.PI);
    }
    c.stroke();
  }
}

/** Shows the drawing, and follows its changes and those of the window. */
export function startCanvas() {
  readColours();
  top.add(newShape(paintProblems));
  let shown = state.drawing;
  showItems();
  fit();
  onChange(() => {
    const order = state.showsOrder ? state.report.order : [];
    if (state.drawing !== shown) showItems();
    if (look.stage !== state.report.stage || String(look.order) !== String(order)) ground.batchDraw();
    shown = state.drawing;
    Object.assign(look, { stage: state.report.stage, order });
    top.batchDraw();
  });
  new ResizeObserver(() => {
    const [width, height] = [container.clientWidth, container.clientHeight];
    if (width === stage.width() && height === stage.height()) return;
    const [x, y] = [(width - stage.width()) / 2, (height - stage.height()) / 2];
    stage.size({ width, height });
    pan(x, y);
  }).observe(container);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
    readColours();
    stage.batchDraw();
  });
  container.addEventListener("wheel", (event) => {
    event.preventDefault();
    const pixels = event.deltaMode ? 30 * event.deltaY : event.deltaY;
    zoom(Math.exp(-pixels * (event.ctrlKey ? 0.01 : 0.002)), pointOf(event)); // a pinch on a touchpad comes with Ctrl
  }, { passive: false });
}
