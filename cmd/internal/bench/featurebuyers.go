package bench

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// This file has the buyers' features, through the shop's pages, its API, and the Go client for shops.

func buyerReads() (all []feature) {
	for _, path := range []string{
		"/", "/organizers/" + company.Theatre, "/e/{event}", "/e/{event}/dates", "/e/{event}/seats", "/e/{event}/calendar.ics",
		"/e/{season}", "/e/{season}/seats",
		"/api/v1/events", "/api/v1/events/{event}", "/api/v1/events/{event}/map", "/api/v1/events/{event}/seats",
	} {
		via := viaPage
		if strings.HasPrefix(path, "/api/") {
			via = viaAPI
		}
		all = append(all, feature{path, []string{via}, func(s *stage) func() {
			address := strings.ReplaceAll(path, "{event}", s.arena.Name)
			if strings.Contains(path, "{season}") {
				address = strings.ReplaceAll(path, "{season}", s.season())
			}
			b := s.newBrowser()
			return func() { b.get(address) }
		}})
	}
	for _, page := range []string{"", "/tickets.pdf", "/receipts.pdf"} {
		all = append(all, feature{"/o/{order}" + page, []string{viaPage}, func(s *stage) func() {
			b := s.boughtOnPages()
			address := b.location.Path + page + "?" + b.location.RawQuery
			return func() { b.get(address) }
		}})
	}
	return append(all,
		feature{"/e/{past event}", []string{viaPage}, func(s *stage) func() {
			address := "/e/" + s.nextPastEvent()
			b := s.newBrowser()
			return func() { b.get(address) }
		}},
		feature{"My tickets", []string{viaPage}, func(s *stage) func() {
			b := s.newBrowser().get("/find?organization=" + company.Theatre)
			address := s.nextRegular()
			return func() {
				b.submit("stack narrow", "email", address)
				b.submit("stack narrow", "action", "code", "code", s.codeOf(address)).shows("/o/ord_")
			}
		}},
		feature{"My tickets", []string{viaAPI}, func(s *stage) func() {
			const path, organization = "/api/v1/my-tickets", "?organization=" + company.Theatre
			b := s.newBrowser().get("/")
			address := s.nextRegular()
			return func() {
				begun := b.postJSON(path+"/sign-in"+organization, map[string]string{"email": address})
				signedIn := b.postJSON(path+"/sign-in/code"+organization,
					map[string]string{"confirmation": fmt.Sprint(begun["confirmation"]), "code": s.codeOf(address)})
				b.header.Set("Authorization", fmt.Sprint("Customer ", signedIn["session"]))
				b.get(path + organization).shows("ord_")
			}
		}},
		clientRead("Events", func(s *stage) (int, error) {
			events, err := s.client.Events(s.ctx)
			return len(events), err
		}),
		clientRead("Event", func(s *stage) (int, error) {
			event, err := s.client.Event(s.ctx, s.arena)
			return len(event.Spec.Sections), err
		}),
		clientRead("Seats", func(s *stage) (int, error) {
			_, err := s.client.Seats(s.ctx, s.arena)
			return s.size.Seats, err
		}),
		clientRead("GetOrder", func(s *stage) (int, error) {
			order, err := s.client.GetOrder(s.ctx, s.arena, s.company.Arena.Dates[0].Orders[0].ID)
			return len(order.Tickets), err
		}),
		clientRead("Orders", func(s *stage) (orders int, _ error) {
			for _, err := range s.client.Orders(s.ctx, s.arena) {
				if err != nil {
					return 0, err
				}
				orders++
			}
			return orders, nil
		}),
		clientRead("Hold and Release", func(s *stage) (int, error) {
			buyer := holdfast.BuyerOf(s.unique("buyer"))
			hold, err := s.client.Hold(s.ctx,
				client.HoldRequest{Event: s.arena, Buyer: buyer, Selections: []client.Selection{client.Best{Count: 2}}})
			if err != nil {
				return 0, err
			}
			return len(hold.Seats), s.client.Release(s.ctx, client.HoldRef{Event: s.arena, Buyer: buyer, Hold: hold.ID})
		}))
}

// clientRead is a call of the Go client for shops. It returns how many things its answer has, which stand for its bytes.
func clientRead(name string, call func(*stage) (things int, _ error)) feature {
	return feature{"client." + name, []string{viaGo}, func(s *stage) func() {
		return func() {
			things, err := call(s)
			s.bytes.Add(int64(things))
			s.fail(err)
		}
	}}
}

// nextPastEvent returns another offloaded event than the last calls did, as a crawler would ask for.
func (s *stage) nextPastEvent() string {
	offloadedBefore := time.Now().AddDate(0, -2, 0)
	past := slices.DeleteFunc(slices.Clone(s.company.Events), func(e *company.Event) bool { return e.Starts.After(offloadedBefore) })
	s.made.pastEventsAsked++
	return past[s.made.pastEventsAsked%len(past)].Name
}

// nextRegular returns the address of another regular than the last calls did, because an address gets few codes.
func (s *stage) nextRegular() string {
	s.made.regularsAsked++
	address := s.regulars[s.made.regularsAsked%len(s.regulars)].Email.String()
	s.codes.Delete(address)
	return address
}

// codeOf waits for the code that is emailed to an address.
func (s *stage) codeOf(address string) (code string) {
	s.until("an email", func() bool {
		found, ok := s.codes.Load(address)
		code, _ = found.(string)
		return ok
	})
	return code
}

func (s *stage) newVisitor() *visitor.Visitor {
	return visitor.New(visitor.Config{Frontends: []string{s.url()}, Event: s.arena.Name, HTTP: &http.Client{Transport: s},
		Address: s.newNetworkAddress(), Patience: localcluster.StartTimeout})
}

func (s *stage) buyWith(v *visitor.Visitor, seats visitor.SeatSelection) (order string) {
	sold, err := v.Buy(s.ctx, visitor.Purchase{Seats: seats, Buyer: visitor.NumberedBuyer(s.next()), Provider: s.shop.SandboxURL})
	s.fail(err)
	return sold.Order
}

// buy buys two standing tickets through the API, and waits until they are paid.
func (s *stage) buy() (_ *visitor.Visitor, order string) {
	v := s.newVisitor()
	standing := len(s.company.Arena.Blocks) + 1
	order = s.buyWith(v, visitor.SeatSelection{General: &visitor.General{Section: standing, Count: 2}})
	s.awaitOutbox()
	return v, order
}

// buyOnPages buys the best seat without scripts, and returns the browser on the order's page.
func (s *stage) buyOnPages() *browser {
	b := s.newBrowser().get("/e/" + s.arena.Name).get("/e/" + s.arena.Name + "/seats")
	b.submit("/hold", "count", "1").submit("pay", "email", s.newAddress(), "name", "Robin Guest")
	b.submit("pay-again", "payment_method", visitor.NumberedCard(visitor.CardAccepted, uint64(s.next())))
	s.until("the order's page", func() bool {
		return strings.HasPrefix(b.location.Path, "/o/") || strings.HasPrefix(b.get("").location.Path, "/o/")
	})
	return b
}

// boughtOnPages is buyOnPages for preparing a call. It waits until the order is paid, and opens its page again.
func (s *stage) boughtOnPages() *browser {
	b := s.buyOnPages()
	s.awaitOutbox()
	return b.get("")
}

// orderPage opens a page below that of the browser's order.
func (b *browser) orderPage(path, query string) *browser {
	return b.get(b.location.Path + path + "?" + b.location.RawQuery + query)
}

func buyerChanges() []feature {
	page := []string{viaPage}
	api := []string{viaAPI}
	return []feature{
		{"buy", page, func(s *stage) func() { return func() { s.buyOnPages() } }},
		{"buy", api, func(s *stage) func() {
			return func() { s.buyWith(s.newVisitor(), visitor.SeatSelection{Best: &visitor.Best{Count: 1}}) }
		}},
		{"buy a season ticket", api, func(s *stage) func() {
			v := s.newVisitor()
			v.SwitchTo(s.season())
			return func() { s.buyWith(v, visitor.SeatSelection{Best: &visitor.Best{Count: 1}}) }
		}},
		{"transfer", page, func(s *stage) func() {
			b := s.boughtOnPages()
			friend := s.newAddress()
			return func() { b.orderPage("/tickets/1", "").submit("transfer-h", "email", friend) }
		}},
		{"transfer", api, func(s *stage) func() {
			v, order := s.buy()
			return func() { s.fail(v.Transfer(s.ctx, order, 2, s.newAddress())) }
		}},
		{"return", page, func(s *stage) func() {
			b := s.boughtOnPages()
			return func() { b.orderPage("/tickets/1", "").submit("return-h", "action", "return") }
		}},
		{"return", api, func(s *stage) func() {
			v, order := s.buy()
			return func() { s.fail(v.Return(s.ctx, order, 2)) }
		}},
		{"exchange", page, func(s *stage) func() {
			b := s.boughtOnPages()
			return func() {
				b.orderPage("/change", "&date="+s.emptyDate().Event)
				b.submit("change", "ticket", "1", "target", "section:"+company.ArenaStanding).submit("change-review")
				s.want(!strings.Contains(b.location.Path, "/change"), "the ticket was not exchanged")
			}
		}},
		{"exchange", api, func(s *stage) func() {
			v, order := s.buy()
			return func() {
				change, err := v.HoldChange(s.ctx, order,
					visitor.ChangeRequest{Tickets: []int{1}, Date: s.emptyDate().Event, Section: company.ArenaStanding})
				s.fail(err)
				done, err := v.CheckoutChange(s.ctx, change)
				s.fail(err)
				s.want(done.Order != "", "the exchange needs a payment")
			}
		}},
	}
}
