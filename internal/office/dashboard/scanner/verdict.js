// The rule by which a door decides without a network. It is DoorTicket.Verdict in Go with explainReplaced, and a test runs both on
// one table.

// verdictOf decides a scan of the right event. t is the ticket as the offline list has it; it has no seat if the list lacks
// it. code is what was read, or nothing if staff have chosen the ticket manually. over says that the event has ended. admits
// lists the door's tiers, if it is for certain ones, and day is the number of the event's current day. unknownDoor says
// that the event has such doors, and does not list this one. restrictedDay says that some tickets are not valid today.
export function verdictOf(t, code, { out, add_ons, admits, unknownDoor, day, restrictedDay, over }) {
  if (t.seat ? code && code.check !== t.check : !code || admits || restrictedDay && !out) return "unknown";
  if (unknownDoor && !out) return "unknown_door";
  if (!admits && Boolean(code?.add_on ?? t.add_on) !== add_ons) return add_ons ? "not_add_on" : "add_on";
  if (admits && !admits.includes(t.tier ?? 0) && (!out || t.add_on)) return "wrong_door";
  if (!out && t.days && !t.days.includes(day)) return over ? "event_over" : "wrong_day";
  if (code?.version < t.transferred_version) return "transferred";
  if (code?.version < t.version) return t.refusal ?? "replaced";
  if (out && (t.door || !t.refusal)) return "goodbye"; // the guest may have entered at another door
  if (t.refusal) return t.refusal;
  if (over) return "event_over";
  return t.door ? "already_in" : "welcome";
}
