// The elements of the seating plan editor's page, its messages, and its requests to the server.
import { t } from "./texts.js";

/** @typedef {import("./plan-model.js").Drawing} Drawing */
/** @typedef {{text: string, refuses: boolean, items: number[], at: number[]}} Problem */
/** @typedef {{capacity: number[], order: number[], stage: number, problems: Problem[]}} Report */
/**
 * Each action sets some of these fields.
 * @typedef {{drawing: Drawing, warnings?: string[], report: Report, file: string, review?: string, location?: string}} Answer
 */

/**
 * @template {HTMLElement} T
 * @param {string} selector
 * @param {new () => T} type
 * @returns {T}
 */
export function find(selector, type) {
  const found = document.querySelector(selector);
  if (!(found instanceof type)) throw new Error(`the page lacks ${selector}`);
  return found;
}

/**
 * @param {string} selector
 * @returns {HTMLElement[]}
 */
export function all(selector) {
  return [...document.querySelectorAll(selector)].filter((found) => found instanceof HTMLElement);
}

export const root = find("#plan", HTMLElement);
export const form = find("#plan-form", HTMLFormElement);

/** @type {{drawing: Drawing, version: string, fixedTiers: number, orderIsFixed: boolean}} */
export const start = JSON.parse(find("#plan-start", HTMLScriptElement).text);

/**
 * Shows a message below the drawing, until the next change.
 * @param {string} text
 * @param {boolean} [hasFailed]
 */
export function say(text, hasFailed = false) {
  const message = find("#plan-message", HTMLElement);
  message.textContent = text;
  message.classList.toggle("failed", hasFailed);
}

/** @param {unknown} error */
export function sayError(error) {
  say(error instanceof Error ? error.message : String(error), true);
}

/**
 * Tells a screen reader what the canvas shows.
 * @param {string} text
 */
export function speak(text) {
  find("#plan-spoken", HTMLElement).textContent = text;
}

/**
 * Sends the page's form with more fields. It throws an error with the server's refusal.
 * @param {string} action
 * @param {Record<string, string | Blob | Drawing>} fields
 * @returns {Promise<Answer>}
 */
export async function ask(action, fields) {
  const body = new FormData(form);
  body.set("action", action);
  for (const [name, value] of Object.entries(fields)) {
    body.set(name, typeof value === "string" || value instanceof Blob ? value : JSON.stringify(value));
  }
  const response = await fetch(location.href, { method: "POST", body }).catch(() => {
    throw new Error(t('The server did not answer. Your drawing is kept: try again.'));
  });
  if (!response.headers.get("Content-Type")?.startsWith("application/json")) {
    const isSignedOut = response.status === 401 || response.status === 403;
    throw new Error(isSignedOut ? t('Your session has ended. Reload the page and sign in: your drawing is kept.')
      : t('The server refused the request with status {status}. Your drawing is kept: try again.', { status: response.status }));
  }
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.error);
  return answer;
}
