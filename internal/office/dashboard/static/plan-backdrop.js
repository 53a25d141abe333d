// The floor plan that lies behind the drawing of the seating plan editor, to trace over. It never leaves the browser.
import { ground, Konva, top, view } from "./plan-canvas.js";
import { backdropKey, inStorage } from "./plan-draft.js";
import { find, say } from "./plan-page.js";
import { onChange, state, update } from "./plan-store.js";
import { t } from "./texts.js";

const panel = find("#plan-backdrop", HTMLElement);
const adjusts = find("#plan-adjust", HTMLInputElement);
const image = new Konva.Image({ opacity: 0.5, draggable: true, visible: false });
const handles = new Konva.Transformer({
  nodes: [image], visible: false, flipEnabled: false, rotationSnaps: [0, 90, 180, 270],
  enabledAnchors: ["top-left", "top-right", "bottom-left", "bottom-right"],
});

/** @type {ArrayBuffer | undefined} the file, because Safari stores no Blob in a private window */
let content;

/** Stores the image with its place. */
async function keep() {
  const place = { ...image.position(), rotation: image.rotation(), scaleX: image.scaleX(), scaleY: image.scaleY() };
  await inStorage((store) => store.put({ content, place }, backdropKey)).catch(() => say(t('This browser cannot keep the image.'), true));
}

/** @param {boolean} isOn the image lies on top, where it takes the pointer */
function adjust(isOn) {
  adjusts.checked = isOn;
  handles.visible(isOn);
  image.moveTo(isOn ? top : ground);
  image.moveToBottom();
}

/** @param {ArrayBuffer | undefined} file */
async function show(file) {
  const bitmap = file && await createImageBitmap(new Blob([file])).catch(() => {
    throw new Error(t('This file is not an image that the browser can read. Save the floor plan as PNG or JPEG.'));
  });
  content = file;
  image.setAttrs({ image: bitmap, visible: Boolean(bitmap), width: bitmap?.width, height: bitmap?.height });
  panel.hidden = !bitmap;
}

/** @param {File} file */
export async function setBackdrop(file) {
  await show(await file.arrayBuffer());
  const { x, y, width, height } = view();
  const factor = 0.85 * Math.min(width / image.width(), height / image.height());
  const corner = { x: x + (width - factor * image.width()) / 2, y: y + (height - factor * image.height()) / 2 };
  image.setAttrs({ ...corner, rotation: 0, scaleX: factor, scaleY: factor });
  update({ selected: new Set() });
  adjust(true);
  say(t('Drag the image\'s corners until its seats are as large as those of a block. Then add or select a block.'));
  await keep();
}

/** Removes the image from the page and the browser. */
export async function removeBackdrop() {
  adjust(false);
  await show(undefined);
  await inStorage((store) => store.delete(backdropKey));
}

/** Shows the stored image, if there is one. */
export async function startBackdrop() {
  top.add(handles);
  adjust(false);
  adjusts.addEventListener("change", () => {
    if (adjusts.checked) update({ selected: new Set() });
    adjust(adjusts.checked);
  });
  onChange(() => handles.visible() && state.selected.size > 0 && adjust(false));
  image.on("dragend transformend", keep);
  const kept = await inStorage((store) => store.get(backdropKey)).catch(() => undefined);
  if (!kept) return;
  await show(kept.content);
  image.setAttrs(kept.place);
}
