// Joins the waiting room with one request to a frontend, also from a page that a CDN has served. queue.js then takes over.
import { $ } from './live.js';
import { answer, insist, showBusy } from './challenge.js';

// A form with one of these fields does more than join, and only the frontend knows which page follows.
const needsPage = form => ['email', 'code', 'walk_in'].some(name => form.elements[name]);

document.addEventListener('submit', async e => {
  const form = e.target;
  if (form.id !== 'join' || needsPage(form)) return;
  e.preventDefault();
  showBusy($('button', form));
  const event = form.getAttribute('action').split('/')[2];
  const r = await insist('POST', `/api/v1/events/${event}/queue?room=${document.documentElement.lang}`, await answer(form));
  if (!r.ok) return form.submit(); // fall back to the personal page
  history.pushState(null, '', form.action);
  addEventListener('popstate', () => location.href.startsWith(form.action) || location.reload());
  document.dispatchEvent(new CustomEvent('joined', { detail: { ...r.body, event, html: r.html } }));
});
