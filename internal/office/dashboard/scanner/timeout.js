// timeout is AbortSignal.timeout, which Safari 15 lacks.
export function timeout(ms) {
  const controller = new AbortController();
  const giveUp = () => controller.abort();
  setTimeout(giveUp, ms);
  return controller.signal;
}
