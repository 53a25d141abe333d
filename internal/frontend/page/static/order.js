// Reloads an order until its payment is captured, at growing intervals.
import { $, pause, refresh } from './live.js';

for (let ms = 2000; $('#capturing'); ms = Math.min(30e3, ms * 1.5)) {
  await pause(ms);
  await refresh();
}
