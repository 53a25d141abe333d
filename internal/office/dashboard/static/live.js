// Updates the page with the fragments that the server streams. Each message holds all changed fragments of one
// revision.
import { t } from "./texts.js";

const status = document.querySelector("[data-stream]");
const silenceMaxMs = 15000; // the server sends something at least every five seconds

function connect() {
  const stream = new EventSource(status.dataset.stream);
  let silence = setTimeout(reconnect, silenceMaxMs);
  function show(live) {
    const text = live ? t('Live') : t('Reconnecting: figures may be out of date');
    if (status.textContent !== text) status.textContent = text; // a screen reader reads every write
    status.className = live ? "pill good" : "pill bad";
  }
  function reconnect() {
    clearTimeout(silence);
    stream.close();
    show(false);
    setTimeout(connect, 2000);
  }
  stream.onerror = reconnect;
  stream.onmessage = (message) => {
    clearTimeout(silence);
    silence = setTimeout(reconnect, silenceMaxMs);
    for (const [id, html] of Object.entries(JSON.parse(message.data))) {
      const part = document.getElementById(id);
      if (part) part.innerHTML = html;
    }
    show(true);
  };
  stream.addEventListener("denied", () => location.reload());
}
if (status) connect();

const print = document.getElementById("print");
if (print) {
  print.hidden = false;
  print.onclick = () => window.print();
}
