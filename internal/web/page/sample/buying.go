package sample

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// Seats returns a sample seat map for a visitor who has been admitted.
func Seats() page.SeatsView {
	return page.SeatsView{
		Frame:          timed("", 228_000),
		Event:          Head(),
		Sale:           open(),
		Tiers:          Tiers(),
		Sections:       Sections(),
		Plan:           plan(),
		PerHold:        6,
		RemainingLimit: -1,
		Request:        page.SeatRequest{Count: 2, Tier: holdfast.AnyTier, Section: holdfast.AnySection},
	}
}

// timed returns a frame with the timer of a hold, or of the session if hold is empty.
func timed(hold string, remainingMs int64) page.Frame {
	f := frame()
	f.Timer = &page.Timer{Event: Head().Name, HasQueue: true, Hold: hold, RemainingMs: remainingMs, Extendable: true}
	return f
}

// plan draws the sample's sections.
func plan() *floorplan.Plan {
	spec := eventspec.Spec{Tiers: make([]eventspec.Tier, len(Tiers()))}
	for _, s := range Sections() {
		section := eventspec.Section{Name: s.Name, Tier: eventspec.TierOf(s.Tier), Capacity: uint32(s.Total)}
		for row := 0; row < 10 && !s.General; row++ {
			section.Capacity = 0
			section.Rows = append(section.Rows, eventspec.Row{
				Label: string(rune('A' + row)),
				Seats: uint16(s.Total / 10),
			})
		}
		spec.Sections = append(spec.Sections, section)
	}
	return floorplan.New(&spec, spec.FreshLayout())
}

func bill() page.Bill {
	return page.Bill{Total: euros(17_800), TaxIncluded: euros(1164), FeeName: "Service fee", FeesIncluded: euros(400),
		LineItems: []page.LineItem{{Text: "Stalls", Count: 2, Amount: euros(17_800)}}}
}

// Checkout returns a sample checkout page with a fee and a tax.
func Checkout() page.CheckoutView {
	return page.CheckoutView{
		Frame: timed(hold().ID, 252_000),
		Event: Head(),
		Hold:  hold(),
		Bill:  bill(),
		Pay: page.Pay{
			Provider:       "sandbox",
			PublishableKey: "pk_test_sample",
			TestMode:       true,
			SandboxURL:     "http://127.0.0.1:12111",
			FormMethods:    []string{"card", "link"},
			Methods: []page.SandboxMethod{
				{ID: "pm_card_visa", Number: "4242 4242 4242 4242", Text: "The payment succeeds"},
				{ID: "pm_card_declined", Number: "4000 0000 0000 0002", Text: "The card is declined"},
			},
		},
	}
}

func buying() []State {
	seatMap := variants("seats-", (*page.Pages).Seats, Seats)
	checkout := variants("checkout-", (*page.Pages).Checkout, Checkout)
	h := hold()
	return []State{
		seatMap("plain", func(v *page.SeatsView) { v.RemainingLimit = 4 }),
		seatMap("hold", func(v *page.SeatsView) {
			v.Hold = &h
			v.AcceptsCode = true
			v.Request.Code = "FRIENDS"
			v.Notice = &page.Notice{Kind: page.NoticeSuccess, Text: "These seats are reserved for you."}
		}),
		seatMap("refused", func(v *page.SeatsView) {
			v.Notice = &page.Notice{
				Kind: page.NoticeRefusal,
				Text: "These seats are not available at the moment. Some may become available again.",
			}
		}),
		seatMap("nearest", func(v *page.SeatsView) {
			v.Nearest = &page.Nearest{Choices: []page.Choice{
				{Count: 3, Section: "Circle", Price: euros(6400), Wish: "3.0.0.6400.0.3"},
				{Count: 3, Apart: true, Price: euros(8900), Wish: "3.0.1.8900.0"},
				{Count: 2, Wheelchairs: 1, Section: "Stalls left", Price: euros(8900), Wish: "2.1.0.8900.0.0"},
				{Count: 3, Standing: true, Section: "Standing", Price: euros(4500), Wish: "3.0.0.4500.0.6"}}}
		}),
		seatMap("read-only", func(v *page.SeatsView) {
			v.ReadOnly = true
			v.Timer = nil
		}),
		checkout("details", func(*page.CheckoutView) {}),
		checkout("basket", func(v *page.CheckoutView) {
			v.OtherDates = []page.CheckoutDate{{Event: otherDate("derby").EventHead, Seats: v.Hold.Seats}}
			v.MayAddDate = true
			v.LacksTransfer = true
		}),
		otherDates(),
		checkout("chosen-price", func(v *page.CheckoutView) {
			v.HasAmountFields = true
			v.Hold.Seats[0].OwnPrice = &page.PriceField{Field: "price-1", Value: "89.00", Min: euros(500), Max: euros(20000), HasSurcharge: true,
				AddsTax: true}
			v.Donation = &page.DonationField{Purpose: "For our youth theatre"}
		}),
		checkout("vouchers", func(v *page.CheckoutView) {
			v.Vouchers = page.VoucherPayment{Price: v.Bill, AsksForCode: true, Typed: "K7M3-QXA4", Error: "This code cannot be used.",
				Applied: []page.AppliedVoucher{{ID: "a", Number: 1, Amount: euros(-5000)}, {ID: "b", Number: 2, Amount: euros(-12_750), Left: euros(40)}}}
			v.Total = euros(50)
		}),
		checkout("price-types", func(v *page.CheckoutView) {
			for i := range v.Hold.Seats {
				v.Hold.Seats[i].PriceType = PriceTypes()[i].Name
				v.Hold.Seats[i].Choices = PriceTypes()
			}
			v.LineItems = append(
				[]page.LineItem{
					{Text: "Stalls, Adult", Count: 1, Amount: euros(8900)},
					{Text: "Stalls, Child", Count: 1, Amount: euros(4500)},
				},
				v.LineItems[1:]...)
			v.Total = euros(13_400)
			v.TaxIncluded = euros(877)
		}),
		checkout("questions", func(v *page.CheckoutView) {
			v.AddOns = []page.AddOn{{Field: "add-on-7", Name: "Parking", Price: euros(800), Max: 2}, {Name: "Programme"}}
			v.Questions = []page.QuestionGroup{
				{Ticket: 1, Seat: h.Seats[0], Questions: []page.Question{
					{
						Field:    "answers.guest.1",
						Label:    "Name of the guest",
						Required: true,
						Error:    "Please answer this question.",
					},
					{Field: "answers.meal.1", Label: "Meal", Choices: []string{"Fish", "Vegetarian"}, Value: "Fish"},
				}},
				{
					Questions: []page.Question{
						{Field: "answers.terms", Label: "I accept the terms", Consent: true, Required: true},
					},
				},
			}
		}),
		checkout("wrong", func(v *page.CheckoutView) {
			v.Email = "nobody"
			v.Promo = "SPRNG"
			v.Errors = map[string]string{
				"email": "Please enter a valid email address.",
				"name":  "Please enter your name.",
				"promo": "This promo code is not valid.",
			}
		}),
		checkout("promo", func(v *page.CheckoutView) {
			v.Email = "ada@example.org"
			v.Name = "Ada"
			v.Promo = "SPRING"
			v.PromoOK = true
			v.Total = euros(16_020)
			v.TaxIncluded = euros(1074)
			v.LineItems = append(v.LineItems, page.LineItem{Text: "Discount", Amount: euros(-1780)})
		}),
		checkout("stripe", func(v *page.CheckoutView) {
			v.Pay = page.Pay{Provider: "stripe", PublishableKey: "pk_live_sample"}
		}),
		checkout("free", func(v *page.CheckoutView) {
			v.Pay = page.Pay{}
			v.Bill = page.Bill{Total: euros(0)}
		}),
		checkout("paying-sandbox", func(v *page.CheckoutView) {
			v.State = page.CheckoutPaying
			v.Pay.ClientSecret = "pi_1_secret_2"
			v.Pay.ReturnURL = "/e/moonlight/checkout"
		}),
		checkout("paying-stripe", func(v *page.CheckoutView) {
			v.State = page.CheckoutPaying
			v.Pay = page.Pay{
				Provider:       "stripe",
				PublishableKey: "pk_live_sample",
				ClientSecret:   "pi_1_secret_2",
			}
		}),
		checkout("paying", func(v *page.CheckoutView) { v.State = page.CheckoutPaying }),
		checkout("closing", func(v *page.CheckoutView) {
			v.State = page.CheckoutClosing
			v.Timer = nil
		}),
		checkout("ballot", func(v *page.CheckoutView) {
			v.ByBallot = true
			v.Timer = nil
			v.Hold.PayByMs = instant
		}),
		checkout("last-minute", func(v *page.CheckoutView) {
			v.Timer.RemainingMs = 58_000
			v.Timer.Form = "pay"
		}),
		checkout("declined", func(v *page.CheckoutView) {
			v.State = page.CheckoutPaying
			v.Pay.ClientSecret = "pi_1_secret_2"
			v.Timer.Extendable = false
			v.Failure = "The card was declined because it has expired. Please use another card."
		}),
		state("expired-hold", (*page.Pages).Expired, page.ExpiredView{Frame: frame(), Event: Head(), HadSeats: true}),
		state("expired-turn", (*page.Pages).Expired, page.ExpiredView{Frame: frame(), Event: Head(), MustQueue: true}),
		state("payment-link-paid", (*page.Pages).PaymentLink, page.PaymentLinkView{Frame: frame(), Event: Head(), State: "paid"}),
		state("payment-link-expired", (*page.Pages).PaymentLink, page.PaymentLinkView{Frame: frame(), Event: Head(), State: "expired"}),
		renewal("open"), renewal("decline"), renewal("over"),
		bankTransfer("emailed"), bankTransfer("confirm"), bankTransfer("open"), bankTransfer("paid"), bankTransfer("expired"),
	}
}

func bankTransfer(name string) State {
	price := holdfast.Money{AmountMinor: 9000, Currency: "eur"}
	v := page.BankTransferView{Frame: frame(), Event: Head(), State: name, Action: "/e/evening/checkout", Email: "ann@example.org",
		Holder: "Stadttheater GmbH", IBAN: "DE02 1203 0000 0000 2020 51", Reference: holdfast.BankReference(123_456_789).String(),
		DueOn: "12 January 2027", Total: price, Due: price, CardPath: "/e/evening/checkout?by=card"}
	v.Hold.RemainingMs = 300_000
	return state("bank-transfer-"+name, (*page.Pages).BankTransfer, v)
}
