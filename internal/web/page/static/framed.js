// Adapts a page to a frame on the organizer's site. It runs before the first paint, and before the other scripts.
if (top !== self) {
  const root = document.documentElement;
  root.classList.add('framed');

  // Where ordinary cookies are refused, the mark makes the server send partitioned ones: see embed.go.
  const keeps = (name, rest) => {
    document.cookie = `${name}=1; Path=/; ${rest}`;
    return document.cookie.split('; ').includes(`${name}=1`);
  };
  try {
    // Safari has this class from version 16.4. Before that it does not tell the server that a page is in a frame.
    if (!('DecompressionStream' in window)) throw Error();
    if (!keeps('probe', 'Max-Age=5; SameSite=Lax') && !keeps('framed', 'Max-Age=34560000; SameSite=None; Secure; Partitioned')) throw Error();
  } catch {
    root.classList.add('no-cookies');
  }

  // Only the pages of events and orders can be framed. Files, sign-in and other sites get a tab, and without cookies all do.
  addEventListener('click', ({ target }) => {
    const link = target.closest('a[href^="/"], a[href^=http]');
    const fits = link?.origin === location.origin && /^\/[eo]\/(?!.*(\.\w+|\/pass)$)/.test(link.pathname);
    if (link && (!fits || root.matches('.no-cookies'))) link.target = '_blank';
  }, true);

  // The embedding site learns the height and nothing else. A page with a timer or the map is no higher than the window,
  // so that the timer stays in view.
  addEventListener('DOMContentLoaded', () => {
    const { body } = document, page = Math.random();
    new ResizeObserver(() => {
      const map = body.matches('.page-seats:not(.no-cookies *)');
      const height = map ? 1e4 : Math.ceil(body.getBoundingClientRect().height);
      parent.postMessage({ height, fit: map || Boolean(document.querySelector('#timer')), page }, '*');
    }).observe(body);
  });
}
