// Puts an event's shop on another site, in a frame that sizes itself: see docs/organizers/organizer.md. Unlike the other
// scripts, it has a fixed address.
(() => {
  const script = document.currentScript, shop = new URL(script.src).origin, { event, lang, title } = script.dataset;
  const frame = document.createElement('iframe');
  const query = new URLSearchParams([...new URLSearchParams(location.search)].filter(([name]) => name.startsWith('utm_')));
  if (lang) query.set('lang', lang);
  frame.src = `${shop}/e/${encodeURIComponent(event)}${`?${query}`.replace(/\?$/, '')}`;
  frame.title = title || 'Tickets';
  frame.allow = 'payment; screen-wake-lock';
  frame.style.cssText = 'display:block;width:100%;height:40rem;border:0';
  let asked, page;
  const resize = () => { if (asked) frame.style.height = `${Math.min(asked.height, asked.fit ? innerHeight : Infinity)}px`; };
  addEventListener('resize', resize);
  addEventListener('message', ({ source, origin, data }) => {
    if (source !== frame.contentWindow || origin !== shop || !data?.height) return;
    asked = data;
    resize();
    // The next page begins at its top, as it would in a window of its own.
    if (page && page !== data.page && (data.fit || frame.getBoundingClientRect().top < 0)) frame.scrollIntoView();
    page = data.page;
  });
  script.after(frame);
})();
