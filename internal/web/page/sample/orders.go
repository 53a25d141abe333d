package sample

import (
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// QR returns a placeholder SVG that looks like a QR code but encodes nothing.
func QR() []byte {
	var b strings.Builder
	b.WriteString(
		`<svg xmlns="http://www.w3.org/2000/svg" viewBox="-1 -1 27 27" shape-rendering="crispEdges"><path d="`)
	for i, mix := 0, uint32(7); i < 625; i++ {
		if mix = mix*1664525 + 1013904223; mix>>31 == 1 && !inCornerMarker(i%25, i/25, 8) {
			fmt.Fprintf(&b, "M%d %dh1v1h-1z", i%25, i/25)
		}
	}
	for _, corner := range [][2]int{{0, 0}, {18, 0}, {0, 18}} {
		fmt.Fprintf(&b, "M%d %dh7v7h-7zm1 1v5h5v-5zm1 1h3v3h-3z", corner[0], corner[1])
	}
	b.WriteString(`" fill-rule="evenodd"/></svg>`)
	return []byte(b.String())
}

func inCornerMarker(x, y, size int) bool {
	return x < size && y < size || x >= 25-size && y < size || x < size && y >= 25-size
}

// Order returns a sample page of a paid order with its tickets.
func Order() page.OrderView {
	v := page.OrderView{
		Frame:          frame(),
		Event:          Head(),
		Dates:          []page.OrderDate{{TicketList: page.TicketList{Event: Head(), PDF: "/o/evt_7-12/tickets.pdf?t=x"}}},
		Transactions:   []page.Transaction{{AtMs: instant, Text: "Online payment", Amount: bill().Total}},
		Order:          holdfast.OrderID{0x12, 0x34, 15: 0xff},
		Email:          "a…@example.org",
		EmailAgain:     "/o/evt_7-12/email?t=x",
		MayChangeEmail: true,
		BoughtMs:       instant,
		Code:           1_234_567_890,
		Bill:           bill(),
		WasCharged:     true,
	}
	for i, s := range seats() {
		s.Price = euros(9100) // with its fee
		v.Dates[0].Tickets = append(v.Dates[0].Tickets, page.Ticket{
			Seat:   s,
			Name:   fmt.Sprint(v.Code, "-", i+1),
			Code:   fmt.Sprintf("MS27-%d4F2-9KQ", i+7),
			QR:     QR(),
			OneOf:  fmt.Sprint(i+1, " of ", len(seats())),
			Holder: "Ann Example",
		})
	}
	return v
}

func myTickets() page.MyTicketsView {
	order := page.MyOrder{Link: page.Link{Text: "Order 4F2-9KQ", URL: "/o/evt_7-12?t=x"}, Files: []page.Link{
		{Text: "Tickets", URL: "/o/evt_7-12/tickets.pdf?t=x"}, {Text: "Receipt E7-000012", URL: "/o/evt_7-12/receipts.pdf?t=x"},
	}}
	tickets := page.TicketList{Event: Head(), Tickets: Order().Dates[0].Tickets}
	return page.MyTicketsView{
		Frame:        frame(),
		Email:        "ada@example.org",
		IsRemembered: true,
		Preferences:  &page.Preferences{Organization: "moonlight", Wording: "Email me news and offers from Moonlight"},
		Dates:        []page.MyDate{{TicketList: tickets, Orders: []page.MyOrder{order}, More: "/find?date=evt_7&skip=40"}},
		Later:        []page.Link{{Text: "Winter Gala · Friday, 3 December 2027, 19:30", URL: "/find?date=evt_9"}},
		Past:         []page.Link{{Text: "Autumn Songs · Saturday, 3 October 2026, 20:00", URL: "/find?date=evt_3"}},
		Organizers:   []page.Link{{Text: "Northern Nights", URL: "/find?organization=northern"}},
	}
}

func orders() []State {
	order := variants("order-", (*page.Pages).Order, Order)
	invalidate := func(v *page.OrderView, why string) {
		for i := range v.Dates[0].Tickets {
			v.Dates[0].Tickets[i].InvalidReason = why
		}
		v.Dates[0].PDF = ""
	}
	end := func(v *page.OrderView, status string) {
		for _, t := range v.Dates[0].Tickets {
			v.Ended = append(v.Ended, page.EndedTicket{Label: t.Section, Name: t.Name, Status: status})
		}
		v.Transactions = append(v.Transactions, page.Transaction{AtMs: instant, Text: "Refund", Amount: euros(-v.Total.AmountMinor)})
		v.Dates = nil
		v.Bill = page.Bill{Total: euros(0)}
	}
	return []State{
		order("paid", func(*page.OrderView) {}),
		order("add-ons", func(v *page.OrderView) {
			list := &v.Dates[0].TicketList
			for i, name := range []string{"Parking", "Programme"} {
				list.Tickets = append(list.Tickets, page.Ticket{Seat: page.Seat{Section: name, AddOn: true, Price: euros(800)},
					Name: fmt.Sprint("K7M3QXA-", i+3), Code: list.Tickets[0].Code, QR: list.Tickets[0].QR})
			}
			list.Tickets[len(list.Tickets)-1].InvalidReason = "Already used"
		}),
		order("bounced", func(v *page.OrderView) {
			v.Bounces = []page.Bounce{{Tickets: "Stalls centre, row F, seat 13", Email: "bob@exmaple.org", Action: "/o/evt_7-12/tickets/2/attendee?t=x"}}
			v.Dates[0].Tickets[1].InvalidReason = "Transferred"
		}),
		order("wallets", func(v *page.OrderView) {
			v.Dates[0].KeepUntilMs = instant
			for i := range v.Dates[0].Tickets {
				v.Dates[0].Tickets[i].ApplePass = "/o/evt_7-12/pass?wallet=apple"
				v.Dates[0].Tickets[i].GooglePass = "/o/evt_7-12/pass?wallet=google"
			}
		}),
		order("unpaid", func(v *page.OrderView) {
			v.State = page.OrderUnpaid
			v.PayAgain = &page.Link{
				Text: "Pay again",
				URL:  "/o/ord_12340000000000000000000000000000ff/pay?t=1",
			}
			v.PayAgainRemainingMs = 3_500_000
			invalidate(v, "Not paid")
		}),
		order("refunded", func(v *page.OrderView) {
			v.State = page.OrderRefunded
			v.Refunds = []page.RefundNote{{Text: "We have refunded €182.00."}}
			end(v, "Refunded")
		}),
		order("credit-choice", func(v *page.OrderView) {
			v.State = page.OrderCancelled
			v.WasCharged = true
			v.Dates = nil
			v.Credit = &page.CreditChoice{Action: "/o/order/credit", Amount: euros(17_800), Waits: true}
		}),
		order("refund-failed", func(v *page.OrderView) {
			v.State = page.OrderCancelled
			v.Refunds = []page.RefundNote{{Text: "Your refund of €182.00 could not be sent.", IsStuck: true}}
			end(v, "Refunded")
		}),
		order("partly-refunded", func(v *page.OrderView) {
			v.Refunds = []page.RefundNote{{Text: "We have refunded €91.00."}}
			v.Bill = page.Bill{LineItems: []page.LineItem{{Text: "Stalls", Count: 1, Amount: euros(8700)}}, Total: euros(8700)}
			v.Ended = []page.EndedTicket{{Label: "Stalls centre, row F, seat 13", Name: v.Dates[0].Tickets[1].Name, Status: "Refunded"}}
			v.Dates[0].Tickets = v.Dates[0].Tickets[:1]
			v.Receipts = []page.Link{{Text: "Receipt E7-000012", URL: "/o/1/receipts.pdf?number=E7-000012"},
				{Text: "Credit note E7-000031", URL: "/o/1/receipts.pdf?number=E7-000031"}}
			v.Transactions = append(v.Transactions, page.Transaction{AtMs: instant, Text: "Refund", Amount: euros(-9100)})
		}),
		order("cancelled", func(v *page.OrderView) {
			v.State = page.OrderCancelled
			v.WasCharged = false
			end(v, "Not paid")
			v.Transactions = nil
		}),
		order("disputed", func(v *page.OrderView) {
			v.State = page.OrderDisputed
			invalidate(v, "Payment disputed")
		}),
		order("changeable", func(v *page.OrderView) {
			v.Dates[0].Changes = []page.Link{{Text: "Exchange tickets or buy add-ons", URL: "/o/1/change"}}
		}),
		order("exchanged", func(v *page.OrderView) {
			other := page.TicketList{Event: Head(), Tickets: []page.Ticket{{Seat: v.Dates[0].Tickets[1].Seat}}}
			other.Event.When = "Sunday, 14 March 2027, 19:30"
			v.Ended = []page.EndedTicket{{Label: "Balcony, row A, seat 1", Name: v.Dates[0].Tickets[1].Name, Date: v.Event.When,
				Status: "Exchanged", Successor: "Replaced by Stalls centre, row F, seat 13"}}
			v.Dates[0].Tickets = v.Dates[0].Tickets[:1]
			v.Dates = append(v.Dates, page.OrderDate{TicketList: other})
			v.IsPartlyHidden = true
			v.Verify = "/o/1/verify"
		}),
		variants("change-", (*page.Pages).Change, func() page.ChangeView {
			return page.ChangeView{Frame: frame(), Event: Head(), Date: "friday", Action: "/o/1/change?t=x", Order: "/o/1",
				Dates:   []page.Option{{Value: "friday", Text: "Friday"}, {Value: "saturday", Text: "Saturday"}},
				Tickets: []page.Option{{Value: "1", Text: "Stalls centre, row F, seat 12", Note: "K7M3QXA-1", Price: euros(8900)}},
				Others:  []page.Option{{Value: "/o/2/change?t=x", Text: "Exchange Box, row A, seat 1", Note: "Friday"}},
				Targets: []page.Option{{Value: "tier:Box", Text: "Box", Note: "Best available seats", Price: euros(12_000)}},
				AddOns:  []page.AddOn{{Field: "add-on-4", Name: "Parking", Price: euros(1200), Max: 2}}}
		})("choice", func(*page.ChangeView) {}),
		variants("change-", (*page.Pages).ChangeReview, func() page.ChangeReviewView {
			return page.ChangeReviewView{Frame: frame(), Event: Head(), Action: "/o/1/change/2", Seats: seats()[:1],
				Ending: []page.Option{{Text: "Balcony, row A, seat 1", Note: "K7M3QXA-1", Price: euros(4000)}},
				New:    euros(9100), Old: euros(-4000), Amount: euros(5100),
				DifferenceMinor: 5100, RemainingMs: 400_000, Discount: euros(900),
				Notices: []string{"Balcony, row A, seat 2: stays valid for the old date."}}
		})("review", func(*page.ChangeReviewView) {}),
	}
}

func otherPages() []State {
	waitlist := variants("waitlist-", (*page.Pages).Waitlist, func() page.WaitlistView {
		return page.WaitlistView{
			Frame:      frame(),
			Event:      Head(),
			Sale:       page.Sale{State: holdfast.SaleOpen, Total: 2840},
			Wish:       wishForm(),
			Joinable:   true,
			Length:     41,
			NeedsEmail: true,
		}
	})
	h := hold()
	busy := frame()
	busy.Back = &page.Link{Text: "Back to the shop", URL: "https://shop.example/"}
	busy.Refresh = 5
	return []State{
		waitlist("sold-out", func(*page.WaitlistView) {}),
		waitlist("more-coming", func(v *page.WaitlistView) {
			v.Sale.MoreMs = instant
			v.Sale.Zone = Head().Zone
		}),
		waitlist("all-reserved", func(v *page.WaitlistView) {
			v.Sale.Held = 12
			v.Sale.Paying = 3
			v.ReservedUntilMs = instant
		}),
		waitlist("joined", func(v *page.WaitlistView) {
			v.Joined = true
			v.AheadKnown = true
			v.Ahead = 7
		}),
		waitlist("next", func(v *page.WaitlistView) {
			v.Joined = true
			v.AheadKnown = true
		}),
		waitlist("joined-unknown", func(v *page.WaitlistView) { v.Joined = true }),
		waitlist("offer", func(v *page.WaitlistView) {
			v.Joined = true
			v.Offer = &h
		}),
		waitlist("none", func(v *page.WaitlistView) { v.Joinable = false }),
		state("find-form", (*page.Pages).Find, page.FindView{Frame: frame(), Action: "/find"}),
		state("find-sent", (*page.Pages).Find, page.FindView{Frame: frame(), Action: "/find", Email: "ada@example.org", Sent: true}),
		state("find-wrong", (*page.Pages).Find, page.FindView{Frame: frame(), Action: "/find", Email: "ada",
			Errors: map[string]string{"email": "Please enter a valid email address."}}),
		state("find-link", (*page.Pages).Find, page.FindView{Frame: frame(), Action: "/find", Email: "ada@example.org", Link: "token"}),
		state("my-tickets", (*page.Pages).MyTickets, myTickets()),
		state("my-tickets-empty", (*page.Pages).MyTickets, page.MyTicketsView{Frame: frame(), Email: "ada@example.org"}),
		state("draw-before", (*page.Pages).Draw, page.DrawView{Frame: frame(), Event: Head(), Draw: *DrawFacts(false),
			Limits: Limits()}),
		state("draw-done", (*page.Pages).Draw, page.DrawView{Frame: frame(), Event: Head(), Draw: *DrawFacts(true),
			RecordURL: "/api/v1/events/moonlight/draw", Limits: Limits(),
			Own: &page.OwnEntry{Number: 30_117, Key: strings.Repeat("7f", 32),
				Path: []string{strings.Repeat("01", 32), strings.Repeat("02", 32)}}}),
		state("confirm", (*page.Pages).Confirm, page.ConfirmView{Frame: frame(), Title: "Use this position in the queue?",
			Button: "Use the position from the link", Action: "/e/moonlight/queue",
			Message: "This browser has another position in the queue.",
			Fields:  []page.Field{{Name: "token", Value: "hf1.a.b.c"}}}),
		state("error-overloaded", (*page.Pages).Error, page.ErrorView{Frame: busy, Status: 503,
			Title: "We are very busy right now", Code: "overloaded", RetryAfterMs: 5000,
			Message: "Please wait a moment. You keep your position in the queue, your reserved seats and your orders."}),
		state("error-not-found", (*page.Pages).Error, page.ErrorView{Frame: frame(), Status: 404,
			Title: "Page not found", Code: "not_found", Message: "This page does not exist.",
			Next: &page.Link{Text: "All events", URL: "/"}}),
	}
}

// Limits returns sample caveats about the fairness of the draw, for the draw's verification page.
func Limits() []string {
	return []string{
		"One person can join with several devices.",
		"Without a public random number, you have to trust that the organizer did not choose the result.",
		"The data shows the order of the queue, not when each person was served.",
	}
}
