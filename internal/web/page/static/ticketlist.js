// The plus and minus buttons of the ticket list, and its running total. The form works without them.
import { $, $$, announce, api, t } from './live.js';

const form = $('#tickets');
const tickets = () => $$('.stepper input[name^=tickets]').reduce((sum, input) => sum + Number(input.value), 0);
let timer, asked = 0;

// showTotal asks the shop what the choice costs, because the fees are not a sum over the tickets.
function showTotal() {
  const total = $('#total'), mine = ++asked;
  if (!total) return;
  clearTimeout(timer);
  timer = setTimeout(async () => {
    const chosen = $$('.stepper input').filter(input => input.value > 0).map(input => [input.name, input.value]);
    const r = chosen.length ? await api('GET', `${form.dataset.total}?${new URLSearchParams(chosen)}`) : {};
    if (mine !== asked) return;
    const text = r.ok ? r.body.total : '';
    if (text && text !== total.textContent) announce(t('Total: {total}', { total: text }));
    total.textContent = text;
  }, 150);
}

form.addEventListener('input', showTotal);
form.addEventListener('click', e => {
  const button = e.target.closest('[data-step]');
  if (!button) return;
  const input = $('input', button.parentNode), step = Number(button.dataset.step);
  const atLimit = step > 0 && !button.closest('#add-ons') && tickets() >= Number(form.dataset.perHold);
  $('#limit').classList.toggle('error', atLimit);
  if (atLimit) {
    $('#limit').scrollIntoView({ block: 'nearest' });
    return announce($('#limit').textContent);
  }
  input.stepUp(step);
  announce(`${input.labels[0].textContent}: ${input.value}`);
  showTotal();
});
