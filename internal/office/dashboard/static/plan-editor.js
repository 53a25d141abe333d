// Starts the seating plan editor. Each script plan-….js begins with its task.
import { startArranging } from "./plan-arrange.js";
import { startBackdrop } from "./plan-backdrop.js";
import { startCanvas } from "./plan-canvas.js";
import { restoreDraft } from "./plan-draft.js";
import { startFields } from "./plan-fields.js";
import { startFiles } from "./plan-files.js";
import { startKeys } from "./plan-keys.js";
import { all, say } from "./plan-page.js";
import { startPointer } from "./plan-pointer.js";
import { startSeats } from "./plan-seats.js";
import { checkSoon, enqueue, update } from "./plan-store.js";
import { startSummary } from "./plan-summary.js";

enqueue(async () => {
  for (const notice of all("main > .notice")) { // it must go with the next change
    say(notice.textContent ?? "", notice.matches(".bad"));
    notice.remove();
  }
  await restoreDraft();
  startCanvas();
  startSeats();
  startArranging();
  startPointer();
  startFields();
  startSummary();
  startFiles();
  startKeys();
  checkSoon();
  await startBackdrop();
  update();
});
