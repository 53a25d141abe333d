package operation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const tourFile = `name: tour
title: Tour
venue: {name: Hall, time_zone: UTC}
currency: eur
checkout: {mode: test, account: acct_acme}
tiers: [{name: Gold, price: 80}, {name: Silver, price: 30}]
sections: [{name: Stalls, tier: Gold, rows: "A-C x 4"}, {name: Circle, tier: Silver, rows: "A x 4"}]
allocations: [{name: press, seats: [{section: Stalls, rows: A}]}, {name: sponsor, seats: [{section: Stalls, rows: B}]}]
dates:
  - {name: d1, starts: 2091-05-01 20:00}
`

func (s *shop) tourUpdate(file string, renames ...organizer.Rename) organizer.EventUpdate {
	return organizer.EventUpdate{EventAction: organizer.EventAction{Event: "tour"}, Confirm: true,
		EventFile: organizer.EventFile{File: file, Renames: renames},
		Version:   do(s, organizer.ExportEvent, organizer.EventRef{Event: "tour"}).Version}
}

func TestNewDatesInheritCodesByTheStatedRenames(t *testing.T) {
	const added = "  - {name: d2, starts: 2091-05-02 20:00}\n  - {name: d3, starts: 2091-05-03 20:00}\n"
	for _, sponsorsName := range []string{"press", "partner"} {
		for _, isCancelled := range []bool{false, true} { // a cancelled date keeps the old names
			t.Run(fmt.Sprint(sponsorsName, " ", isCancelled), func(t *testing.T) {
				s := newShop(t)
				do(s, organizer.CreateEvent, organizer.EventFile{File: tourFile})
				do(s, organizer.PublishEvent, organizer.EventAction{Event: "tour"})
				do(s, organizer.PutCodes, organizer.CodesRequest{EventRef: organizer.EventRef{Event: "d1"},
					Codes: []string{"REPORTER"}, Allocation: "press"})
				if isCancelled {
					s.cancel("d1")
				}
				file := strings.NewReplacer("press", "sponsor", "sponsor", sponsorsName).Replace(tourFile) + added
				do(s, organizer.UpdateEvent, s.tourUpdate(file, organizer.Rename{List: "allocations", From: "press", To: "sponsor"},
					organizer.Rename{List: "allocations", From: "sponsor", To: sponsorsName}))
				for _, date := range []string{"d2", "d3"} {
					var unlocked []string
					for _, group := range do(s, organizer.CountCodes, organizer.EventRef{Event: date}).Items {
						unlocked = append(unlocked, group.Allocation)
					}
					s.equal("what the code unlocks on "+date, unlocked, "[sponsor]")
				}
			})
		}
	}
}

func TestRenamesMustNameEntriesOfBothVersions(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: tourFile})
	file := strings.ReplaceAll(tourFile, "Gold", "Premium")
	for rename, field := range map[organizer.Rename]string{
		{List: "tiers", From: "Bronze", To: "Premium"}: "renames[0].from",
		{List: "add_ons", From: "Gold", To: "Premium"}: "renames[0].from",
		{List: "phases", From: "Presale"}:              "renames[0].from",
		{List: "tiers", From: "Gold", To: "Platinum"}:  "renames[0].to",
	} {
		update := s.tourUpdate(file, rename)
		s.refuses(s.owner, stepOf(organizer.PlanEvent, update.EventFile), holdfast.Invalid, field)
		s.refuses(s.owner, stepOf(organizer.UpdateEvent, update), holdfast.Invalid, field)
	}
	update := s.tourUpdate(file, organizer.Rename{List: "tiers", From: "Gold", To: "Premium"})
	do(s, organizer.UpdateEvent, update)
	do(s, organizer.UpdateEvent, update) // a retry, when Gold is gone
}
