package office_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// openMonth puts a show on sale that has two games, whose season ticket splits into 20.00 and 40.00, and then a final.
func (s *site) openMonth(month int, first, second string) {
	file, err := eventfile.Parse("owls.yaml", fmt.Appendf(nil, `name: owls-%[1]d
title: Owls %[1]d
organization: acme
currency: eur
venue: {name: Rink, time_zone: UTC}
checkout: {mode: test, account: acct_test, invoices: true}
tiers: [{name: Seats, price: '30.00'}]
sections: [{name: Stand, tier: Seats, rows: [{rows: A, seats: 1-10}]}]
dates:
  - {name: first-%[1]d, title: %[2]s, starts: '2026-%02[1]d-12 19:00'}
  - {name: second-%[1]d, title: %[3]s, starts: '2026-%02[1]d-19 19:00', prices: {Seats: '60.00'}}
  - {name: final-%[1]d, title: Final %[1]d, starts: '2026-%02[1]d-26 19:00'}
seasons: [{name: season-%[1]d, games: [first-%[1]d, second-%[1]d], prices: {Seats: '60.00'}}]
`, month, first, second))
	s.must(err)
	plan, err := eventplan.PlanFile(s.Context(), s.client, file)
	s.must(err)
	_, err = plan.Apply(s.Context(), s.client)
	s.must(err)
	for _, name := range []string{"first", "second", "final", "season"} {
		s.sendTo(fmt.Sprint(name, "-", month), &command.PublishEvent{})
		s.sendTo(fmt.Sprint(name, "-", month), &command.SetSale{State: holdfast.SaleOpen})
	}
}

func TestTheBoardSeesEachGameBesideTheLastSeason(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.openMonth(2, "Bears", "Lynx")
	s.openMonth(9, "Lynx", "Bears")
	s.sellWithCode("season-2", 0)
	_, code := s.sellWithCode("season-9", 0)
	s.sellWithCode("season-9", 1)
	s.sellWithCode("first-9", 2)
	s.sellWithCode("final-9", 0)
	s.setClocks(time.Date(2026, 9, 12, 19, 5, 0, 0, time.UTC))
	s.sendTo("second-9", &command.SetSale{State: holdfast.SaleOpen}) // the shard learns the time from a command
	b := s.as(holdfast.RoleOwner)
	b.postTo("first-9/scans", organizer.ScanRequest{Code: code, Door: "North"}).want(200, "welcome")

	want := []string{
		"Lynx {Played:1 SeasonTickets:2 SingleTickets:1 Attendance:1 NoShows:2 TicketsMinor:7000 AveragePriceMinor:2333 " +
			"SharesMinor:4000 RevenueMinor:7000 DeferredMinor:0 ImportedMinor:0} last 4000",
		"Bears {Played:0 SeasonTickets:2 SingleTickets:0 Attendance:0 NoShows:0 TicketsMinor:8000 AveragePriceMinor:4000 " +
			"SharesMinor:8000 RevenueMinor:8000 DeferredMinor:8000 ImportedMinor:0} last 2000",
		"Final 9 {Played:0 SeasonTickets:0 SingleTickets:1 Attendance:0 NoShows:0 TicketsMinor:3000 AveragePriceMinor:3000 " +
			"SharesMinor:0 RevenueMinor:3000 DeferredMinor:0 ImportedMinor:0}",
	}
	for _, name := range []string{"season-9", "second-9", "final-9"} {
		var report organizer.SeasonReport
		s.must(json.Unmarshal([]byte(b.read(b.api(http.MethodGet, "/events/"+name+"/season-report", nil)).want(200).text), &report))
		var lines []string
		for _, game := range report.Games {
			line := fmt.Sprintf("%s %+v", game.Title, game.GameFigures)
			if game.Last != nil {
				line += fmt.Sprint(" last ", game.Last.RevenueMinor)
			}
			lines = append(lines, line)
		}
		if fmt.Sprint(lines) != fmt.Sprint(want) {
			t.Errorf("from %s:\n%q, want\n%q", name, lines, want)
		}
		if report.Total.RevenueMinor != 180_00 || report.Last == nil || report.Last.Total.RevenueMinor != 60_00 {
			t.Errorf("from %s: the total is %+v, and the last season %+v", name, report.Total, report.Last)
		}
	}
	b.get("/dashboard/events/season-9/reports/season").want(200, "Lynx", "23.33", "180.00", "Owls 2")
	b.read(b.api(http.MethodGet, "/events/season-9/season-report/export?format=csv", nil)).want(200, "Last revenue", "40.00,80.00,80.00,0,20.00")
	b.read(b.api(http.MethodGet, "/events/season-9/season-report?compare=nothing", nil)).want(400, "no season or date")
}
