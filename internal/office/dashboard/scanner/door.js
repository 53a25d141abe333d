// Decides scans: by the cluster if it answers, and otherwise by the last list. Keeps offline scans until they are sent.
import { externalHashes, findCode, importKeys, isSigned, parse } from "./code.js";
import { timeout } from "./timeout.js";
import { verdictOf } from "./verdict.js";

const answerWaitMs = 4000; // longer than the election of a new leader
const syncMs = 5000, listMs = 60000, figuresMs = 15000;
const ticketsPerOrderMax = 250; // holdfast.UnitsPerOrderMax
const textMax = 400; // no code is longer
const sentKept = 50; // how many scans stay on the device although the list knows them

const passes = (verdict) => verdict === "welcome" || verdict === "goodbye";
const newID = () => "scan_" + [...crypto.getRandomValues(new Uint8Array(16))]
  .map((byte) => byte.toString(16).padStart(2, "0")).join("");

// A scan on this device has these fields:
//
//   request  the body of the operation scanTicket
//   answer   what staff were told; it is shaped like the answer of that operation
//   at       when it was made, in Unix milliseconds on the server's clock
//   version  of its code
//   todo     "send" or "undo", until the server has it
//   sentAt   when the server confirmed it
//   undone, and problem: why the server did not record it
export class Door extends EventTarget {
  state = "starting"; // or online, offline, signed-out
  scans = [];
  conflicts = [];
  attendance;
  list;
  keys = null;
  canStore = true;
  hasFreshList = false; // it has come from the server since the page was opened
  // The server's last answer refused this user. Going offline or reloading does not undo that.
  isSignedOut = false;

  #api;
  #name;
  #tickets = new Map();
  #external = new Map(); // by the hash of an external code
  #clockOffsetMs = 0;
  #listTriedAt = -Infinity;
  #figuresAt = -Infinity;
  #syncing = false;

  constructor(event) {
    super();
    this.#api = `/dashboard/api/events/${event}`;
    this.#name = `holdfast ${event} `;
  }

  get waiting() { return this.scans.filter((scan) => scan.todo); }
  get hasExternalCodes() { return this.#external.size > 0; }
  now() { return Date.now() + this.#clockOffsetMs; }

  async start() {
    try {
      this.#clockOffsetMs = Number(localStorage.getItem(this.#name + "clock"));
      this.isSignedOut = localStorage.getItem(this.#name + "signed-out") === "true";
      this.scans = Object.keys(localStorage).filter((key) => key.startsWith(this.#name + "scan_"))
        .map((key) => JSON.parse(localStorage.getItem(key))).sort((a, b) => a.at - b.at);
      const list = await stored("readonly", (lists) => lists.get(this.#name));
      if (list) await this.#useList(list);
    } catch {
      this.canStore = false;
    }
    // Another tab of this browser has saved a scan.
    addEventListener("storage", ({ key, newValue }) => {
      if (!key?.startsWith(this.#name + "scan_") || !newValue) return;
      const scan = JSON.parse(newValue), known = this.scans.find((other) => other.request.id === scan.request.id);
      known ? Object.assign(known, scan) : this.scans.push(scan);
      this.#changed();
    });
    addEventListener("online", () => this.sync());
    setInterval(() => this.sync(), syncMs);
    this.sync();
  }

  // scan decides a scan. shown is {codes} or {ticket}, and settings is {door, entrance, out, add_ons}.
  async scan(shown, settings) {
    const signed = shown.codes?.map(findCode).filter(Boolean);
    // Any other text may be an external code, also one that is newer than the list.
    const codes = signed?.length === 0 ? shown.codes.filter((text) => text.trim() && text.length <= textMax) : signed;
    const request = { id: newID(), ticket: shown.ticket, code: codes?.[0], alternative: codes?.[1], ...settings };
    const scan = { request, at: this.now() };
    if (codes?.length === 0) return { ...scan, answer: { verdict: "invalid" } };

    const asked = this.state !== "offline" || !this.list;
    const response = asked && await this.#call("POST", "/scans", request);
    if (response?.ok) {
      Object.assign(scan, { answer: response.body, sentAt: this.now() });
      const isAddOn = this.#tickets.get(scan.answer.ticket)?.add_on ?? request.add_ons;
      if (scan.answer.passes && this.attendance && !isAddOn) this.attendance.inside += request.out ? -1 : 1;
    } else if (response) {
      return { ...scan, answer: { verdict: "error", message: response.body.error.message } };
    } else if (this.state === "signed-out") {
      return { ...scan, answer: { verdict: "signed_out" } };
    } else {
      scan.answer = await this.#decide(scan, codes);
      if (passes(scan.answer.verdict)) {
        request.offline_at = new Date(scan.at).toISOString();
        scan.todo = "send";
      } else if (asked) {
        scan.todo = "undo"; // the server may have admitted the guest whom this door turns away
      }
    }
    this.scans.push(scan);
    this.#save(scan);
    return scan;
  }

  undo(scan) {
    Object.assign(scan, { undone: true, todo: "undo" });
    this.#save(scan);
    this.sync();
  }

  // find returns {guests, more}, {error}, or offline the tickets of an order code with {offline: true}.
  async find(text) {
    const response = this.state === "online" && await this.#call("POST", "/guests/search", { text }, 30000, true);
    if (response) return response.body;
    const [order, number] = text.toUpperCase().replace(/\s/g, "").split("-");
    const names = number ? [`${order}-${number}`] : Array.from({ length: ticketsPerOrderMax }, (_, i) => `${order}-${i + 1}`);
    return { offline: true, guests: names.map((name) => this.#ticket(name)).filter((t) => t.seat) };
  }

  // #ticket returns what the list says of a ticket, corrected by this device's scans that the list cannot know.
  #ticket(name, isAddOn) {
    const t = { ticket: name, ...this.#tickets.get(name) };
    for (const scan of this.scans) {
      if (scan.answer.ticket !== name || this.#listKnows(scan)) continue;
      if (scan.undone) {
        if (t.door === scan.request.door && t.since * 1000 > scan.at - 65000) t.door = undefined;
      } else if (passes(scan.answer.verdict)) {
        Object.assign(t, { door: scan.request.out ? undefined : scan.request.door, since: scan.at / 1000 });
        t.version = Math.max(t.version ?? 0, scan.version ?? 0);
      } else if (scan.sentAt && scan.answer.other_door) {
        Object.assign(t, { door: scan.answer.other_door, since: Date.parse(scan.answer.other_at) / 1000 });
      } else if (scan.sentAt && ["refunded", "on_resale", "exchanged", "cancelled", "detached"].includes(scan.answer.verdict)) {
        t.refusal = scan.answer.verdict;
      }
    }
    const daily = t.days || !t.seat && !isAddOn;
    if (daily && this.#dayAt(t.since * 1000) !== this.#dayAt(this.now())) t.door = undefined;
    return t;
  }

  #dayAt(ms) { return this.list?.day_ends?.filter((end) => Date.parse(end) <= ms).length ?? 0; }

  /**
   * Finds a scan's entrance in the list, as Spec.FindEntrance does in Go.
   * @param {{door: string, entrance?: string}} request
   * @returns {{tiers?: number[]} | undefined}
   */
  #entrance({ door, entrance }) {
    const all = this.list.entrances ?? [];
    const isName = (name) => name.toLowerCase() === door.toLowerCase();
    return all.find(({ id }) => id && id === entrance) ?? all.find(({ name }) => isName(name))
      ?? all.find(({ former_names }) => former_names?.some(isName));
  }

  // The margin covers the error of this device's clock.
  #listKnows(scan) { return !scan.todo && (scan.sentAt ?? scan.at) + 5000 < Date.parse(this.list?.at); }

  async #decide(scan, codes) {
    if (this.isSignedOut) return { verdict: "signed_out" };
    if (!this.list) return { verdict: "error", message: "there is no network and no offline list" };
    const { ticket, out, add_ons } = scan.request;
    const entrance = this.#entrance(scan.request);
    const code = codes && await (findCode(codes[0]) ? this.#verify(codes.map(parse)) : this.#findExternal(codes));
    if (codes && !code) return { verdict: (findCode(codes[0]) ? this.keys : !this.hasExternalCodes) ? "invalid" : "unknown" };
    if (code && this.list.other_seasons?.includes(code.event)) return { verdict: "not_covered" };
    const isOfSeason = this.list.seasons?.includes(code?.event);
    if (code && code.event !== this.list.event && !isOfSeason) return { verdict: "wrong_event" };
    const t = this.#ticket(code?.ticket ?? ticket, code?.add_on);
    scan.version = code?.version;
    const unknownDoor = !entrance && this.list.entrances?.some((other) => other.tiers);
    const day = this.#dayAt(scan.at);
    const restrictedDay = (code?.add_on ? this.list.restricted_add_on_days : this.list.restricted_days)?.includes(day);
    const verdict = verdictOf(t, code, { out, add_ons, admits: entrance?.tiers, unknownDoor,
      day, restrictedDay, over: scan.at >= Date.parse(this.list.ends) });
    const answer = { verdict, ticket: t.ticket, offline: true, unlisted: !t.seat };
    if (verdict !== "unknown" && !(code?.version > (t.version ?? 0))) answer.seat = t.seat;
    if (verdict === "already_in") Object.assign(answer, { other_door: t.door, other_at: new Date(t.since * 1000) });
    return { ...answer, category: t.category, price_type: t.price_type, invoice_open: t.invoice_open,
      season: t.season || isOfSeason };
  }

  // #findExternal returns what parse would for a signed code of the same ticket.
  async #findExternal(texts) {
    for (const hash of await externalHashes(texts)) {
      const { ticket, version = 0 } = this.#external.get(hash) ?? {}, t = this.#tickets.get(ticket);
      if (t) return { event: this.list.event, ticket, version, check: t.check, add_on: t.add_on ?? false };
    }
  }

  // #verify returns the first reading with a valid signature. If the browser cannot check that, the code must agree with
  // the list, and the server checks the signature later.
  async #verify(readings) {
    for (const code of readings) {
      const t = this.#tickets.get(code.ticket);
      if (this.keys ? await isSigned(code, this.keys) : code.check === t?.check && code.version <= (t.version ?? 0)) {
        return code;
      }
    }
  }

  // sync sends what waits, and then brings the figures and the list up to date.
  async sync() {
    if (this.#syncing) return;
    this.#syncing = true;
    try {
      // The order does not matter, because the shard sorts scans by their time.
      for (let some; (some = this.waiting.slice(0, 4)).length > 0; this.#figuresAt = -Infinity) {
        if ((await Promise.all(some.map((scan) => this.#send(scan)))).includes(false)) return;
      }
      if (this.state !== "online" || performance.now() - this.#figuresAt > figuresMs) await this.#loadFigures();
      if (this.state === "online" && performance.now() - this.#listTriedAt > (this.list ? listMs : syncMs)) {
        this.#loadList();
      }
    } finally {
      this.#syncing = false;
      this.#changed();
    }
  }

  async #send(scan) {
    const todo = scan.todo;
    const response = await (todo === "undo"
      ? this.#call("POST", `/scans/${scan.request.id}/undo`, {})
      : this.#call("POST", "/scans", scan.request));
    if (!response) return false;
    if (todo === "send" && !response.body.id) scan.problem = response.body.error?.message ?? response.body.message;
    if (scan.todo === todo) Object.assign(scan, { todo: null, sentAt: this.now() });
    this.#save(scan);
    return true;
  }

  async #loadFigures() {
    const attendance = await this.#call("GET", "/attendance");
    if (!attendance?.ok) return;
    [this.attendance, this.#figuresAt] = [attendance.body, performance.now()];
    const conflicts = this.attendance.conflicts > 0 && await this.#call("GET", "/scans?conflicts=true&limit=20");
    this.conflicts = conflicts?.body?.items ?? [];
  }

  async #loadList() {
    this.#listTriedAt = performance.now();
    try {
      const response = await fetch(this.#api + "/door-list", { headers: { Accept: "application/json" }, signal: timeout(listMs) });
      if (!response.ok) return;
      const list = await response.json();
      await this.#useList(list);
      this.hasFreshList = true;
      await stored("readwrite", (lists) => lists.put(list, this.#name));
      for (const scan of this.scans.slice(0, -sentKept).filter((scan) => this.#listKnows(scan) && !scan.problem)) {
        this.scans.splice(this.scans.indexOf(scan), 1);
        localStorage.removeItem(this.#name + scan.request.id);
      }
    } catch {
      // The last list stays in use.
    }
    this.#changed();
  }

  async #useList(list) {
    this.keys = await importKeys(list.keys);
    [this.list, this.#tickets] = [list, new Map(list.tickets.map((t) => [t.ticket, t]))];
    this.#external = new Map(list.external_codes?.map((code) => [code.hash, code]));
  }

  // #call returns {ok, body} if the server has given a final answer, and otherwise nothing. Unless the call is optional,
  // it sets the state.
  async #call(method, path, body, waitMs = answerWaitMs, optional = false) {
    let state = "offline", answer;
    try {
      const response = await fetch(this.#api + path, { method, body: body && JSON.stringify(body),
        headers: { "Content-Type": "application/json" }, signal: timeout(waitMs) });
      const json = await response.json(); // fails for the page of a proxy or of a captive portal
      const { ok, status } = response;
      if (json.error && (status === 401 || status === 403 || json.error.code === "not_found")) {
        state = "signed-out";
      } else if (ok || json.error && (optional || status < 500 && status !== 408 && status !== 429)) {
        [state, answer] = ["online", { ok, body: json }];
        this.#setClock(Date.parse(response.headers.get("Date")) + 500);
      }
    } catch {
      // No answer.
    }
    if (state !== this.state && !optional) {
      this.state = state;
      if (state !== "offline") {
        this.isSignedOut = state === "signed-out";
        this.#write("signed-out", this.isSignedOut);
      }
      this.#changed();
    }
    return answer;
  }

  // Offline scans of different doors are sorted by time, so a wrong clock is corrected. The server gives whole seconds.
  #setClock(serverMs) {
    if (!(Math.abs(serverMs - this.now()) > 2000)) return;
    this.#clockOffsetMs = serverMs - Date.now();
    this.#write("clock", this.#clockOffsetMs);
  }

  #save(scan) {
    this.#write(scan.request.id, scan);
    this.#changed();
  }

  #write(key, value) {
    try {
      localStorage.setItem(this.#name + key, JSON.stringify(value));
    } catch {
      this.canStore = false;
    }
  }

  #changed() { this.dispatchEvent(new Event("change")); }
}

// stored runs one request on the lists in IndexedDB. They are too large for localStorage.
function stored(mode, request) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open("holdfast scanner");
    opening.onupgradeneeded = () => opening.result.createObjectStore("lists");
    opening.onerror = reject;
    opening.onsuccess = () => {
      const transaction = opening.result.transaction("lists", mode);
      const running = request(transaction.objectStore("lists"));
      transaction.oncomplete = () => resolve(running.result);
      transaction.onabort = reject;
      opening.result.close();
    };
  });
}
