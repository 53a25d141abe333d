// Improves the map for marking seats: dragging marks many, a row's label marks the row, and the map is one stop of the
// Tab key, with the arrow keys inside. Each change sends the event "change" to the form, as a click does.
const map = document.querySelector(".seatmap");
const seats = [...map.querySelectorAll("input:enabled")];

function mark(some, marked) {
  for (const seat of some) seat.checked = marked;
  map.dispatchEvent(new Event("change", { bubbles: true }));
}

function count() {
  const n = seats.filter((seat) => seat.checked).length;
  document.getElementById("marked").textContent = n
    ? `${n} ${n === 1 ? "seat" : "seats"} marked`
    : "Click seats, drag across them, or click a row's label.";
}
map.addEventListener("change", count);
count();

let drag = null; // the seat at which the mouse went down, and what it becomes
map.onpointerdown = ({ target, pointerType }) => {
  drag = pointerType === "mouse" && seats.includes(target) ? { from: target, marked: !target.checked } : null;
};
map.onpointerover = ({ target, buttons }) => {
  if (target.matches("input")) target.title = target.ariaLabel;
  if (drag && buttons === 1 && target !== drag.from && seats.includes(target)) mark([drag.from, target], drag.marked);
};
addEventListener("pointerup", () => (drag = null));
map.onclick = ({ target }) => {
  const row = target.matches("g text") ? [...target.parentNode.querySelectorAll("input:enabled")] : [];
  if (row.length) mark(row, !row.every((seat) => seat.checked));
};

const directions = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
const at = (seat) => [seat.parentNode.x.baseVal.value, seat.parentNode.y.baseVal.value];
map.onkeydown = (event) => {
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
  best.focus();
};
const onlyStop = (stop) => seats.forEach((seat) => (seat.tabIndex = seat === stop ? 0 : -1));
map.addEventListener("focusin", ({ target }) => seats.includes(target) && onlyStop(target));
onlyStop(seats[0]);
if (seats.length) map.removeAttribute("tabindex");
map.scrollLeft = (map.scrollWidth - map.clientWidth) / 2;
const own = map.querySelector(".own, :checked")?.getBoundingClientRect(), box = map.getBoundingClientRect();
if (own) map.scrollBy(own.x - box.x - box.width / 2, own.y - box.y - box.height / 2);
