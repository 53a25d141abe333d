// Shows the shop's map at the box office. The states of the seats come with each basket: see seatStates in sell.go.
import { AVAILABLE, HELD, readVenue, SOLD } from "./shop/venue.js";
import { newMap } from "./shop/map.js";
import { count, language, t } from "./texts.js";

const STATES = { ".": AVAILABLE, a: AVAILABLE, x: HELD, h: HELD, "-": SOLD };
const TEXTS = { ".": t('available'), a: t('available, in an allocation'), x: t('in the basket'), h: t('held'), "-": t('taken') };
const ACCESS = ["", `, ${t('companion seat')}`, `, ${t('wheelchair space')}`];

// newCounterMap draws the map document into root. press is called with a seat that can be added or removed.
export function newCounterMap(root, document, press) {
  const venue = readVenue(document);
  const format = new Intl.NumberFormat(language, { style: "currency", currency: venue.currency });
  const price = (tier) => format.format(venue.tiers[tier].price_minor / 10 ** root.dataset.decimals);
  let letters = "";
  for (const shape of venue.shapes) shape.text = { Stage: t('Stage'), Field: t('Field') }[shape.text] || shape.text;

  function lines(seat) {
    const row = venue.rowOf[seat], tier = venue.tier[seat];
    const name = { section: row.section.name, row: row.label, seat: venue.number(row, row.units.indexOf(seat)) };
    return [
      row.named ? t('{section}, {row}, seat {seat}', name) : t('{section}, row {row}, seat {seat}', name),
      `${price(tier)}, ${venue.tiers[tier].name}${ACCESS[venue.access[seat]]}: ${TEXTS[letters[seat]] ?? ""}`,
    ];
  }
  const isOpen = (seat) => ".ax".includes(letters[seat]);
  const note = (section) => (section.available ? t('{count} available', { count: count(section.available) }) : "");

  venue.filter({ count: 1, tier: -1 });
  root.hidden = false;
  const map = newMap(root.querySelector(".plan"), venue, {
    note,
    tip: (seat, section) => (seat === undefined ? [section.name, note(section)] : lines(seat)),
    describe(button, seat) {
      button.className = venue.states[seat] === AVAILABLE ? "seat available" : "seat";
      button.setAttribute("aria-pressed", venue.mine.has(seat));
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
    venue.mine.clear();
    for (let seat = 0; seat < venue.units; seat++) {
      venue.states[seat] = STATES[letters[seat]] ?? SOLD;
      if (letters[seat] === "x" && venue.rowOf[seat]?.section.points) venue.mine.add(seat);
    }
    venue.filter({ count: 1, tier: -1 });
    // Staff may sell every available seat. Only those of an allocation look pale.
    for (let seat = 0; seat < venue.units; seat++) venue.match[seat] = letters[seat] === ".";
    map.update(venue.drawn);
    root.dataset.ready = "";
  }
  return { show };
}
