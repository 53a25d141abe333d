// The rule by which a door decides without a network. It is DoorTicket.Verdict in Go, and a test runs both on one table.

// verdictOf decides a scan of the right event. t is the ticket as the offline list has it; it has no seat if the list lacks
// it. code is what was read, or nothing if staff have chosen the ticket by hand. over says that the event has ended.
export function verdictOf(t, code, { out, vouchers, over }) {
  if (t.seat ? code && code.check !== t.check : !code) return "unknown";
  if (Boolean(code?.voucher ?? t.voucher) !== vouchers) return vouchers ? "not_voucher" : "voucher";
  if (code?.version < t.passed_on_version) return "passed_on";
  if (code?.version < t.version) return "replaced";
  if (out && (t.door || !t.refusal)) return "goodbye"; // the guest may have entered at another door
  if (t.refusal) return t.refusal;
  if (over) return "event_over";
  return t.door ? "already_in" : "welcome";
}
