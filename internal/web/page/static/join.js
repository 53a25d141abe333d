// Joins from a page that a CDN may have served, with one request to a frontend. queue.js then takes over.
import { $ } from './live.js';
import { answer, insist, showBusy } from './challenge.js';

document.addEventListener('submit', async e => {
  const form = e.target;
  if (form.id !== 'join' || form.elements.csrf.value !== 'shared') return;
  e.preventDefault();
  showBusy($('button', form));
  const event = form.getAttribute('action').split('/')[2];
  const r = await insist('POST', `/api/v1/events/${event}/queue`, await answer(form));
  if (!r.ok) return form.submit(); // fall back to the personal page
  history.pushState(null, '', form.action);
  addEventListener('popstate', () => location.href.startsWith(form.action) || location.reload());
  document.dispatchEvent(new CustomEvent('joined', { detail: { ...r.body, event } }));
});
