// Improves the map for marking seats: dragging a box marks many, a row's label marks the row, and the map is one stop of the
// Tab key, with the arrow keys inside. Each change sends the event "change" to the form, as a click does.
import { plural, t } from "./texts.js";

const map = document.querySelector(".seatmap");
const seats = [...map.querySelectorAll("input:enabled")];

function mark(some, marked) {
  for (const seat of some) seat.checked = marked;
  map.dispatchEvent(new Event("change", { bubbles: true }));
}

function count() {
  const n = seats.filter((seat) => seat.checked).length;
  document.getElementById("marked").textContent = n
    ? t('{seats} selected', { seats: plural(n, 'seat', 'seats') })
    : t('Click seats, drag a box around them, or click a row\'s label.');
}
map.addEventListener("change", count);
count();

const svg = map.querySelector("svg");
const at = (seat) => [seat.parentNode.x.baseVal.value, seat.parentNode.y.baseVal.value];
const toggle = (some) => some.length && mark(some, !some.every((seat) => seat.checked));
const seatsIn = (...rows) => rows.flatMap((row) => [...row.querySelectorAll("input:enabled")]);
const rowsOf = (section) => [...svg.querySelectorAll("g")].filter((row) => row.dataset.section === section);

// Dragging draws a box, and marks the seats that it touches. If it begins on a marked seat, it unmarks them.
const band = document.createElementNS(svg.namespaceURI, "rect");
band.setAttribute("class", "band");
const point = ({ clientX, clientY }) => new DOMPoint(clientX, clientY).matrixTransform(svg.getScreenCTM().inverse());
const seatSize = 24, dragMin = 8;
let drag = null, dragged = false;
svg.onpointerdown = (event) => {
  dragged = false;
  if (event.pointerType !== "mouse" || event.button !== 0) return;
  drag = { from: point(event), marked: !event.target.checked, before: seats.map((seat) => seat.checked), places: seats.map(at) };
};
map.onpointermove = (event) => {
  if (!drag || event.buttons !== 1) return;
  const to = point(event), { from } = drag;
  const box = { x: Math.min(from.x, to.x), y: Math.min(from.y, to.y), width: Math.abs(to.x - from.x), height: Math.abs(to.y - from.y) };
  dragged ||= Math.max(box.width, box.height) > dragMin;
  if (!dragged) return;
  for (const [name, value] of Object.entries(box)) band.setAttribute(name, value);
  svg.append(band);
  drag.places.forEach(([x, y], i) => {
    const inside = x + seatSize > box.x && x < box.x + box.width && y + seatSize > box.y && y < box.y + box.height;
    seats[i].checked = inside ? drag.marked : drag.before[i];
  });
};
addEventListener("pointerup", () => {
  const marked = drag && dragged && seats.filter((seat) => seat.checked);
  drag = null;
  band.remove();
  if (!marked) return;
  setTimeout(() => { // after the click that ends a drag within one seat
    mark(seats, false);
    mark(marked, true);
  });
});
map.onpointerover = ({ target }) => {
  if (target.matches("input")) target.title = target.ariaLabel;
};
map.onclick = ({ target }) => {
  if (!dragged && target.matches("g text")) toggle(seatsIn(target.parentNode));
};

const directions = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
map.onkeydown = (event) => {
  const row = event.target.closest("g"), key = event.ctrlKey || event.metaKey || event.altKey ? "" : event.key.toLowerCase();
  if (row && key === "r") toggle(seatsIn(row));
  if (row && key === "s") toggle(seatsIn(...rowsOf(row.dataset.section)));
  const direction = directions[event.key];
  if (!direction || !seats.includes(event.target)) return;
  event.preventDefault();
  const [x, y] = at(event.target);
  let best = event.target, least = Infinity;
  for (const seat of seats) {
    const [dx, dy] = [at(seat)[0] - x, at(seat)[1] - y];
    const ahead = dx * direction[0] + dy * direction[1], aside = Math.abs(dx * direction[1] + dy * direction[0]);
    if (ahead > 0 && ahead + 3 * aside < least) [best, least] = [seat, ahead + 3 * aside];
  }
  if (event.shiftKey) mark([event.target, best], true);
  best.focus();
};
const onlyStop = (stop) => seats.forEach((seat) => (seat.tabIndex = seat === stop ? 0 : -1));
map.addEventListener("focusin", ({ target }) => seats.includes(target) && onlyStop(target));
onlyStop(seats[0]);
if (seats.length) map.removeAttribute("tabindex");
map.scrollLeft = (map.scrollWidth - map.clientWidth) / 2;
const own = map.querySelector(".own, :checked")?.getBoundingClientRect(), box = map.getBoundingClientRect();
if (own) map.scrollBy(own.x - box.x - box.width / 2, own.y - box.y - box.height / 2);
