// Texts and numbers in the reader's language. The server translates the texts in calls of t and plural before it serves a script.

/** The page's language. */
export const language = globalThis.document?.documentElement.lang || 'en';

/**
 * count writes a number with the separators of the page's language.
 * @param {number} n
 * @returns {string}
 */
export const count = n => Number(n).toLocaleString(language);

/**
 * t marks a text, which must be in single quotes, and puts each value in place of its name in braces.
 * @param {string} text
 * @param {Record<string, string | number>} [values]
 * @returns {string}
 */
export const t = (text, values = {}) => text.replace(/{(\w+)}/g, (_, name) => String(values[name]));

/**
 * plural writes a number with its noun.
 * @param {number} n
 * @param {...string} nouns the singular and the plural, in single quotes
 * @returns {string}
 */
export const plural = (n, ...nouns) => `${count(n)} ${nouns[Number(n !== 1)]}`;

/** The locale for dates and times, which have the day before the month and 24 hours in English too. */
export const dateLanguage = language === 'en' ? 'en-GB' : language;

/**
 * translate asks the server for English texts of the API in the page's language. If that fails, they stay English.
 * @param {string[]} texts
 * @returns {Promise<string[]>}
 */
export async function translate(texts) {
  const TEXTS_PER_REQUEST = 100;
  const csrf = document.querySelector('input[name=csrf]')?.getAttribute('value') ?? '';
  const distinct = language === 'en' ? [] : [...new Set(texts)];
  const known = new Map();
  for (let at = 0; at < distinct.length; at += TEXTS_PER_REQUEST) {
    const some = distinct.slice(at, at + TEXTS_PER_REQUEST);
    const body = new URLSearchParams([['csrf', csrf], ...some.map(text => ['text', text])]);
    const answer = await fetch('/dashboard/translate', { method: 'POST', body }).then(r => r.json()).catch(() => null);
    if (!answer) break;
    some.forEach((text, i) => known.set(text, answer[i]));
  }
  return texts.map(text => known.get(text) ?? text);
}
