// Keeps the unsaved drawing of the seating plan editor in the browser. IndexedDB has room for a stadium and an image.
//
// Each change is stored under its time, and replaces only the draft from which it comes. So two tabs never overwrite or delete
// each other's work. A tab remembers the time of its draft in sessionStorage, to find it after a reload.
import { opened } from "./plan-model.js";
import { root, say, start } from "./plan-page.js";
import { onChange, state, stored, update } from "./plan-store.js";
import { t } from "./texts.js";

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

/** @type {Set<number>} the times of the drafts that this page has opened or stored */
const ownDrafts = new Set();

/** @param {Partial<typeof state>} [draft] takes the place of this page's drafts; without it, they are only deleted */
async function replaceDraft(draft) {
  const time = Date.now() + Math.random(); // the fraction tells those of one millisecond apart
  const replaced = [...ownDrafts];
  ownDrafts.add(time);
  await inStorage((store) => {
    if (draft) store.put(draft, [...draftKey, time]);
    for (const old of replaced) store.delete([...draftKey, old]);
    return store.count();
  });
  for (const old of replaced) ownDrafts.delete(old);
  sessionStorage.setItem(String(draftKey), String(time));
}

/** @returns {Promise<typeof state | undefined>} this tab's draft, or else the latest since this tab last changed the plan */
async function findDraft() {
  const since = Number(sessionStorage.getItem(String(draftKey)));
  const keys = await inStorage((store) => store.getAllKeys(IDBKeyRange.bound([...draftKey, since], [...draftKey, Infinity])));
  const times = keys.map((key) => Number(/** @type {IDBValidKey[]} */ (key).at(-1)));
  const time = times.includes(since) ? since : times.at(-1);
  if (time === undefined) return undefined;
  ownDrafts.add(time);
  sessionStorage.setItem(String(draftKey), String(time));
  return inStorage((store) => store.get([...draftKey, time]));
}

/** Deletes the draft, before the page is left on purpose. */
export async function forgetDraft() {
  kept = state.drawing;
  await replaceDraft().catch(() => {}); // without storage there is no draft
}

/** Stores the drawing, or deletes the draft if undo has led back to the stored plan. */
async function keepDraft() {
  const { drawing, version, fixedTiers } = state;
  try {
    await replaceDraft(drawing === stored ? undefined : { drawing, version, fixedTiers });
    kept = drawing;
  } catch {
    say(t('This browser cannot keep a draft. Save before you leave the page.'), true);
  }
}

/** Continues with the draft, if there is one, and keeps each later change. */
export async function restoreDraft() {
  const draft = await findDraft().catch(() => undefined);
  if (draft) {
    kept = opened({ ...draft.drawing, byStage: draft.drawing.byStage && !start.orderIsFixed });
    update({ ...draft, drawing: kept });
    if (draft.version === start.version) say(t('These are your unsaved changes. To drop them, choose File and Discard my changes.'));
    else say(t('These are your unsaved changes, but a colleague has saved this plan since. Under File, download or discard yours.'), true);
  }
  let seen = state.drawing;
  onChange(() => {
    if (state.drawing !== seen) keepDraft();
    seen = state.drawing;
  });
  addEventListener("beforeunload", (event) => kept !== state.drawing && event.preventDefault());
}
