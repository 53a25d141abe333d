// Keeps the unsaved drawing of the seating plan editor in the browser. IndexedDB has room for a stadium and an image.
import { opened } from "./plan-model.js";
import { root, say, start } from "./plan-page.js";
import { onChange, state, stored, update } from "./plan-store.js";

const query = new URLSearchParams(location.search);
const planKey = [root.dataset.organization ?? "", location.pathname, query.get("venue") ?? ""];
const draftKey = ["draft", ...planKey, query.get("plan") ?? ""];

/** The key of the floor plan, which all plans of a venue share. */
export const backdropKey = ["backdrop", ...planKey];

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>} its result, once that is stored
 */
function resultOf(request) {
  return new Promise((resolve, reject) => {
    const { transaction } = request;
    request.onerror = () => reject(request.error);
    if (transaction) {
      transaction.onabort = () => reject(transaction.error);
      transaction.oncomplete = () => resolve(request.result);
    } else {
      request.onsuccess = () => resolve(request.result);
    }
  });
}

/** @type {Promise<IDBDatabase> | undefined} */
let database;

/**
 * @template T
 * @param {(store: IDBObjectStore) => IDBRequest<T>} use
 * @returns {Promise<T>}
 */
export async function inStorage(use) {
  if (!database) {
    const request = indexedDB.open("holdfast-plans", 1);
    request.onupgradeneeded = () => request.result.createObjectStore("plans");
    database = resultOf(request);
  }
  return resultOf(use((await database).transaction("plans", "readwrite").objectStore("plans")));
}

/** The latest drawing that a reload would not lose. */
let kept = stored;

/** Deletes the draft, before the page is left on purpose. */
export async function forgetDraft() {
  kept = state.drawing;
  await inStorage((store) => store.delete(draftKey)).catch(() => {}); // without storage there is no draft
}

/** Stores the drawing, or deletes the draft if undo has led back to the stored plan. */
async function keepDraft() {
  const { drawing, version, fixedTiers } = state;
  try {
    if (drawing === stored) await inStorage((store) => store.delete(draftKey));
    else await inStorage((store) => store.put({ drawing, version, fixedTiers }, draftKey));
    kept = drawing;
  } catch {
    say("This browser cannot keep a draft. Save before you leave the page.", true);
  }
}

/** Continues with the draft, if there is one, and keeps each later change. */
export async function restoreDraft() {
  const draft = await inStorage((store) => store.get(draftKey)).catch(() => undefined);
  if (draft) {
    kept = opened({ ...draft.drawing, byStage: draft.drawing.byStage && !start.orderIsFixed });
    update({ ...draft, drawing: kept });
    if (draft.version === start.version) say("These are your unsaved changes. To drop them, choose File and Discard my changes.");
    else say("These are your unsaved changes, but a colleague has saved this plan since. Under File, download or discard yours.", true);
  }
  let seen = state.drawing;
  onChange(() => {
    if (state.drawing !== seen) keepDraft();
    seen = state.drawing;
  });
  addEventListener("beforeunload", (event) => kept !== state.drawing && event.preventDefault());
}
