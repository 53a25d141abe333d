// Uploads a venue's codes and scans.
import { encode, post } from "./upload.js";
import { count, t, translate } from "./texts.js";

function upload(id, path, describe) {
  const form = document.getElementById(id), status = form.querySelector("[role=status]"), button = form.querySelector("button");
  form.onsubmit = async (event) => {
    event.preventDefault();
    Object.assign(status, { textContent: t('Uploading…'), className: "" });
    button.disabled = true;
    try {
      const answer = await post(path, { data: await encode(form.elements.data, true), encoding: form.elements.encoding.value });
      answer.warnings &&= await translate(answer.warnings);
      Object.assign(status, { textContent: describe(answer), className: answer.warnings || answer.conflicts || answer.waiting || answer.dropped ? "notice warn" : "notice" });
    } catch (error) {
      Object.assign(status, { textContent: error.message, className: "notice bad" });
    }
    button.disabled = false;
  };
}

upload("pool", "/code-pool", ({ available, waiting, warnings = [] }) =>
  [t('The codes are uploaded. Unused codes: {unused}. Valid tickets without one: {waiting}.', { unused: count(available), waiting: count(waiting) }),
    ...warnings].join(" "));
upload("scans", "/scans/import", ({ recorded, conflicts, unknown, dropped }) =>
  t('Recorded: {recorded}, with conflicts: {conflicts}.', { recorded: count(recorded), conflicts: count(conflicts) }) +
  " " + t('Unknown codes: {n}.', { n: count(unknown) }) +
  (conflicts ? " " + t('Attendance lists the conflicts.') : "") +
  (dropped ? " " + t('Dropped, because their tickets have too many scans: {n}.', { n: count(dropped) }) : ""));
