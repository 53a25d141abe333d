// For pages that stay open while their content changes.
import { $, $$, activate, announce, read } from './live.js';

// headlines returns the texts that say what state the page is in, beginning with its heading.
const headlines = () => [$('h1'), ...$$('main .notice[role=status], .card.message:not([hidden])')].map(e => e.innerText);

// announceChanges reads the headlines that are new, or the heading if a notice has gone.
function announceChanges(before) {
  const now = headlines(), news = now.filter(text => !before.includes(text));
  if (news.length) news.forEach(announce);
  else if (now.length < before.length) announce(now[0]);
}

// replaceMain keeps the event's image, so that the browser does not load it again in another size.
function replaceMain(main) {
  const version = image => image?.getAttribute('src').match(/v=\w+/)?.[0];
  const loaded = $('main img.image'), thumbnail = $('.crumb img', main), isSame = loaded && version(loaded) === version(thumbnail);
  if (isSame) thumbnail.remove();
  $('main').replaceWith(document.adoptNode(main));
  if (isSame) $('.crumb').prepend(loaded);
}

/**
 * showPage replaces this page's content with that of another, without a flash and without stopping the sound.
 * @param {string} html
 * @returns {boolean} false if html is no page of the shop
 */
export function showPage(html) {
  // The parser checks inline styles against the current page's policy, which may not list them.
  const page = new DOMParser().parseFromString(html.replace(/<style>[^]*?<\/style>/g, ''), 'text/html'), main = $('main', page);
  if (!main) return false;
  const focused = $('main').contains(document.activeElement);
  const before = headlines();
  replaceMain(main);
  document.title = page.title;
  document.body.className = page.body.className;
  // A shared page has no CSRF token, so copy the current page's token into the new forms.
  const csrf = $('meta[name=csrf]'), fresh = $('meta[name=csrf]', page).content;
  if (fresh !== 'shared') csrf.content = fresh;
  for (const input of $$('input[name=csrf]')) input.value = csrf.content;
  activate();
  if (focused) $('main').focus();
  announceChanges(before);
  return true;
}

// refresh loads this page again and shows it.
export async function refresh(url = location.href) {
  try {
    const r = await read(url, { Accept: 'text/html' });
    if (r.status === 429 || r.status >= 500) return false;
    return !r.redirected && showPage(await r.text()) || location.assign(r.url);
  } catch {
    return false;
  }
}
