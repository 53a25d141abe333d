// Keeps the box office's basket up to date without loading the page, and lets the keyboard do a whole sale: a number and
// Enter adds tickets, and the cash and Enter sells them. The server computes every amount but the change.
import { newCounterMap } from "./countermap.js";
import { language, t } from "./texts.js";

const form = document.getElementById("sell");
const field = (name) => form.elements.namedItem(name);
const basket = () => document.getElementById("basket");

let work = Promise.resolve(); // changes are sent one after the other
let waiting = 0;
let map;

// change sends the form, with the name and the value that pressed returns when its turn has come.
function change(pressed) {
  waiting++;
  form.setAttribute("aria-busy", "true");
  work = work.then(async () => {
    const { name, value } = pressed?.() ?? {};
    const body = new URLSearchParams(new FormData(form));
    if (name) body.set(name, value);
    try {
      const response = await fetch(form.action, { method: "POST", body, headers: { "Holdfast-Part": "basket" } });
      show(new DOMParser().parseFromString(await response.text(), "text/html").getElementById("basket"), body);
      if (value === "add" && response.ok) field("cash").focus();
    } catch {
      const problem = Object.assign(document.createElement("p"), { className: "notice bad" });
      problem.setAttribute("role", "alert");
      problem.textContent = t('The basket could not be changed. Try again, or reload the page.');
      basket().querySelector(".notice")?.remove();
      (document.getElementById("pay") ?? basket()).prepend(problem);
    } finally {
      if (--waiting === 0) form.removeAttribute("aria-busy");
    }
  });
}

// show replaces the basket with the answer to the fields that were sent. It keeps the focus, and what the cashier has typed or
// chosen meanwhile.
function show(next, sent) {
  const old = basket(), focus = old.contains(document.activeElement) && selectorOf(document.activeElement);
  for (const input of old.querySelectorAll("select[name], input:not([type=hidden])")) {
    const { value, checked } = input;
    if (!input.closest("[data-kept]") && value === sent.get(input.name)) continue;
    const same = next.querySelector(`[name="${input.name}"]`);
    if (same) Object.assign(same, { value, checked });
  }
  for (const { id, open } of old.querySelectorAll("details")) next.querySelector(`#${id}`)?.toggleAttribute("open", open);
  map?.show(next.dataset.seats);
  old.replaceWith(next);
  enableLineItems();
  if (focus) refocus(next.querySelector(focus));
  const total = document.getElementById("total"), due = document.getElementById("due");
  const amounts = { total: total?.textContent, due: due?.textContent };
  const sum = due ? t('Total {total}, left to pay {due}', amounts) : t('Total {total}', amounts);
  document.getElementById("announce").textContent = total ? sum : t('The basket is empty.');
  rememberHold();
  showChange();
}

// selectorOf returns a selector for the same control in the next basket.
function selectorOf(control) {
  if (control.matches("summary")) return `#${control.parentElement.id} > summary`;
  if (control.matches("button")) return `button[name="${control.name}"][value="${control.value}"]`;
  return control.name ? `[name="${control.name}"]` : control.id && `#${control.id}`;
}

// refocus falls back to the quantity if the control is gone or folded away. On a touch screen that would open the keyboard.
function refocus(control) {
  control?.focus();
  if (document.activeElement !== control && matchMedia("(hover: hover)").matches) field("count").focus();
}

// enableLineItems enables the lists that set the price type of a whole line item, which they do through its tickets' lists.
function enableLineItems() {
  for (const select of basket().querySelectorAll("select.all")) select.disabled = false;
}

// rememberHold puts the basket into the page's address.
function rememberHold() {
  const query = new URLSearchParams({ hold: field("hold")?.value ?? "" });
  if (field("without_fees")?.checked) query.set("without_fees", "on");
  for (const name of ["discount", "promo", "access_code"]) if (field(name)?.value) query.set(name, field(name).value);
  history.replaceState(null, "", `${form.action}?${query}`);
}

// typedAmount reads an amount like locale.ParseAmount: a last separator with few digits after it is the decimal one.
function typedAmount(text, digits) {
  const [, whole, fraction = ""] = text.trim().match(new RegExp(`^(.*?)(?:[.,](\\d{0,${digits}}))?$`));
  const isGrouped = /^\d{1,3}([.,' ]\d{3})+$/.test(whole) && (fraction !== "" || !/^\d+[.,]\d+$/.test(whole));
  return isGrouped || /^\d+$/.test(whole) ? Number(`${whole.replace(/\D/g, "")}.${fraction}`) : NaN;
}

function showChange() {
  if (!field("cash")) return;
  const total = field("due").dataset.decimal, digits = total.split(".")[1]?.length ?? 0;
  const rest = typedAmount(field("cash").value, digits) - total;
  const options = { minimumFractionDigits: digits, maximumFractionDigits: digits };
  const amount = Math.abs(rest).toLocaleString(language, options);
  document.getElementById("change").classList.toggle("short", rest < 0);
  const text = rest < 0 ? t('Short by {amount}', { amount }) : t('Change {amount}', { amount });
  document.getElementById("change").textContent = isNaN(rest) ? "" : text;
}

form.addEventListener("input", showChange);
form.addEventListener("change", ({ target }) => {
  if (target.matches("select.all")) {
    for (const select of target.closest(".line-item").querySelectorAll("select[name]")) select.value = target.value;
  }
  if (target.name === "without_fees" || (target.closest("#basket") && !target.closest("[data-kept]"))) change();
});
form.addEventListener("submit", (event) => {
  const button = event.submitter;
  if (button?.name !== "by") {
    event.preventDefault();
    change(() => button);
  } else if (waiting > 0) {
    // The total is about to change. The cashier must see it before the sale.
    event.preventDefault();
    work.then(() => form.querySelector(`[name=by][value=${button.value}]`)?.focus());
  }
});
// Enter would submit the form with its first button. That happens at this event.
form.addEventListener("keypress", (event) => {
  const { target } = event;
  if (event.key !== "Enter" || !target.matches("input, select")) return;
  event.preventDefault();
  if (target.closest(".add")) form.querySelector("[value=add]").click();
  else if (target.name === "cash") event.repeat || form.querySelector("[name=by][value=cash]").click();
  else field("cash")?.focus();
});
field("count").addEventListener("focus", ({ target }) => target.select());
// Outside of fields, a digit begins the number of tickets.
addEventListener("keydown", ({ key, target, ctrlKey, metaKey, altKey }) => {
  if (/^[1-9]$/.test(key) && !ctrlKey && !metaKey && !altKey && !target.matches("input:not([type=checkbox]), select")) {
    field("count").focus();
  }
});
if (document.activeElement === field("count")) field("count").select();
if (field("hold")) rememberHold();
enableLineItems();
showChange();

const venue = document.getElementById("seating");
if (venue) {
  const press = (seat) => change(() => ({ name: basket().dataset.seats[seat] === "x" ? "remove" : "seat", value: seat }));
  map = newCounterMap(venue, await (await fetch(`${form.action}/seating-plan.json`)).json(), press);
  map.show(basket().dataset.seats);
}
