// The venue behind the seat map: where each seat is, its state, and whether it matches the buyer's filters. Seats are
// known by their indexes (u), and positions are in the unit of the API, in which neighbouring seats are PITCH apart.
export const AVAILABLE = 0, HELD = 1, SOLD = 3, PITCH = 25;

// A box is [left, top, right, bottom].
export const boxOf = points => points.reduce(([l, t, r, b], [x, y]) => [Math.min(l, x), Math.min(t, y), Math.max(r, x), Math.max(b, y)], [1e9, 1e9, -1e9, -1e9]);
export const overlap = (a, b) => a[0] <= b[2] && a[2] >= b[0] && a[1] <= b[3] && a[3] >= b[1];
export const around = (x, y, far) => [x - far, y - far, x + far, y + far];

// readVenue takes the API's map document, and adds to it.
export function readVenue(venue) {
  const n = venue.units, x = new Float32Array(n), y = new Float32Array(n), rowOf = new Array(n);
  const tier = new Uint8Array(n), access = new Uint8Array(n), match = new Uint8Array(n), restricted = new Set(), mine = new Set();
  for (const s of venue.sections) {
    s.rows ??= (s.runs || []).map(run => ({ first: run.first, seats: run.count, tier: s.tier }));
    s.seats = []; // how many it has, by tier
    for (const row of s.rows) {
      const units = row.units = row.indexes || new Uint32Array(row.seats), course = row.course || [];
      row.section = s;
      for (let i = 0; i < row.seats; i++) {
        const u = units[i] = row.indexes?.[i] ?? row.first + i;
        rowOf[u] = row;
        tier[u] = row.tiers?.[i] ?? row.tier;
        s.seats[tier[u]] = (s.seats[tier[u]] || 0) + 1;
      }
      course.forEach(([to, x1, y1], k) => {
        const [from, x0, y0] = course[k - 1] || [to - 1, x1, y1];
        for (let i = from + 1; i <= to; i++) {
          x[units[i]] = x0 + (x1 - x0) * (i - from) / (to - from);
          y[units[i]] = y0 + (y1 - y0) * (i - from) / (to - from);
        }
      });
      row.box = boxOf(course.map(corner => corner.slice(1)));
      // A row whose ends meet stands around a table, which has a middle and a radius.
      const from = (px, py, u) => Math.hypot(x[u] - px, y[u] - py), [u0, u1] = units;
      if (row.seats > 2 && from(x[u0], y[u0], units.at(-1)) < 1.2 * from(x[u0], y[u0], u1)) {
        const middle = [x, y].map(axis => units.reduce((sum, u) => sum + axis[u], 0) / row.seats);
        row.table = [...middle, Math.max(from(...middle, u0) - 13, 0)];
      }
      for (const i of row.companions || []) access[units[i]] = 1;
      for (const i of row.wheelchairs || []) access[units[i]] = 2;
      for (const i of row.restricted_view || []) restricted.add(units[i]);
    }
  }
  const shapes = venue.shapes || [], drawn = venue.sections.filter(s => s.points), areas = [...shapes, ...drawn];
  for (const area of areas) area.box = boxOf(area.points);

  // rowsIn returns the rows of seats that reach into a box.
  const rowsIn = box => drawn.flatMap(s => overlap(s.box, box) ? s.rows.filter(row => overlap(row.box, box)) : []);

  // nearest returns the seat in a box with the lowest cost(u), unless that is infinite.
  function nearest(box, cost) {
    let best, least = Infinity;
    for (const row of rowsIn(box)) for (const u of row.units) {
      const c = cost(u);
      if (c < least) [best, least] = [u, c];
    }
    return best;
  }

  // filter marks the available seats that have the wanted tier, and are among wanted.count such seats side by side. It sets
  // each section's matches, by tier, and their sum, available.
  function filter(wanted, sections = drawn) {
    const { states } = venue;
    // Accessible seats go on general sale once the rest is sold.
    const kept = states.some((state, u) => state < SOLD && !access[u] && !venue.tiers[tier[u]]?.add_on);
    const suits = u => (wanted.tier < 0 || tier[u] === wanted.tier) && (wanted.accessible ? access[u] : !kept || !access[u]);
    for (const s of sections) {
      s.matches = [];
      s.available = 0;
      for (const { units, aisles } of s.rows) {
        for (let from = 0, to; from < units.length; from = Math.max(to, from + 1)) {
          match[units[from]] = 0;
          for (to = from; to < units.length; to++) {
            const u = units[to];
            if (states[u] !== AVAILABLE && !mine.has(u) || !suits(u) || to > from && aisles?.includes(to)) break;
          }
          for (let i = from; i < to; i++) {
            const u = units[i];
            match[u] = states[u] === AVAILABLE && (s.general || s.whole || to - from >= wanted.count);
            s.matches[tier[u]] = (s.matches[tier[u]] || 0) + match[u];
            s.available += match[u];
          }
        }
      }
      if (s.available < wanted.count && s.general) [s.matches, s.available] = [[], 0];
    }
  }

  // fullness returns 'few' or 'some' if so little of a section matches, or of one tier in it, and else ''. A standing area
  // that hides its stock tells it only below stockShown. page.Section.Fullness has the same steps.
  function fullness(s, only) {
    const left = only === undefined ? s.available : s.matches[only];
    const share = left / (s.seats[only] || s.seats.reduce((sum, seats) => sum + seats, 0));
    if (share >= 0.5 || s.general && left >= venue.stockShown) return '';
    return share >= 0.15 ? 'some' : 'few';
  }

  const number = (row, i) => String(row.labels?.[i] ?? row.number + i);
  return Object.assign(venue, { x, y, rowOf, tier, access, restricted, match, mine, pending: [], shapes, drawn, rowsIn, nearest, filter, fullness, number,
    states: new Uint8Array(n), box: boxOf(areas.flatMap(area => area.points)), stage: shapes.find(s => s.stage) });
}
