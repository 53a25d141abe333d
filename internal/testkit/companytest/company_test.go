package companytest

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// The company is what package company says, as its owner sees it through the API, and a seed makes the same one again.
func TestCompanyHasAYearBehindIt(t *testing.T) {
	t.Parallel()
	size := company.Size{Events: 18, Coming: 2, Orders: 3, Seed: 7}
	s := New(t, size)
	owner := s.Serve().APIKey(company.Theatre, "test", holdfast.RoleOwner)

	events, err := s.Operator.Events(t.Context())
	s.must(err)
	offloaded := slices.IndexFunc(events, func(e holdfast.EventSummary) bool { return e.ID == s.Offloaded.ID })
	if len(s.Events) != size.Events || offloaded >= 0 && events[offloaded].OffloadedAt.IsZero() {
		t.Errorf("%d events, want %d, of which %s is offloaded", len(s.Events), size.Events, s.Offloaded.Name)
	}

	checkEveryState(t, s, owner)
	checkEveryFeature(t, s)
	checkCompanyIsIrregular(t, s, owner)

	totalsOf := func(month time.Time) int {
		ledger, err := organizer.GetLedger.Call(t.Context(), owner, organizer.LedgerRequest{Period: month.Format("2006-01")})
		s.must(err)
		return len(ledger.Months[0].Totals)
	}
	if sale := s.Offloaded.Starts.AddDate(0, 0, -14); totalsOf(sale) == 0 || totalsOf(s.QuietMonth) != 0 {
		t.Errorf("the ledger has %d totals in %v, and %d in the quiet month; want totalsOf(sale) != 0, totalsOf(s.QuietMonth) = 0",
			totalsOf(sale), sale, totalsOf(s.QuietMonth))
	}

	first := story(s)
	for i, line := range story(New(t, size)) {
		if line != first[i] {
			t.Fatalf("the same seed gave %s, and then %s", first[i], line)
		}
	}
}

func checkEveryState(t *testing.T, s *Site, owner organizer.Caller) {
	// An order is capturing, or its refund pending, only until a worker gets to it. This company refunds nothing in Stripe.
	missing := slices.DeleteFunc(slices.Clone(organizer.OrderStates), func(state string) bool {
		return state == "capturing" || state == "refund_pending" || state == "refund_unassigned"
	})
	for _, e := range []*company.Event{s.Everything, s.Cancelled, s.Show[0], s.Tonight} {
		for _, sold := range e.Orders {
			o, err := organizer.GetOrder.Call(t.Context(), owner, organizer.OrderRef{Event: e.Name, Order: sold.ID.String()})
			s.must(err)
			missing = slices.DeleteFunc(missing, func(status string) bool {
				return status == o.Status || status == "email_failed" && o.EmailFailed
			})
		}
	}
	if len(missing) > 0 {
		t.Errorf("no order has the status %v", missing)
	}
}

// checkEveryFeature fails when event files get a new block that Everything does not use.
func checkEveryFeature(t *testing.T, s *Site) {
	e, err := s.Operator.Event(t.Context(), s.Everything.EventRef)
	s.must(err)
	// The first six are for shows. Days cannot limit a venue with seats. The others are other ways to write what it has,
	// or have no effect. TicketCodes would hide its tickets from all other tests, Personalized would end its transfers,
	// and DoorStaff would keep their users out. Vouchers would make it a voucher shop, which has no seats, and EmailAttendees
	// would send its buyers' tickets to others.
	elsewhere := []string{"Show", "ShowTitle", "Dates", "Seasons", "PriceClasses", "Plans", "Days", "DescriptionFile", "Plan",
		"SkipDefaults", "Notify", "TicketCodes", "Personalized", "DoorStaff", "Vouchers", "EmailAttendees"}
	for field, value := range reflect.Indirect(reflect.ValueOf(eventfile.Describe(&e.Spec))).Fields() {
		if field.IsExported() && value.IsZero() && !slices.Contains(elsewhere, field.Name) {
			t.Errorf("%s does not use %s", e.Name, field.Name)
		}
	}
}

// story has a line for each order, without its ids.
func story(s *Site) (lines []string) {
	for _, e := range s.Events {
		if len(e.Orders) == 0 {
			continue
		}
		event, err := s.Operator.Event(s.tb.Context(), e.EventRef)
		s.must(err)
		for _, o := range e.Orders {
			sold, err := s.Operator.GetOrder(s.tb.Context(), e.EventRef, o.ID)
			s.must(err)
			seats := event.Layout.Labels(sold.Seats) // the index of a standing ticket is random
			lines = append(lines, fmt.Sprint(e.Name, o.Buyer.Email, seats, sold.Amount, sold.State))
		}
	}
	return lines
}
