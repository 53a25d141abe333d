package bench

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/cmd/internal/bots"
)

// This file has the attackers of "bench bots". Each kind tries several tactics, and its worst result is published. More entries
// lower a network's weight, so the strongest script is not the largest.

// An attackerKind is a name for --attackers, with its tactics. The first is used with --entries.
type attackerKind struct {
	name    string
	tactics []bots.Attacker
}

var attackerKinds = []attackerKind{
	{"one-card", []bots.Attacker{{Networks: 1, Entries: 1000, Cards: 1}, {Networks: 1, Entries: 64, Cards: 1}}},
	{"cards", []bots.Attacker{
		{Networks: 1, Entries: 64, Cards: 27},
		{Networks: 1, Entries: 8, Cards: 27},
		{Networks: 1, Entries: 400, Cards: 100},
		{Networks: 1, Entries: 200, Cards: 100, Tickets: 2},
	}},
	{"ideal", []bots.Attacker{
		{Networks: 1, Entries: 64, Cards: 1, Method: bots.ByIDEAL},
		{Networks: 1, Entries: 400, Cards: 1, Method: bots.ByIDEAL, Tickets: 4},
	}},
	{"free", []bots.Attacker{
		{Networks: 1, Entries: 64, Cards: 1, Method: bots.ForFree},
		{Networks: 1, Entries: 400, Cards: 1, Method: bots.ForFree, Tickets: 4},
	}},
	{"idle", []bots.Attacker{{Networks: 1, Entries: 1000}, {Networks: 1, Entries: 64}, {Networks: 4, Entries: 256}}},
	{"hoard", []bots.Attacker{
		{Networks: 1, Entries: 64, Hoards: true},
		{Networks: 1, Entries: 1000, Hoards: true},
		{Networks: 4, Entries: 32, Hoards: true},
		{Networks: 4, Entries: 256, Hoards: true},
		{Networks: 4, Entries: 256, Hoards: true, Tickets: 2},
	}},
	{"waitlist", []bots.Attacker{
		{Networks: 1, Entries: 64, Hoards: true, UsesWaitlist: true},
		{Networks: 4, Entries: 128, Hoards: true, UsesWaitlist: true},
	}},
	{"transfer", []bots.Attacker{
		{Networks: 1, Entries: 64, Hoards: true, ChoosesTransfers: true},
		{Networks: 4, Entries: 4, Hoards: true, ChoosesTransfers: true}, // so few that they make no queue themselves
		{Networks: 4, Entries: 256, Hoards: true, ChoosesTransfers: true},
	}},
	{"farm", []bots.Attacker{{Networks: 500, Entries: 1000, Cards: 20}}},
	{"idle-farm", []bots.Attacker{{Networks: 500, Entries: 500}}},
	{"hoard-farm", []bots.Attacker{{Networks: 500, Entries: 500, Hoards: true}}},
}

// tacticsOf returns what an opponent tries in a kind of sale. One that is no script has the zero tactic. entries replaces the
// search, unless it is 0.
func tacticsOf(opponent, sale string, entries int) []bots.Attacker {
	at := slices.IndexFunc(attackerKinds, func(kind attackerKind) bool { return kind.name == opponent })
	if at < 0 {
		return []bots.Attacker{{}}
	}
	tactics := slices.Clone(attackerKinds[at].tactics)
	if entries > 0 {
		tactics = tactics[:1]
		tactics[0].Entries = entries
	}
	// A ballot has no waitlist to join: every entry is on it.
	return slices.DeleteFunc(tactics, func(a bots.Attacker) bool { return a.UsesWaitlist && sale == saleBallot })
}

func describeTactic(a bots.Attacker) string {
	if a.Entries == 0 {
		return ""
	}
	text := fmt.Sprintf("entries %d, networks %d", a.Entries, a.Networks)
	if a.Cards > 0 && a.Method == "" {
		text += fmt.Sprint(", cards ", a.Cards)
	}
	if a.Tickets > 0 {
		text += fmt.Sprint(", tickets per order ", a.Tickets)
	}
	return text
}

// compareHarm orders sales by the script's tickets, then by the fans without seats, and then by how long nine tenths waited.
func compareHarm(a, b botsSale) int {
	return cmp.Or(cmp.Compare(a.Script.Tickets, b.Script.Tickets), cmp.Compare(b.FansServed, a.FansServed), cmp.Compare(a.MostMs, b.MostMs))
}
