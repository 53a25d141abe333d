package office_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/client/ticket"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// The last game has no time yet, and a season of its own.
const doorClubFile = `name: owls
title: Owls
organization: acme
currency: eur
venue: {name: Rink, time_zone: Europe/Helsinki}
checkout: {mode: test, account: acct_test, invoices: true}
tiers: [{name: Seats, price: '30.00'}]
sections: [{name: Stand, tier: Seats, rows: [{rows: A, seats: 1-10}]}]
dates:
  - {name: owls-1, starts: '2041-09-12 19:00'}
  - {name: owls-2, starts: 2041-09-19}
seasons:
  - {name: owls-season, prices: {Seats: '50.00'}}
  - {name: owls-final, games: [owls-2], prices: {Seats: '25.00'}}
`

func newDoorClub(t *testing.T) *browser {
	t.Parallel()
	s := newSite(t)
	file, err := eventfile.Parse("owls.yaml", []byte(doorClubFile))
	s.must(err)
	plan, err := eventplan.PlanFile(t.Context(), s.client, file)
	s.must(err)
	_, err = plan.Apply(t.Context(), s.client)
	s.must(err)
	for _, name := range []string{"owls-1", "owls-2", "owls-season", "owls-final"} {
		s.sendTo(name, &command.PublishEvent{})
		s.sendTo(name, &command.SetSale{State: holdfast.SaleOpen})
	}
	return s.as(holdfast.RoleOwner)
}

func (s *site) sendTo(event string, cmd command.Command) {
	s.Helper()
	_, err := conn.Of(s.client).Submit(s.Context(), s.named(event).EventRef, cmd)
	s.must(err)
}

// sellWithCode sells a seat of an event, and returns its order and its ticket's code.
func (s *site) sellWithCode(event string, seat holdfast.SeatIndex) (holdfast.Order, string) {
	s.Helper()
	s.event = s.named(event).EventRef
	order, err := s.client.GetOrder(s.Context(), s.event, s.sell(seat))
	s.must(err)
	signer, err := s.secrets.TicketSigner(s.Context(), s.client)
	s.must(err)
	return order, signer.Code(ticketcode.Ticket{TicketRef: order.TicketRef(order.Tickets[0])})
}

func (b *browser) postTo(path string, in any) page {
	body, err := json.Marshal(in)
	b.must(err)
	return b.read(b.api(http.MethodPost, "/events/"+path, strings.NewReader(string(body))))
}

func TestAGamesDoorTakesSeasonTickets(t *testing.T) {
	b := newDoorClub(t)
	order, code := b.sellWithCode("owls-season", 2)
	_, ofFinal := b.sellWithCode("owls-final", 3)
	name := order.Code.String() + "-1"

	b.postTo("owls-season/scans", organizer.ScanRequest{Code: code, Door: "North"}).want(400, "choose the game")
	b.postTo("owls-1/scans", organizer.ScanRequest{Code: ofFinal, Door: "North"}).want(200, "not_covered")
	b.postTo("owls-1/scans", organizer.ScanRequest{Code: code, Door: "North"}).
		want(200, `"verdict":"welcome"`, `"season":true`, "Stand, row A, seat 3")
	for _, text := range []string{"grossmann", name} {
		b.postTo("owls-1/guests/search", organizer.GuestSearch{Text: text}).want(200, name, "Großmann", `"door":"North"`)
		b.postTo("owls-2/guests/search", organizer.GuestSearch{Text: text}).want(200, name).lacks(`"door"`)
	}
	b.get("/dashboard/events/owls-1/door").want(200, "1 of 1 season tickets")
	b.get("/dashboard/events/owls-2/guests").want(200, "Großmann", "seat 3", "seat 4")

	for game, want := range map[string]string{"owls-1": "already_in not_covered", "owls-2": "welcome welcome"} {
		request, err := http.NewRequestWithContext(t.Context(), "GET", b.url+"/dashboard/api/events/"+game+"/door-list", nil)
		b.must(err)
		request.Header.Set("Accept", "application/json")
		var listed organizer.DoorList
		b.must(json.Unmarshal([]byte(b.read(b.http.Do(request)).want(200).text), &listed))
		list, err := ticket.NewList(listed)
		b.must(err)
		verifier, err := ticket.NewVerifier(listed.Keys[0])
		b.must(err)
		var verdicts []string
		for _, text := range []string{code, ofFinal} {
			verified, err := verifier.Verify(text)
			b.must(err)
			verdicts = append(verdicts, list.Scan(verified, ticket.Door{Name: "South"}).String())
		}
		if got := strings.Join(verdicts, " "); got != want {
			t.Errorf("offline at %s: %s, want %s", game, got, want)
		}
	}
}

func TestTurnstilesTakeSeasonTickets(t *testing.T) {
	b := newDoorClub(t)
	const fromPool = "40012345678901234567"
	b.sendTo("owls-final", &command.AddToCodePool{Codes: []string{fromPool}})
	order, code := b.sellWithCode("owls-season", 2)
	_, single := b.sellWithCode("owls-2", 4)
	b.sellWithCode("owls-final", 3)

	cursor := ""
	changes := func() (all []string) {
		for list := (organizer.TurnstileCodeList{Paging: organizer.Paging{HasMore: true}}); list.HasMore; cursor = list.NextCursor {
			list = organizer.TurnstileCodeList{}
			answer := b.read(b.api(http.MethodGet, "/events/owls-2/turnstile-codes?limit=1&cursor="+cursor, nil)).want(200)
			b.must(json.Unmarshal([]byte(answer.text), &list))
			for _, item := range list.Items {
				all = append(all, item.Code+item.Reason)
			}
		}
		slices.Sort(all)
		return all
	}
	if got, want := changes(), slices.Sorted(slices.Values([]string{single, code, fromPool})); !slices.Equal(got, want) {
		t.Errorf("the turnstiles get %v, want %v", got, want)
	}

	at := time.Now().Add(-time.Minute).Format(time.RFC3339)
	b.postTo("owls-2/scans/import", organizer.ScanUpload{Data: fmt.Appendf(nil, "code,time\n%s,%s\n", fromPool, at)}).want(200, `"recorded":1`)
	b.postTo("owls-2/scans", organizer.ScanRequest{Code: fromPool, Door: "North"}).want(200, "already_in")

	b.sendTo("owls-season", &command.Refund{Order: order.ID, Reason: holdfast.RefundOrganizer, ReturnSeats: true})
	if got := changes(); !slices.Equal(got, []string{code + "refunded"}) {
		t.Errorf("after a refund the turnstiles get %v", got)
	}
}

func TestTheDashboardShowsADayWithoutATime(t *testing.T) {
	b := newDoorClub(t)
	b.get("/dashboard/events").want(200, "time to be announced").lacks("00:00</span>")
	b.get("/e/owls-2").want(200, "Thursday, 19 September 2041, time to be announced").lacks(", 00:00")
	b.get("/e/owls-final").want(200).lacks(", 00:00")
	b.postTo("owls-1/postpone", organizer.Postponement{Starts: "2041-10-01", Confirm: true}).want(200, `"day_only":true`)
}
