package operation

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
)

// sellTo creates an event of the caller's organization, and sells one ticket to each name. It returns the orders.
func (s *shop) sellTo(event string, names ...string) (orders []organizer.Order) {
	do(s, organizer.CreateEvent, organizer.EventFile{File: strings.Replace(galaFile, "gala", event, 1)})
	do(s, organizer.OpenSale, organizer.EventAction{Event: event})
	for _, name := range names {
		orders = append(orders, do(s, organizer.Sell, organizer.SellRequest{
			EventAction: organizer.EventAction{Event: event},
			By:          "cash",
			Selection:   organizer.Selection{Best: 1},
			Name:        name,
			Email:       strings.ToLower(name) + "@example.org",
		}))
	}
	return orders
}

func (s *shop) finds(in organizer.FindRequest, want string) (cursor string) {
	s.Helper()
	found := do(s, organizer.FindOrders, in)
	got := ""
	for _, o := range found.Items {
		got += fmt.Sprint(o.EventName, ":", map[bool]string{true: "~"}[o.Similar], o.Name, " ")
	}
	got += map[bool]string{true: "truncated "}[found.Truncated] + map[bool]string{true: "more"}[found.HasMore]
	if got = strings.TrimSpace(got); got != want {
		s.Errorf("%+v finds %q, want %q", in, got, want)
	}
	return found.NextCursor
}

func TestFindOrders(t *testing.T) {
	s := newShop(t)
	old := s.sellTo("spring", "Meier", "Lopez")
	s.sellTo("summer", "Mayer", "Maier")
	acme := s.owner
	s.owner = s.frontend("rival")
	s.sellTo("rave", "Meier")
	s.finds(organizer.FindRequest{Query: old[0].Code}, "")
	if _, err := organizer.FindOrders.Call(t.Context(), s.owner,
		organizer.FindRequest{Query: "meier", Event: "spring"}); !errors.Is(err, errEvent) {
		t.Errorf("a search in another organization's event: %v, want %v", err, errEvent)
	}

	s.owner = acme
	s.finds(organizer.FindRequest{Query: "meier"}, "spring:Meier summer:~Mayer summer:~Maier")
	s.finds(organizer.FindRequest{Query: "meier", Limit: 2}, "spring:Meier summer:~Mayer truncated")
	s.finds(organizer.FindRequest{Query: "meier", Event: "summer"}, "summer:~Mayer summer:~Maier")
	s.finds(organizer.FindRequest{Query: "meier", State: "refunded"}, "")
	s.finds(organizer.FindRequest{Query: "Meier@example.org"}, "spring:Meier")
	s.finds(organizer.FindRequest{Query: "lopes@example.org"}, "spring:~Lopez")
	s.finds(organizer.FindRequest{Query: strings.ToLower(old[1].Code) + "-1"}, "spring:Lopez")
	cursor := s.finds(organizer.FindRequest{Query: "example", Limit: 2}, "summer:Mayer summer:Maier more")
	s.finds(organizer.FindRequest{Query: "example", Limit: 2, Cursor: cursor}, "spring:Meier spring:Lopez")
}

// An international domain is stored in Punycode, but a caller spells it in Unicode.
func TestFindOrdersByPartOfAnInternationalAddress(t *testing.T) {
	s := newShop(t)
	s.sellTo("spring", "Lopez")
	do(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "spring"}, By: "cash",
		Selection: organizer.Selection{Best: 1}, Name: "Anna", Email: "Anna.B@MÜLLER.example"})
	for _, text := range []string{"müller", "@müller.example", "anna.b@müller.example", "xn--mller-kva"} {
		s.finds(organizer.FindRequest{Query: text}, "spring:Anna")
	}
	s.finds(organizer.FindRequest{Query: "anna.b@müler.example"}, "spring:~Anna")
}

func TestASearchStopsAtItsBudget(t *testing.T) {
	s := newShop(t)
	s.sellTo("first", "Meier")
	s.sellTo("second", "Lopez")
	s.sellTo("third", "Rossi")
	s.sellTo("without-orders")
	defer func(budget int) { searchBudget = budget }(searchBudget)
	searchBudget = 2 * eventCost
	s.finds(organizer.FindRequest{Query: "meier@example.org"}, "first:Meier")
	cursor := s.finds(organizer.FindRequest{Query: "meier"}, "more")
	s.finds(organizer.FindRequest{Query: "meier", Cursor: cursor}, "first:Meier")
	s.finds(organizer.FindRequest{Query: "meier"}, "first:Meier") // all events are in the index now
}

func TestASearchHasPagesWithinAnEvent(t *testing.T) {
	s := newShop(t)
	s.sellTo("spring", "Lopez", "Rossi")
	s.sellTo("summer", "Rossi", "Lopez", "Rossi", "Rossi")
	for _, text := range []string{"rossi", "rossi@example.org"} {
		cursor := s.finds(organizer.FindRequest{Query: text, Limit: 2}, "summer:Rossi summer:Rossi more")
		s.finds(organizer.FindRequest{Query: text, Limit: 2, Cursor: cursor}, "summer:Rossi spring:Rossi")
	}
	all := organizer.FindRequest{Event: "summer", Limit: 3}
	all.Cursor = s.finds(all, "summer:Rossi summer:Rossi summer:Lopez more")
	s.finds(all, "summer:Rossi")
	s.finds(organizer.FindRequest{}, "summer:Rossi summer:Rossi summer:Lopez summer:Rossi spring:Rossi spring:Lopez")
	all.Event = "spring"
	if _, err := organizer.FindOrders.Call(t.Context(), s.owner, all); !errors.Is(err, errCursor) {
		t.Errorf("the cursor of another event: %v, want %v", err, errCursor)
	}
}
