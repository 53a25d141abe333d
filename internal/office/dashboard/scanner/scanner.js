// The scanner's page. door.js decides the scans, and camera.js and handscanner.js get the codes.
import { startCamera } from "./camera.js";
import { findCode } from "./code.js";
import { Door } from "./door.js";
import { listenToHandScanner } from "./handscanner.js";
import { count, dateLanguage, t } from "../static/texts.js";

const $ = (selector) => document.querySelector(selector);
const verdicts = { ...JSON.parse(document.body.dataset.verdicts), error: { Title: t('Not checked') },
  signed_out: { Title: t('Not checked'), Advice: t('You are signed out. Sign in again, or use another scanner.') } };
const door = new Door(document.body.dataset.event);
const started = door.start();

const tones = { welcome: "good", goodbye: "out", already_in: "warn", not_in: "warn", add_on: "warn", not_add_on: "warn",
  wrong_door: "warn", unknown_door: "warn" };
const toneOf = (verdict) => tones[verdict] ?? "bad";
const titleOf = (verdict) => verdicts[verdict]?.Title ?? verdict;
const join = (...parts) => parts.filter(Boolean).join(" · ");

// The API and the offline list are in English. The page has the translations of their messages.
const messages = JSON.parse(document.body.dataset.messages);
const inOwnWords = (message) => messages[message] ?? message;
const seatName = (label) => label?.replace(/, row (.+), seat ([^,]+)$/, (_, row, seat) => t(', row {row}, seat {seat}', { row, seat }));

function clock(time) {
  const at = new Date(time), today = at.toDateString() === new Date(door.now()).toDateString();
  return at.toLocaleString(dateLanguage, { hour: "2-digit", minute: "2-digit", ...!today && { day: "numeric", month: "short" } });
}

// Scanning

let queue = started, fading;

// check decides one scan after the other, so that the page shows the answers in the order of the guests.
function check(shown, out = $("#out").checked, add_ons = $("#add-ons").checked) {
  const settings = { door: doorName(), entrance: entranceID(), out, add_ons };
  return queue = queue.then(async () => {
    show("idle", t('Checking…'));
    showVerdict(await door.scan(shown, settings));
  }).catch((error) => {
    show("bad", titleOf("error"), "", String(error));
    speak();
  });
}

/** @returns {string | undefined} the id of the chosen entrance, if the event lists any */
function entranceID() { return $("#door").selectedOptions?.[0]?.getAttribute("value") ?? undefined; }

function doorName() {
  const letters = [...$("#door").selectedOptions?.[0]?.textContent || $("#door").value.trim() || $("#door").defaultValue].slice(0, 32);
  while (new TextEncoder().encode(letters.join("")).length > 96) letters.pop();
  return letters.join("");
}

function showVerdict({ answer }) {
  let detail = answer.verdict === "error" ? inOwnWords(answer.message) : verdicts[answer.verdict]?.Advice;
  if (answer.verdict === "already_in" && answer.other_door) {
    detail = t('Checked in at {door}, {time}', { door: answer.other_door, time: clock(answer.other_at) });
  } else if (answer.verdict === "welcome" && answer.unlisted) {
    detail = t('Newer than the offline list');
  } else if (answer.verdict === "unknown" && answer.unlisted) {
    detail = `${t('Not on the offline list.')} ${detail}`;
  }
  const unpaid = answer.verdict === "welcome" && answer.invoice_open;
  if (unpaid) detail = t('The guest may enter. Tell the box office.');
  let title = unpaid ? t('Welcome, invoice not paid') : titleOf(answer.verdict);
  const checkID = answer.check_id || answer.offline && answer.verdict === "welcome" && door.list?.personalized && !$("#add-ons").checked;
  if (checkID) {
    title = answer.holder ? t('Check ID: {name}', { name: answer.holder }) : t('Check ID against the printed name');
    if (unpaid) detail = t('The order is not paid yet. Tell the box office.');
  }
  const tone = unpaid || checkID ? "warn" : toneOf(answer.verdict);
  show(tone, title, join(answer.season && t('Season ticket'), answer.category, seatName(answer.seat), answer.price_type),
    join(detail || answer.ticket, answer.offline && t('offline')));
  speak();
  signal(tone);
  // A green screen must not still be there for the next guest.
  if (tone === "good" || tone === "out") fading = setTimeout(showReady, 5000);
}

function showReady() {
  show("idle", $("#out").checked ? t('Scanning out') : t('Ready'), "",
    $("#door").selectedOptions?.[0].dataset.takes || ($("#add-ons").checked ? t('Scan an add-on.') : t('Scan a ticket.')));
}

function show(tone, title, seat = "", detail = "") {
  clearTimeout(fading);
  $("#spoken-result").textContent = "";
  $("#result").dataset.tone = tone;
  [$("#verdict").textContent, $("#seat").textContent, $("#detail").textContent] = [title, seat, detail];
}

// speak makes a screen reader read the panel. "Checking…" and the return to "Ready" are silent: they would cut off a verdict.
function speak() {
  const parts = ["#verdict", "#seat", "#detail"].map((selector) => $(selector).textContent);
  $("#spoken-result").textContent = parts.filter(Boolean).join(". ");
}

// Each signal is a list of notes: frequency in Hz and length in seconds.
const signals = {
  good: [[988, .08], [1319, .14]], out: [[988, .08], [740, .14]],
  warn: [[440, .13], [440, .13], [440, .13]], bad: [[196, .6]],
};
let audio;

// Browsers allow sound only after a touch or a key.
function wakeAudio() {
  audio ??= new AudioContext();
  if (audio.state !== "running") audio.resume().catch(() => {});
}

function signal(tone) {
  if (navigator.userActivation?.hasBeenActive) navigator.vibrate?.(signals[tone].flatMap(([, s]) => [s * 1000, 40]));
  if (audio?.state !== "running" || !$("#sound").checked) return;
  let at = audio.currentTime;
  for (const [frequency, seconds] of signals[tone]) {
    const note = new OscillatorNode(audio, { frequency, type: "square" });
    note.connect(new GainNode(audio, { gain: .2 })).connect(audio.destination);
    note.start(at);
    note.stop(at + seconds);
    at += seconds + .04;
  }
}

// The camera

let track;

async function openCamera() {
  $("#camera-start").disabled = true;
  try {
    track = await startCamera($("video"), () => door.list, (codes) => check({ codes }));
    track.onended = () => showCamera(false);
    showCamera(true);
    remember("camera", true);
  } catch (error) {
    $("#camera-note").textContent = error.name === "NotAllowedError"
      ? t('The camera is blocked. Allow it in the browser\'s settings for this site.')
      : t('The camera could not start. A handheld scanner and the search still work.');
  }
  $("#camera-start").disabled = false;
}

function showCamera(on) {
  $("#camera").classList.toggle("on", on);
  $("#camera-stop").hidden = !on;
  $("#torch").hidden = !(on && track.getCapabilities?.().torch);
  $("#torch").ariaPressed = "false";
}

$("#camera-start").onclick = openCamera;
$("#camera-stop").onclick = () => {
  track.stop();
  showCamera(false);
  remember("camera", false);
};
$("#torch").onclick = async ({ target }) => {
  const torch = target.ariaPressed !== "true";
  await track.applyConstraints({ advanced: [{ torch }] });
  target.ariaPressed = String(torch);
};

// Lists

function row(tone, title, detail, buttonText, onclick) {
  const make = (tag, ...children) => {
    const element = document.createElement(tag);
    element.append(...children);
    return element;
  };
  const item = make("li", make("div", make("b", title), make("p", detail)));
  item.dataset.tone = tone;
  if (buttonText) item.append(Object.assign(make("button", buttonText), { onclick, ariaLabel: `${buttonText}: ${title}` }));
  return item;
}

// fill leaves a list alone if it has not changed, so that a button keeps the focus.
function fill(selector, rows) {
  const list = $(selector + " ul");
  if (rows.length !== list.children.length || rows.some((item, i) => !item.isEqualNode(list.children[i]))) {
    list.replaceChildren(...rows);
  }
}

$("#search").onsubmit = async (event) => {
  event.preventDefault();
  const text = $("#text").value;
  if (findCode(text)) { // pasted, or typed by a scanner that sends no key events
    $("#text").value = "";
    return check({ codes: [text] });
  }
  const note = $("#guests [role=status]");
  [$("#guests").hidden, note.textContent] = [false, t('Searching…')];
  fill("#guests", []);
  const { guests = [], more, offline, error } = await door.find(text);
  if (text !== $("#text").value) return;
  note.textContent = inOwnWords(error?.message) ?? join(guests.length ? t('Tickets found: {n}', { n: count(guests.length) }) : t('No ticket was found'),
    more && t('More guests match: type more of the name'), offline && t('While offline, search by order code'));
  fill("#guests", guests.map((guest) => {
    const state = guest.door ? t('Checked in at {door}, {time}', { door: guest.door, time: clock(guest.since * 1000) })
      : guest.refusal && titleOf(guest.refusal);
    const action = guest.door ? t('Scan out') : !guest.refusal && t('Check in');
    return row(guest.door ? "warn" : guest.refusal ? "bad" : "idle", join(guest.name, guest.ticket),
      join(guest.season && t('Season ticket'), guest.category, seatName(guest.seat), guest.price_type, guest.transferred_version && t('Transferred or reissued'), state), action, async ({ target }) => {
        target.disabled = true;
        // Like a scan, it uses up an add-on only at a door for add-ons.
        await check({ ticket: guest.ticket }, Boolean(guest.door), guest.door ? Boolean(guest.add_on) : undefined);
        target.closest("li").remove();
        if (!$("#guests li")) closeGuests();
        $("#result").scrollIntoView({ block: "nearest" });
      });
  }));
};

function closeGuests() {
  [$("#guests").hidden, $("#text").value] = [true, ""];
  fill("#guests", []);
}
$("#guests-close").onclick = closeGuests;

function render() {
  const { state, waiting, attendance, list } = door;
  const label = { starting: t('Starting'), online: t('Online'), offline: t('Offline'), "signed-out": t('Signed out') }[state];
  const unsent = waiting.filter((scan) => scan.todo === "send" || scan.undone).length;
  $("#network").textContent = join(label, unsent > 0 && t('{n} to send', { n: count(unsent) }));
  if (state !== "starting" && $("#spoken-network").textContent !== label) $("#spoken-network").textContent = label;
  $("#network").dataset.tone = { starting: "idle", online: "good" }[state] ?? "warn";
  $("#signed-out").hidden = !door.isSignedOut;
  $("#unsent").hidden = unsent === 0;
  for (const option of $("#door").options ?? []) {
    const name = list?.entrances?.find((entrance) => entrance.id === option.value)?.name;
    if (name && name !== option.textContent) option.textContent = name;
  }
  $("#no-storage").hidden = door.canStore;
  $("#no-signatures").hidden = !isSecureContext || !list || door.keys !== null;
  const today = attendance?.days?.find((day) => day.today);
  $("#inside").textContent = attendance && state === "online"
    ? join(today?.name, t('{n} of {all} inside', { n: count(attendance.inside), all: count((today ?? attendance).tickets) })) : "";
  if (list) $("#list-state").textContent = t('Offline list: {n} tickets, from {time}.', { n: count(list.tickets.length), time: clock(list.at) });

  fill("#recent", door.scans.slice(-10).reverse().map((scan) => {
    const seat = seatName(scan.answer.seat);
    const { verdict, ticket } = scan.answer, tone = scan.undone ? "idle" : toneOf(verdict);
    const item = row(tone, join(scan.undone ? t('Undone') : titleOf(verdict), ticket),
      join(clock(scan.at), seat, scan.todo === "send" && t('not sent yet')), (tone === "good" || tone === "out") && t('Undo'),
      () => {
        door.undo(scan);
        show("idle", t('Undone'), seat, ticket);
        speak();
      });
    item.dataset.scan = scan.request.id;
    return item;
  }));

  const unrecorded = door.scans.filter((scan) => scan.problem && !scan.undone);
  $("#conflicts").hidden = door.conflicts.length + unrecorded.length === 0;
  $("#conflicts span").textContent = count((attendance?.conflicts ?? 0) + unrecorded.length);
  fill("#conflicts", [
    ...unrecorded.map((scan) => row("bad", t('{ticket} was not recorded', { ticket: scan.answer.ticket }), join(clock(scan.at), inOwnWords(scan.problem)))),
    ...door.conflicts.map((c) => c.other_door
      ? row("warn", t('{ticket} entered twice', { ticket: c.ticket }),
        join(t('{first} and {second}', { first: `${c.other_door}, ${clock(c.other_at)}`, second: `${c.door}, ${clock(c.at)}` }),
          seatName(c.seat)))
      : row("bad", t('{ticket} entered offline', { ticket: c.ticket }),
        join(inOwnWords(c.message), `${c.door}, ${clock(c.at)}`, seatName(c.seat)))),
  ]);
}

// Settings stay on the device.

function remember(name, value) {
  try {
    if (value !== undefined) localStorage.setItem("holdfast scanner " + name, JSON.stringify(value));
    return JSON.parse(localStorage.getItem("holdfast scanner " + name));
  } catch {
    return null;
  }
}

$("#door").value = remember("door") ?? $("#door").value;
if ($("#door").selectedIndex < 0) { // the entrance is gone, or was one of another event
  if ($("#door [data-takes]")) $("#door").prepend(new Option(t('Choose…')));
  $("#door").selectedIndex = 0;
}
$("#door").onchange = () => {
  remember("door", entranceID() ?? doorName());
  showReady();
  speak();
};
for (const name of ["sound", "add-ons"]) {
  $("#" + name).checked = remember(name) ?? $("#" + name).checked;
  $("#" + name).addEventListener("change", ({ target }) => remember(name, target.checked));
}
for (const name of ["in", "out", "add-ons"]) $("#" + name).addEventListener("change", showReady);

function keepAwake() {
  if (!document.hidden) navigator.wakeLock?.request().catch(() => {});
}
document.addEventListener("visibilitychange", keepAwake);
addEventListener("click", keepAwake); // Safari grants it only after a touch
addEventListener("click", wakeAudio);
addEventListener("keydown", wakeAudio, true); // before the hand scanner's keys are stopped
door.addEventListener("change", render);
listenToHandScanner((codes) => check({ codes }), () => door.hasExternalCodes || !door.hasFreshList, window.takeEarlyKeys?.());
$("#insecure").hidden = isSecureContext;
$("#camera").hidden = !navigator.mediaDevices;
navigator.serviceWorker?.register("/dashboard/scanner/worker.js", { scope: location.pathname }).catch(() => {});
keepAwake();
showReady();
if (navigator.mediaDevices && remember("camera")) openCamera();
started.then(render);
