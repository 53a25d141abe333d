// The plus and minus buttons of the ticket list. The form works without them.
import { $, $$, announce } from './live.js';

const form = $('#tickets');
const total = () => $$('.stepper input').reduce((sum, input) => sum + Number(input.value), 0);

form.addEventListener('click', e => {
  const button = e.target.closest('[data-step]');
  if (!button) return;
  const input = $('input', button.parentNode), step = Number(button.dataset.step);
  const atLimit = step > 0 && total() >= Number(form.dataset.perHold);
  $('#limit').classList.toggle('error', atLimit);
  if (atLimit) {
    $('#limit').scrollIntoView({ block: 'nearest' });
    return announce($('#limit').textContent);
  }
  input.stepUp(step);
  announce(`${input.labels[0].textContent}: ${input.value}`);
});
