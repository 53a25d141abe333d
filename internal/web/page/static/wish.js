// Seat wishes. A wish stays in the browser's storage, which all tabs share, until the visitor's turn has come.
import { $, $$, announce, api, el, jitter, money, newKey, pause, retryAfter, t, undecided } from './live.js';

const event = () => $('#queue')?.dataset.event;
// kept replaces the storage in a browser that refuses it. draft has the values of the form, saved or not.
let kept, draft;

// stored returns {wish, id, tries}, or nothing. id and tries make the Idempotency-Key, so two tabs get the same hold.
export function stored() {
  try { return kept || JSON.parse(localStorage.getItem(`wish:${event()}`)); } catch { return null; }
}

export function store(value) {
  try {
    kept = null;
    if (value) localStorage.setItem(`wish:${event()}`, JSON.stringify(value));
    else localStorage.removeItem(`wish:${event()}`);
  } catch {
    kept = value;
  }
}

function read(form) {
  const f = new FormData(form), wheelchairs = Number(f.get('wheelchairs')), sections = [...f.getAll('section'), ''];
  const dates = f.getAll('date').filter(Boolean), when = f.has('date') && { dates, or_any_date: f.has('any_date') || !dates.length };
  const tickets = [...f].filter(([name, n]) => name.startsWith('tickets-') && n > 0).map(([name, n]) => ({ section: Number(name.slice(8)), count: Number(n) }));
  return !f.has('count') ? { tickets, ...when } : {
    ...when, count: Math.max(f.get('count'), wheelchairs), wheelchairs, allow_split: !f.has('together'), price_max_minor: Number(f.get('price')),
    sections: sections.slice(0, sections.indexOf('')).map(Number), or_anywhere: f.has('anywhere'),
  };
}

// showWish fills in the form. Call it whenever the page's content was replaced.
export function showWish() {
  const form = $('#wish'), saved = stored(), w = saved?.wish || draft;
  form?.classList.toggle('is-saved', !!saved);
  if (!form || !w) return;
  const f = form.elements, price = w.price_max_minor || '';
  for (const radio of $$('[name=count]', form)) radio.checked = Number(radio.value) === w.count;
  $$('select[name=date]', form).forEach((select, i) => { select.value = w.dates?.[i] ?? ''; });
  for (const { section, count } of w.tickets || []) if (f[`tickets-${section}`]) f[`tickets-${section}`].value = count;
  if (f.any_date) f.any_date.checked = w.or_any_date;
  if (f.together) f.together.checked = !w.allow_split;
  if (f.anywhere) f.anywhere.checked = w.or_anywhere;
  if (f.wheelchairs) f.wheelchairs.value = w.wheelchairs || '';
  // The event's prices may have changed since.
  if (f.price && !$(`[value="${price}"]`, f.price)) f.price.append(el('option', { value: price }, money(price, $('#queue').dataset)));
  if (f.price) f.price.value = price;
  $$('[name=section]', form).forEach((select, i) => {
    select.value = w.sections[i] ?? '';
    select.nextElementSibling.hidden = !(price && select.selectedOptions[0]?.dataset.from > price);
  });
}

function edit(save) {
  draft = read($('#wish'));
  store(save && draft.tickets?.length !== 0 && { wish: draft, id: newKey(), tries: 0 });
  showWish();
}

document.addEventListener('change', e => {
  if (!e.target.closest('#wish')) return;
  const hidden = $$('#wish .warn[hidden]');
  edit(stored());
  for (const warning of hidden.filter(w => !w.hidden)) {
    announce(`${warning.previousElementSibling.selectedOptions[0].text}: ${warning.textContent}`);
  }
});
document.addEventListener('click', e => {
  if (!e.target.matches('#wish button')) return;
  edit(e.target.value === 'save');
  $(stored() || e.target.value !== 'save' ? `#wish button:not([value=${e.target.value}])` : '#wish [name^=tickets]').focus();
  if (stored()) announce($('#wish .saved p').textContent);
  else announce(e.target.value === 'save' ? t('Choose at least one ticket.') : t('Your wish was removed.'));
});
addEventListener('storage', showWish);

// claim sends the wish, and returns the address to go to. It returns nothing if the visitor has no session after all.
export async function claim() {
  const shop = `/e/${event()}`, saved = stored();
  for (; saved;) {
    const r = await api('POST', `/api/v1/events/${event()}/holds`, { wish: saved.wish }, `${saved.id}-${saved.tries}`);
    const { code, choices = [] } = r.body.error || {};
    if (!r.ok && !undecided(r) && code !== 'overloaded') {
      saved.tries++; // the shop remembers a refusal under its key
      if (stored()?.id === saved.id) store(saved);
    }
    if (r.status === 401 || code === 'session_required') return;
    if (undecided(r) || r.status === 429 || code === 'event_paused' || code === 'event_not_open') {
      await pause(jitter(retryAfter(r, 3000)));
      continue;
    }
    store(null);
    if (r.ok) return `/e/${r.body.event}/checkout`;
    if ('dates' in $('#queue').dataset) return `${shop}/dates?choices`;
    if (code === 'buyer_has_hold') return `${shop}/checkout`;
    if (saved.wish.tickets) return `${shop}/seats?choices&${saved.wish.tickets.map(k => `tickets-${k.section}=${k.count}`).join('&')}`;
    // internal/web/seatwish/wish.go reads this form of a choice.
    const text = ({ wish: w, price_minor: price }) => [w.count, w.wheelchairs || 0, Number(!!w.allow_split), price, 0, ...w.sections || []].join('.');
    return `${shop}/seats${choices.length || code === 'wish_unmet' ? `?choices=${choices.map(text).join('_')}` : ''}`;
  }
}
