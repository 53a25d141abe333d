package operation

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// These tests call operations in the process, as the dashboard does. Those of the dashboard try its limits over HTTP.

func TestEveryWayInHasTheRateLimit(t *testing.T) {
	service := New(Config{})
	call := func(mail string) error {
		viewer := service.As([]holdfast.User{{Organization: "acme", Email: mail, Role: holdfast.RoleViewer}}, "")
		_, err := organizer.ListUsers.Call(t.Context(), viewer, organizer.ListRequest{}) // refused without a cluster
		return err
	}
	calls := 0
	for ; calls < 10_000 && errors.Is(call("ann@example.org"), ErrRole); calls++ {
	}
	if calls < 200 || calls == 10_000 {
		t.Errorf("a user makes %d calls at once, want about 200", calls)
	}
	if err := call("ben@example.org"); !errors.Is(err, ErrRole) {
		t.Errorf("a colleague's first call: %v, want %v", err, ErrRole)
	}
}

func TestEveryWayInLimitsTheSizeOfARequest(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: galaFile})
	seats := organizer.SeatsRequest{
		EventAction: organizer.EventAction{Event: "gala"},
		Seats:       []string{"Stalls/A" + strings.Repeat(" ", 64<<10)},
	}
	_, err := organizer.BlockSeats.Call(t.Context(), s.owner, seats)
	if e, ok := errors.AsType[*apierror.Error](err); !ok || e.Status != http.StatusRequestEntityTooLarge {
		t.Errorf("a request of more than 64 KiB: %.200v", err)
	}
	_, err = organizer.OpenSale.Call(t.Context(), s.owner,
		organizer.EventAction{Event: "gala", IdempotencyKey: strings.Repeat("k", 129)})
	if e, ok := errors.AsType[*holdfast.Error](err); !ok || e.Field != "idempotency-key" {
		t.Errorf("a key of 129 bytes: %v", err)
	}
}

// newLargeShop sells 400 seats of gala.
func newLargeShop(t *testing.T) *shop {
	s := newShop(t)
	do(s, organizer.CreateEvent, fileOf("gala", "A-C x 12", "A-E x 80"))
	do(s, organizer.OpenSale, organizer.EventAction{Event: "gala"})
	return s
}

func saleToMeier(tickets int) organizer.SellRequest {
	return organizer.SellRequest{
		EventAction: organizer.EventAction{Event: "gala", IdempotencyKey: fmt.Sprintf("%0*d", idempotencyKeyMax, tickets)},
		Selection:   organizer.Selection{Best: tickets},
		By:          "cash",
		Name:        "Meier",
	}
}

func TestRequestsCanHaveExactlyWhatTheLimitsAllow(t *testing.T) {
	s := newLargeShop(t)
	gala := organizer.EventRef{Event: "gala"}
	for _, c := range []struct {
		limit   int
		refusal string
		request func(n int) step
	}{
		{holdfast.UnitsPerOrderMax, "251 tickets; a selection has 1 to 250", func(n int) step {
			return stepOf(organizer.Sell, saleToMeier(n))
		}},
		{invitationDaysMax, "1 to 30 days", func(n int) step {
			return stepOf(organizer.Invite, organizer.InvitationRequest{Email: "b@example.org", Role: holdfast.RoleViewer, Days: n})
		}},
		{128, "at most 128 bytes", func(n int) step {
			code := "MEMBER" + strings.Repeat("-", n-len("MEMBER"))
			return stepOf(organizer.PutCodes, organizer.CodesRequest{EventRef: gala, Codes: []string{code}})
		}},
		{512, "513 bytes, at most 512", func(n int) step {
			return stepOf(organizer.FindOrders, organizer.FindRequest{Query: strings.Repeat("a", n)})
		}},
		{512, "at most 512", func(n int) step {
			return stepOf(organizer.FindGuests, organizer.GuestSearch{EventRef: gala, Text: strings.Repeat("a", n)})
		}},
	} {
		before := s.changes()
		beyond := c.request(c.limit + 1)
		if err := s.send(s.owner, beyond); !strings.Contains(fmt.Sprint(err), c.refusal) || s.changes() != before {
			t.Errorf("%s: %v, want %q and no change", beyond.row.Name, err, c.refusal)
		}
		s.must(s.send(s.owner, c.request(c.limit)))
	}
	e, err := s.client.Event(t.Context(), client.Named("gala"))
	if err != nil || e.Orders != 1 || e.Total != (holdfast.Counts{Available: 150, Sold: 250}) {
		t.Errorf("got %+v in %d orders, %v, want 250 sold in one", e.Total, e.Orders, err)
	}
}

func TestTheLongestCodesFitIntoARequest(t *testing.T) {
	owner := []holdfast.User{{Organization: "acme", Email: "ann@example.org", Role: holdfast.RoleOwner}}
	const codesBytes = organizer.CodesPerRequestMax * int64(128+len(`"",`))
	service := New(Config{})
	for _, row := range []*organizer.Row{organizer.PutCodes.Row, organizer.RevokeCodes.Row} {
		for size, fits := range map[int64]bool{codesBytes + smallRequestBytesMax: true, 8 << 20: true, 8<<20 + 1: false} {
			_, done, err := service.Admit(owner, "", row, size)
			if err == nil {
				done()
			}
			if fits && err != nil || !fits && !strings.Contains(fmt.Sprint(err), "more than 8192 KiB") {
				t.Errorf("%s with %d bytes: %v", row.Name, size, err)
			}
		}
	}
}

func TestTheDoorIsToldIfMoreGuestsMatch(t *testing.T) {
	s := newLargeShop(t)
	sold := 0
	for _, tickets := range []int{guestsMax, 1, 2} {
		do(s, organizer.Sell, saleToMeier(tickets))
		sold += tickets
		for _, text := range []string{"Meier", "Mayer"} {
			got := do(s, organizer.FindGuests, organizer.GuestSearch{EventRef: organizer.EventRef{Event: "gala"}, Text: text})
			if len(got.Guests) != guestsMax || got.More != (sold > guestsMax) {
				t.Errorf("%s finds %d of %d tickets, and more is %t", text, len(got.Guests), sold, got.More)
			}
		}
	}
}

func TestTheFeedGoesOnAfterAPageWithManyEvents(t *testing.T) {
	s := newShop(t)
	var sold []string
	for i := range feedEventsMax + 1 {
		sold = append(sold, s.sellTo(fmt.Sprint("night-", i), "Meier")[0].Code)
	}
	var page organizer.OrderList
	for i, want := range [][]string{sold[:feedEventsMax], sold[feedEventsMax:]} {
		page = do(s, organizer.ListAllOrderChanges, organizer.FeedRequest{Cursor: page.NextCursor, Limit: 100})
		var got []string
		for _, o := range page.Items {
			got = append(got, o.Code)
		}
		if !slices.Equal(got, want) || page.HasMore != (i == 0) {
			t.Errorf("page %d has %v, and more is %t; want %v", i+1, got, page.HasMore, want)
		}
	}
}

func TestOnlyALargeSeatingPlanIsReadInATurn(t *testing.T) {
	for parts, wantRefused := range map[int]uint64{quickPartsMax: 0, quickPartsMax + 1: 1} {
		s := newShop(t)
		s.must(admin.Of(s.client).PutOrganization(t.Context(), holdfast.Organization{
			Name:            "acme",
			PaymentAccounts: []string{"acct_acme"},
			Quotas:          holdfast.Quotas{SeatingPlanParts: int64(parts)},
		}))
		do(s, organizer.CreateEvent, fileOf("gala", "A-C x 12", fmt.Sprintf("1-%d x 1", parts-1)))
		gala := organizer.EventRef{Event: "gala"}
		do(s, organizer.GetEvent, gala)
		full := budget.New(budget.Config{MemoryBytes: 2})
		s.owner.(*caller).Budget = full
		err := s.send(s.owner, stepOf(organizer.GetEvent, gala))
		if got := full.Stats(budget.SeatingPlan).Refused; got != wantRefused || (err == nil) != (got == 0) {
			t.Errorf("%d parts: %v after %d refused turns, want %d", parts, err, got, wantRefused)
		}
	}
}
