// Shows the shop's map at the box office. The states of the seats come with each basket: see seatStates in sell.go.
import { FREE, HELD, readHall, SOLD } from "./shop/hall.js";
import { newMap } from "./shop/map.js";

const STATES = { ".": FREE, a: FREE, x: HELD, h: HELD, "-": SOLD };
const TEXTS = { ".": "free", a: "free, in an allocation", x: "in the basket", h: "held", "-": "taken" };
const ACCESS = ["", ", companion's seat", ", wheelchair space"];

// newCounterMap draws the map document into root. press is called with a seat that can be added or removed.
export function newCounterMap(root, document, press) {
  const hall = readHall(document);
  const format = new Intl.NumberFormat("en", { style: "currency", currency: hall.currency });
  const price = (tier) => format.format(hall.tiers[tier].price_minor / 10 ** root.dataset.decimals);
  let letters = "";

  function lines(seat) {
    const row = hall.rowOf[seat], tier = hall.tier[seat];
    return [
      `${row.section.name}, ${row.named ? '' : 'row '}${row.label}, seat ${hall.number(row, row.units.indexOf(seat))}`,
      `${price(tier)}, ${hall.tiers[tier].name}${ACCESS[hall.access[seat]]}: ${TEXTS[letters[seat]] ?? ""}`,
    ];
  }
  const isOpen = (seat) => ".ax".includes(letters[seat]);
  const note = (section) => (section.free ? `${section.free} free` : "");

  hall.filter({ count: 1, tier: -1 });
  root.hidden = false;
  const map = newMap(root.querySelector(".plan"), hall, {
    note,
    tip: (seat, section) => (seat === undefined ? [section.name, note(section)] : lines(seat)),
    describe(button, seat) {
      button.className = hall.states[seat] === FREE ? "seat free" : "seat";
      button.setAttribute("aria-pressed", hall.mine.has(seat));
      button.setAttribute("aria-disabled", !isOpen(seat));
      button.setAttribute("aria-label", lines(seat).join(", "));
    },
    press: (seat) => isOpen(seat) && press(seat),
    choose() {},
  });
  root.querySelector(".tools").onclick = ({ target }) => {
    const factor = target.closest("[data-zoom]")?.dataset.zoom;
    if (factor) Number(factor) ? map.zoomBy(factor) : map.showAll();
  };

  function show(states) {
    letters = states;
    hall.mine.clear();
    for (let seat = 0; seat < hall.units; seat++) {
      hall.states[seat] = STATES[letters[seat]] ?? SOLD;
      if (letters[seat] === "x" && hall.rowOf[seat]?.section.points) hall.mine.add(seat);
    }
    hall.filter({ count: 1, tier: -1 });
    // Staff may sell every free seat. Only those of an allocation look pale.
    for (let seat = 0; seat < hall.units; seat++) hall.match[seat] = letters[seat] === ".";
    map.update(hall.drawn);
    root.dataset.ready = "";
  }
  return { show };
}
