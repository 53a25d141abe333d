// Checks a file of sold tickets with a dry run after every change of the form, starts its import, and follows the jobs of the show.
import { encode, get, post } from "./upload.js";
import { count, dateLanguage, language, t, translate } from "./texts.js";

const $ = (selector) => document.querySelector(selector);
const form = $("#import-form"), fields = form.elements;
let checked; // the request whose dry run is shown
let hasChosenColumns = false; // for this file
let latest = 0; // the number of the last dry run
const CHANGES_PER_CLICK = 200, POLL_MS = 500;

function element(name, properties, ...inside) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...inside);
  return made;
}

function fillTable(id, headings, rows) {
  const row = (tag) => (cells) => element("tr", {}, ...cells.map((cell) => element(tag, {}, cell)));
  $(id).replaceChildren(element("thead", {}, row("th")(headings)), element("tbody", {}, ...rows.map(row("td"))));
  $(id).hidden = rows.length === 0;
}

const say = (textContent, className = textContent && "notice") => Object.assign($("#status"), { textContent, className });

// pairs returns NAME=VALUE for each list of a fieldset in which something is chosen.
const pairs = (id) => $(id).hidden ? [] : [...$(id).querySelectorAll("select")].filter((list) => list.value !== "?")
  .map((list) => `${list.dataset.field}=${list.value}`);

// ask adds a list for each name that has none yet, and for each that has an earlier answer.
function ask(id, names = [], choices, answers = {}) {
  const asked = [...$(id).querySelectorAll("select")].map((list) => list.dataset.field);
  for (const name of [...new Set([...names, ...Object.keys(answers)])].filter((name) => !asked.includes(name))) {
    const list = element("select", {}, $(choices).content.cloneNode(true));
    list.dataset.field = name;
    if (!names.includes(name) && [...list.options].some(({ value }) => value === answers[name])) list.value = answers[name];
    $(id).append(element("label", {}, name || t('(no name)'), list));
    $(id).hidden = false;
  }
}

// showColumns fills the lists once for each file. A field that must be decided has no choice made.
function showColumns({ headings, columns = {}, undecided_fields: undecided = [] }) {
  if (!headings) return;
  const isNew = $("#columns").hidden;
  for (const list of $("#columns").querySelectorAll("select")) {
    const field = list.dataset.field;
    if (!isNew && !undecided.includes(field)) continue;
    list.replaceChildren(...undecided.includes(field) ? [new Option(t('Choose…'), "?")] : [],
      new Option(t('(none)'), ""), ...headings.filter(Boolean).map((heading) => new Option(heading)));
    if (columns[field] && !undecided.includes(field)) list.value = columns[field];
  }
  $("#columns").hidden = false;
}

function showChanges(changes, shown = CHANGES_PER_CLICK) {
  fillTable("#changes", [t('Line'), t('Person'), t('Seat'), t('What happens')], changes.slice(0, shown).map((change) =>
    [count(change.line), [change.name, change.email].filter(Boolean).join(", ") || (change.id ?? ""), `${change.event}: ${change.seat}`, change.text]));
  Object.assign($("#more"), { hidden: shown >= changes.length, textContent: t('Show more of the {n} changes', { n: count(changes.length) }),
    onclick: () => showChanges(changes, 4 * shown) });
}

/**
 * @param {boolean | undefined} isConflict
 * @param {string} ticket its holder and id; may be empty
 * @returns {string}
 */
function problemTitle(isConflict, ticket) {
  if (!ticket) return isConflict ? t('Conflict') : t('Problem');
  return isConflict ? t('Conflict with {ticket}', { ticket }) : t('Problem with {ticket}', { ticket });
}

/**
 * inOwnLanguage translates the texts of a result, which the API writes in English.
 * @param {Record<string, any>} result of a dry run, or a job
 * @returns {Promise<Record<string, any>>} the same result
 */
async function inOwnLanguage(result) {
  /** @type {(key: string, all?: Record<string, any>[]) => [Record<string, any>, string][]} */
  const field = (key, all = []) => all.map((object) => [object, key]);
  const places = [[result, "confirmation"], ...Object.keys(result.warnings ?? []).map((i) => [result.warnings, i]),
    ...field("message", result.problems), ...field("message", result.undo?.problems),
    ...field("label", result.dates), ...field("label", result.undo?.dates),
    ...field("text", result.changes), ...field("seat", result.changes?.slice(0, CHANGES_PER_CLICK)),
  ].filter(([object, key]) => object[key]);
  const texts = await translate(places.map(([object, key]) => object[key]));
  places.forEach(([object, key], i) => { object[key] = texts[i]; });
  return result;
}

/**
 * @param {{line: number, id?: string, name?: string, message: string, conflict?: boolean}[]} [problems]
 * @returns {string[][]} the rows of a table
 */
const problemRows = (problems = []) => problems.map(({ line, id, name, message, conflict }) =>
  [count(line), `${problemTitle(conflict, [name, id].filter(Boolean).join(", "))}: ${message}`]);

/** @param {Record<string, any>} [undo] what undoing an import does, or has done */
function showUndo(undo) {
  $("#undone").hidden = !undo;
  if (!undo) return;
  const figures = { [t('Valid again')]: "added", [t('Changed back')]: "changed", [t('Cancelled')]: "cancelled",
    [t('Check-ins taken back')]: "checked_in" };
  fillTable("#undo-counts", [t('Tickets and add-ons'), t('Quantity')], Object.entries({ ...figures, [t('Stay as they are')]: "conflict_count" })
    .filter(([, field]) => undo[field] > 0).map(([text, field]) => [text, count(undo[field])]));
  fillTable("#undo-dates", [t('Date'), ...Object.keys(figures)],
    undo.dates.map((date) => [date.label || date.event, ...Object.values(figures).map((field) => count(date[field]))]));
  fillTable("#undo-problems", [t('Line'), t('Why it stays as it is')], problemRows(undo.problems));
}

// show takes the result of a dry run, or a job.
function show(result, title) {
  const amount = (minor) => new Intl.NumberFormat(language, { style: "currency", currency: result.currency }).format(minor / 10 ** result.decimals);
  $("#result h2").textContent = title;
  fillTable("#counts", [t('Tickets and add-ons'), t('Quantity')], [[t('New'), result.added],
    [t('… of which suspended: they do not enter'), result.suspended], [t('… of which without a code: they get one by email'), result.without_code],
    [t('Changed'), result.changed], [t('Cancelled'), result.cancelled], [t('Checked in'), result.checked_in], [t('Unchanged'), result.unchanged],
    [t('Skipped: tests, cancelled before, or left out'), result.skipped], [t('Conflicts'), result.conflict_count],
    [t('Problems'), result.problem_count]].filter(([, n], i) => n > 0 || i === 0 && n === 0).map(([text, n]) => [text, count(n)]));
  const hasSums = Boolean(result.currency);
  fillTable("#dates", [t('Date'), t('New'), t('Changed'), t('Cancelled'), t('Checked in'), ...hasSums ? [t('Tickets'), t('Add-ons'), t('Sold for')] : []],
    result.dates.map((date) => [date.label || date.event, ...[date.added, date.changed, date.cancelled, date.checked_in].map(count),
      ...hasSums ? [count(date.tickets), count(date.add_ons), amount(date.amount_minor)] : []]));
  $("#unused").textContent = result.unused_columns ? t('Columns that are not used: {names}.', { names: result.unused_columns.join(", ") }) : "";
  $("#warnings").replaceChildren(...(result.warnings ?? []).map((text) => element("p", { className: "notice warn" }, text)));
  const share = result.remembered?.allocation;
  $("#remembered").textContent = !result.remembered ? ""
    : share ? t('The choices above are those of this seller\'s last import, and the seller\'s share is “{share}”. You can change them.', { share })
      : t('The choices above are those of this seller\'s last import. You can change them.');
  fillTable("#problems", [t('Line'), t('Why it is left out')], problemRows(result.problems));
  showUndo(result.undo);
  showChanges(result.changes ?? []);
  $("#confirmation span").textContent = result.confirmation ? `${result.confirmation} ${t('That is what I want.')}` : "";
  $("#confirmation input").checked = false;
  $("#confirmation").hidden = !result.confirmation;
  $("#start").hidden = $("#see").hidden = true;
  $("#result").hidden = false;
}

// offer shows the button that goes on from the result.
const offer = (textContent, onclick) => Object.assign($("#start"), { hidden: false, textContent, onclick });

async function check() {
  const run = ++latest;
  $("#result").hidden = true;
  say(t('Checking the file…'));
  try {
    const request = { data: await encode(fields.data, true), plan: await encode(fields.plan), source: fields.source.value.trim(),
      encoding: fields.encoding.value, allocation: fields.allocation?.value, email: fields.email.checked,
      columns: pairs("#columns"), products: pairs("#products"), statuses: pairs("#statuses"), check_ins: pairs("#check-ins"),
      quantities: fields.quantities.value, other_dates: fields.other_dates.value };
    const result = await inOwnLanguage(await post("/imports", { ...request, dry_run: true }));
    if (run !== latest) return;
    checked = { ...request, skip_problems: result.problem_count > 0 };
    showColumns(result);
    const { remembered = {} } = result;
    ask("#products", result.unknown_products, "#product-choices", remembered.products);
    ask("#statuses", result.unknown_statuses, "#status-choices", remembered.statuses);
    ask("#check-ins", result.unknown_check_ins, "#check-in-choices", remembered.check_ins);
    fields.quantities.value ||= remembered.quantities ?? "";
    if (result.asks_quantities || remembered.quantities) $("#quantities").hidden = false;
    if (result.asks_other_dates) $("#other-dates").hidden = false;
    show(result, t('What the import will do'));
    const hasWork = result.added + result.changed + result.cancelled > 0;
    if (hasWork) offer(result.problem_count > 0 ? t('Import, without the lines that have problems') : t('Import'), start);
    if (hasWork) say(t('The file is checked. Nothing has changed yet.'));
    else if (result.problem_count > 0) say(t('Nothing can be imported yet. Answer the questions above, or correct the file.'), "notice warn");
    else say(t('There is nothing to import.'));
  } catch (error) {
    if (run === latest) say(error.message, "notice bad");
  }
}

// work runs a task with the controls locked, and shows its error.
async function work(text, task) {
  const progress = $("progress");
  const lock = (disabled) => [...fields, ...document.querySelectorAll("#start, #jobs button")].forEach((control) => Object.assign(control, { disabled }));
  lock(true);
  progress.removeAttribute("value");
  progress.hidden = false;
  say(text);
  try {
    await task();
    say("");
  } catch (error) {
    say(error.message, "notice bad");
  }
  progress.hidden = true;
  lock(false);
  await listJobs();
}

// follow returns a job once its work is done.
async function follow(id) {
  for (;;) {
    const job = await get(`/imports/${id}`);
    if (job.remaining === 0) return inOwnLanguage(job);
    Object.assign($("progress"), { max: job.total, value: job.total - job.remaining });
    say(t('Tickets left: {n}. The work goes on if you close this page.', { n: count(job.remaining) }));
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** @type {Record<string, string>} */
const STATES = { running: t('running'), done: t('done'), undoing: t('undoing'), undone: t('undone') };
const stateOf = (job) => STATES[job.state] ?? job.state;

function showJob(job) {
  show(job, t('The import is {state}', { state: stateOf(job) }));
  $("#see").hidden = false;
  $("#result h2").focus();
}

function start() {
  if (!$("#confirmation").hidden && !$("#confirmation input").checked) {
    say(t('Nothing has changed yet. Confirm what the file takes away first.'), "notice warn");
    return $("#confirmation input").focus();
  }
  $("progress").scrollIntoView({ block: "center" });
  return work(t('Sending the file…'), async () => {
    let result;
    do result = await post("/imports", { ...checked, confirm: $("#confirmation input").checked });
    while (result.remaining > 0 && !result.import); // an earlier import is still running
    if (result.remaining > 0) return showJob(await follow(result.import));
    showJob(await inOwnLanguage({ ...result, confirmation: "", state: "done" }));
  });
}

const previewUndo = (job) => work(t('Checking what can be undone…'), async () => {
  const preview = await inOwnLanguage(await post(`/imports/${job.id}/undo`, { dry_run: true }));
  show({ dates: [], undo: preview.undo }, t('What undoing takes back'));
  offer(t('Undo this import'), () => work(t('Undoing…'), async () => {
    await post(`/imports/${job.id}/undo`, {});
    showJob(await follow(job.id));
  }));
  $("#result h2").focus();
});

// listJobs shows the imports of the show, and returns them.
async function listJobs() {
  const { items } = await get("/imports").catch(() => ({ items: [] }));
  const button = (text, onclick) => element("button", { className: "plain", onclick }, text);
  fillTable("#jobs", [t('Started'), t('Actions'), t('State'), t('New'), t('Changed'), t('Cancelled'), t('Conflicts'), t('Seller'), t('By')], items.map((job) =>
    [new Date(job.started_at).toLocaleString(dateLanguage, { dateStyle: "medium", timeStyle: "short" }),
      element("span", { className: "actions" }, button(t('Show'), () => work("", async () => showJob(await follow(job.id)))),
        ...job.can_undo ? [button(t('Undo…'), () => previewUndo(job))] : []),
      stateOf(job), ...[job.added, job.changed, job.cancelled, job.conflict_count].map(count), job.source ?? t('Not named'), job.author ?? ""]));
  $("#history").hidden = items.length === 0;
  return items;
}

form.onsubmit = (event) => {
  event.preventDefault();
  check();
};
form.onchange = ({ target }) => {
  if (target === fields.data) { // these answers were about the other file
    $("#columns").hidden = $("#quantities").hidden = $("#other-dates").hidden = true;
    fields.quantities.value = fields.other_dates.value = "";
    for (const id of ["#products", "#statuses", "#check-ins"]) {
      $(id).replaceChildren($(id + " legend"));
      $(id).hidden = true;
    }
  }
  if (target === fields.source && !hasChosenColumns) $("#columns").hidden = true; // the seller's own may differ from the guess
  hasChosenColumns = target !== fields.data && (hasChosenColumns || $("#columns").contains(target));
  if (fields.data.files.length > 0) check();
};
const running = (await listJobs()).find((job) => job.remaining > 0);
if (running) work("", async () => showJob(await follow(running.id)));
