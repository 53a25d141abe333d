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
