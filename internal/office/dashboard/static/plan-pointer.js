// Turns the mouse, a pen or a finger on the canvas of the seating plan editor into the gestures of the chosen tool.
import { pressOnItems } from "./plan-arrange.js";
import { container, Konva, pan, pointOf, stage, top } from "./plan-canvas.js";
import { add } from "./plan-commands.js";
import { boxAround } from "./plan-model.js";
import { all } from "./plan-page.js";
import { colours } from "./plan-paint.js";
import { pressOnSeats, widenSelection } from "./plan-seats.js";
import { state } from "./plan-store.js";

/** @typedef {import("./plan-model.js").Point} Point */
/**
 * What a tool does with a press. A drag calls move and then end, or else selectBox. A press without a drag calls click.
 * @typedef {object} Gesture
 * @property {(from: Point, to: Point, event: PointerEvent) => void} [move]
 * @property {() => void} [end]
 * @property {(box: import("./plan-model.js").Box) => void} [selectBox]
 * @property {() => void} [click]
 */

const DRAG_PIXELS_MIN = 4;
const PRESET_TYPE = "application/x-holdfast-preset";

const band = new Konva.Rect({ visible: false, listening: false, strokeWidth: 1, strokeScaleEnabled: false, fill: "#7f9bf033" });

/**
 * @param {PointerEvent} press
 * @returns {Gesture} one that moves the view
 */
function panning(press) {
  let last = press;
  return {
    move(_from, _to, event) {
      pan(event.clientX - last.clientX, event.clientY - last.clientY);
      last = event;
    },
  };
}

/** @param {PointerEvent} press */
function follow(press) {
  container.focus({ preventScroll: true }); // first, so that an input saves its text to the old selection
  const { x, y } = container.getBoundingClientRect();
  const isOnHandle = stage.getIntersection({ x: press.clientX - x, y: press.clientY - y });
  if (!press.isPrimary || isOnHandle && press.button === 0) return;
  const from = pointOf(press);
  const pans = press.button !== 0 || state.tool === "pan";
  const gesture = pans ? panning(press) : (state.tool === "seats" ? pressOnSeats : pressOnItems)(from, press.shiftKey);
  const stop = new AbortController();
  let isDrag = false;
  addEventListener("pointermove", (event) => {
    isDrag ||= Math.hypot(event.clientX - press.clientX, event.clientY - press.clientY) >= DRAG_PIXELS_MIN;
    if (!isDrag || event.pointerId !== press.pointerId) return;
    const to = pointOf(event);
    gesture.move?.(from, to, event);
    if (gesture.selectBox) band.setAttrs({ ...boxAround([from.x, from.y, to.x, to.y]), visible: true, stroke: colours.accent });
  }, { signal: stop.signal });
  for (const type of ["pointerup", "pointercancel"]) {
    addEventListener(type, () => {
      stop.abort();
      band.hide();
      if (!isDrag) gesture.click?.();
      else if (gesture.selectBox) gesture.selectBox({ ...band.position(), ...band.size() });
      else gesture.end?.();
    }, { signal: stop.signal });
  }
}

/** Listens on the canvas, and lets the palette's buttons be dragged onto it. */
export function startPointer() {
  top.add(band);
  container.addEventListener("pointerdown", follow);
  container.addEventListener("contextmenu", (event) => event.preventDefault());
  container.addEventListener("dblclick", () => state.tool === "seats" && widenSelection("row"));
  for (const button of all("[data-add]")) {
    const preset = button.dataset.add ?? "";
    button.draggable = true;
    button.addEventListener("dragstart", (event) => event.dataTransfer?.setData(PRESET_TYPE, preset));
    button.addEventListener("click", () => add(preset));
  }
  container.addEventListener("dragover", (event) => event.dataTransfer?.types.includes(PRESET_TYPE) && event.preventDefault());
  container.addEventListener("drop", (event) => {
    const preset = event.dataTransfer?.getData(PRESET_TYPE);
    event.preventDefault();
    if (preset) add(preset, pointOf(event));
  });
}
