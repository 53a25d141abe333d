// The tool Blocks of the seating plan editor: select items, drag them with snapping, and turn or resize them by Konva's handles.
import { drop, itemAt, Konva, lift, newShape, scale, stage, top, view } from "./plan-canvas.js";
import { resize, transformSelected } from "./plan-commands.js";
import { boxOf, shift, touch } from "./plan-model.js";
import { colours, figureOf } from "./plan-paint.js";
import { onChange, selectedItems, state, update } from "./plan-store.js";

/** @typedef {import("./plan-model.js").Box} Box */
/** @typedef {import("./plan-model.js").Point} Point */
/** @typedef {import("./plan-pointer.js").Gesture} Gesture */

const SNAP_PIXELS = 6;
const GRID = 50;
const GRIP_PIXELS = 30; // between two handles, so that there is room to drag the item itself
const CORNERS = ["top-left", "top-right", "bottom-left", "bottom-right"];
const SIDES = ["top-center", "middle-left", "middle-right", "bottom-center"];

// The handles change this rectangle around the selection, and the items follow it.
const frame = new Konva.Rect({ listening: false });
const handles = new Konva.Transformer({
  nodes: [frame], flipEnabled: false, keepRatio: false, anchorSize: 9, anchorCornerRadius: 2, rotateAnchorOffset: 26,
  rotationSnaps: Array.from({ length: 24 }, (_, i) => 15 * i), rotationSnapTolerance: 4, visible: false,
});
let isMoving = false;
/** @type {Partial<Point>} the lines to which a drag has snapped */
let guides = {};

/** @returns {DOMMatrix} */
function matrixOfFrame() {
  return new DOMMatrix(frame.getTransform().getMatrix());
}

/** Puts the frame around the selection. */
function showSelection() {
  if (isMoving) return;
  const items = state.tool === "arrange" ? selectedItems() : [];
  handles.visible(items.length > 0);
  if (!items.length) return;
  const isSingle = items.length === 1;
  const { x, y, width, height } = isSingle ? figureOf(items[0]).frame : boxOf(items);
  frame.setAttrs({ x, y, width, height, rotation: isSingle ? items[0].turn : 0, scaleX: 1, scaleY: 1, skewX: 0, skewY: 0 });
  const hasRoom = [width, height].map((length) => length * scale() >= GRIP_PIXELS);
  handles.setAttrs({
    resizeEnabled: isSingle && items[0].kind !== "tables" && width > 0 && height > 0 && hasRoom.includes(true),
    enabledAnchors: hasRoom.includes(false) ? CORNERS : [...CORNERS, ...SIDES],
    borderStroke: colours.accent, anchorStroke: colours.accent,
  });
}

/** @param {Promise<void>} change of the drawing, with which a gesture ends */
async function finish(change) {
  guides = {};
  await change;
  isMoving = false;
  drop();
  showSelection();
}

/**
 * @param {Box} box
 * @param {"x" | "y"} axis
 * @returns {number[]} its edges and its middle
 */
function linesOf(box, axis) {
  return [0.5, 0, 1].map((part) => box[axis] + part * (axis === "x" ? box.width : box.height));
}

/**
 * @param {Box} box before the drag
 * @param {Box[]} others
 * @param {"x" | "y"} axis
 * @param {number} distance
 * @returns {number} a similar distance that puts the box in line with another, or else on the grid
 */
function snap(box, others, axis, distance) {
  let best = Math.round(distance / GRID) * GRID;
  let least = SNAP_PIXELS / scale();
  for (const line of others.flatMap((other) => linesOf(other, axis))) {
    for (const own of linesOf(box, axis)) {
      if (Math.abs(line - own - distance) >= least) continue;
      least = Math.abs(line - own - distance);
      best = line - own;
      guides[axis] = line;
    }
  }
  return best;
}

/** @returns {Gesture} one that moves the selection */
function dragSelection() {
  const items = selectedItems();
  const box = boxOf(items);
  const others = state.drawing.items.filter((item) => !state.selected.has(item.key)).map((item) => figureOf(item).box);
  const { x, y } = frame.position();
  let matrix = shift(0, 0);
  return {
    move(from, to, event) {
      isMoving = true;
      guides = {};
      const [dx, dy] = [to.x - from.x, to.y - from.y];
      matrix = event.altKey ? shift(dx, dy) : shift(snap(box, others, "x", dx), snap(box, others, "y", dy));
      frame.position({ x: x + matrix.e, y: y + matrix.f });
      lift(items, matrix);
    },
    end: () => finish(transformSelected(matrix)),
  };
}

/**
 * @param {Point} point
 * @param {boolean} adds to the selection
 * @returns {Gesture}
 */
export function pressOnItems(point, adds) {
  const item = itemAt(point);
  const before = adds ? [...state.selected] : [];
  if (!item) {
    update({ selected: new Set(before) });
    return {
      selectBox(box) {
        const inside = state.drawing.items.filter((other) => touch(box, figureOf(other).box) && reaches(box, other.outline));
        update({ selected: new Set([...before, ...inside.map(({ key }) => key)]) });
      },
    };
  }
  const wasSelected = state.selected.has(item.key);
  if (!wasSelected) update({ selected: new Set([...before, item.key]) });
  return {
    ...dragSelection(),
    click: () => wasSelected && update({ selected: new Set(adds ? before.filter((key) => key !== item.key) : [item.key]) }),
  };
}

/**
 * @param {Box} box
 * @param {number[]} outline
 * @returns {boolean} whether a corner of the outline is in the box
 */
function reaches(box, outline) {
  return outline.some((x, i) => i % 2 === 0 && touch(box, { x, y: outline[i + 1], width: 0, height: 0 }));
}

/** @param {CanvasRenderingContext2D} c */
function paintSelection(c) {
  const { x, y, width, height } = view();
  c.strokeStyle = colours.accent;
  c.lineWidth = 2 / scale();
  for (const item of handles.visible() && !isMoving ? selectedItems() : []) c.stroke(figureOf(item).outline);
  c.fillStyle = colours.bad;
  if (guides.x !== undefined) c.fillRect(guides.x, y, 1 / scale(), height);
  if (guides.y !== undefined) c.fillRect(x, guides.y, width, 1 / scale());
}

/** Adds the handles to the canvas. */
export function startArranging() {
  top.add(newShape(paintSelection), frame, handles);
  onChange(showSelection);
  stage.on("scaleYChange", showSelection);
  let undoFrame = new DOMMatrix();
  let turns = false;
  handles.on("transformstart", () => {
    isMoving = true;
    turns = handles.getActiveAnchor() === "rotater";
    undoFrame = matrixOfFrame().inverse();
  });
  handles.on("transform", () => lift(selectedItems(), matrixOfFrame().multiply(undoFrame)));
  handles.on("transformend", () => finish((turns ? transformSelected : resize)(matrixOfFrame().multiply(undoFrame))));
}
