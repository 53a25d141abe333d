// Opens templates and files in the seating plan editor, and saves or downloads its drawing.
import { setBackdrop } from "./plan-backdrop.js";
import { fit } from "./plan-canvas.js";
import { forgetDraft } from "./plan-draft.js";
import { opened, withTiers } from "./plan-model.js";
import { all, ask, find, form, say, start } from "./plan-page.js";
import { edit, enqueue, state } from "./plan-store.js";
import { t } from "./texts.js";

/** @typedef {import("./plan-model.js").Drawing} Drawing */

const fileDialog = find("#plan-file", HTMLDialogElement);
const saveDialog = find("#plan-saving", HTMLDialogElement);
const review = find("#plan-review", HTMLElement);

/** Opens the dialog with templates and files. */
export function showFiles() {
  fileDialog.showModal();
}

/** Closes the dialog that is open. */
export function closeDialog() {
  fileDialog.close();
  saveDialog.close();
}

/**
 * @param {Drawing} drawing
 * @param {Drawing["tiers"]} fixed the price categories of the event
 * @returns {Drawing} one whose price categories begin with those
 */
function withFixedTiers(drawing, fixed) {
  const tiers = [...fixed, ...drawing.tiers.filter(({ name }) => !fixed.some((tier) => tier.name === name))];
  const numbers = [0, ...drawing.tiers.map(({ name }) => 1 + tiers.findIndex((tier) => tier.name === name))];
  return { ...withTiers(drawing, tiers, numbers), byStage: drawing.byStage && !start.orderIsFixed };
}

/** @param {Record<string, string | Blob>} source of a plan that replaces the drawing */
async function replaceDrawing(source) {
  closeDialog();
  await edit(async (drawing) => {
    const answer = await ask("open", source);
    if (answer.warnings) say(t('Note: {warnings}.', { warnings: answer.warnings.join(". ") }));
    state.seats = new Map();
    return opened(withFixedTiers(answer.drawing, drawing.tiers.slice(0, state.fixedTiers)));
  });
  fit();
}

/** @returns {Promise<void>} */
export function download() {
  closeDialog();
  return enqueue(async () => {
    const { file } = await ask("download", { drawing: state.drawing });
    const href = URL.createObjectURL(new Blob([file], { type: "application/yaml" }));
    Object.assign(document.createElement("a"), { href, download: "seating-plan.yaml" }).click();
  });
}

/** Goes back to the stored plan, which a colleague may have changed. */
export async function discard() {
  if (!confirm(t('Discard your changes, and open the saved plan?'))) return;
  await forgetDraft();
  location.reload();
}

/**
 * @param {string} [confirm] the token of a review that was accepted
 * @returns {Promise<void>}
 */
function send(confirm = "") {
  closeDialog();
  return enqueue(async () => {
    say("Saving…");
    const answer = await ask("save", { drawing: state.drawing, version: state.version, confirm });
    if (answer.location) {
      await forgetDraft();
      location.replace(answer.location);
      await new Promise(() => {}); // no later change may be made to the old version
    }
    say("");
    showSaveDialog(answer.review ?? "");
  });
}

/** @param {string} html the server's review, or nothing to ask for the dates */
function showSaveDialog(html) {
  review.innerHTML = html;
  for (const part of all("#plan-dates, #plan-proceed")) part.hidden = html !== "";
  for (const link of all("#plan-review [data-discard]")) {
    const button = Object.assign(document.createElement("button"), { type: "button", textContent: t('Back to the drawing') });
    button.dataset.do = "close";
    link.replaceWith(button);
  }
  saveDialog.showModal();
}

/** Saves the drawing. A show first asks for which dates. */
export function save() {
  if (saveDialog.open) return;
  if (document.querySelector("#plan-dates input")) showSaveDialog("");
  else send();
}

/**
 * @param {string} selector of a file input
 * @param {(file: File) => void} use
 */
function onFile(selector, use) {
  const input = find(selector, HTMLInputElement);
  input.addEventListener("change", () => {
    const file = input.files?.[0];
    closeDialog();
    if (file) use(file);
    input.value = "";
  });
}

/** Listens to the dialogs. */
export function startFiles() {
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    if (saveDialog.open) send(event.submitter instanceof HTMLButtonElement ? event.submitter.value : "");
    else save();
  });
  for (const button of all("[data-template]")) {
    button.addEventListener("click", () => replaceDrawing({ template: button.dataset.template ?? "" }));
  }
  onFile("#plan-upload", (file) => replaceDrawing({ file, encoding: find("[name=encoding]", HTMLSelectElement).value }));
  onFile("#plan-image", (file) => enqueue(() => setBackdrop(file)));
}
