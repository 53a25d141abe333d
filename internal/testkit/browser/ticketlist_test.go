package browser

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// asFestival replaces the venue with three ticket types.
func asFestival(e *eventspec.Spec) {
	e.Queue = eventspec.QueueRules{}
	e.Tiers = []eventspec.Tier{
		{Name: "Weekend pass", Description: "Entry on Saturday and Sunday", PriceMinor: 12000},
		{Name: "Saturday", PriceMinor: 7000},
		{Name: "Sunday", Description: "With the closing concert", PriceMinor: 6500},
	}
	e.Sections = nil
	for i, capacity := range []uint32{100, 100, 2} {
		e.Sections = append(e.Sections,
			eventspec.Section{Name: e.Tiers[i].Name, Tier: eventspec.TierOf(holdfast.TierIndex(i)), Capacity: capacity})
	}
}

func plus(section string) string { return "#tickets-" + section + " + button" }

func (v *tab) mustOrder(want ...string) {
	v.t.Helper()
	v.do("wait for the checkout", whenShown("#pay"))
	for _, item := range want {
		if bill := v.text("#quote"); !strings.Contains(bill, item) {
			v.t.Errorf("the order lacks %q: %s", item, bill)
		}
	}
}

func TestSeveralKindsOfTicketGoIntoOneOrder(t *testing.T) {
	s := testShop(t, asFestival)
	v := visit(t, s.URL, phone)
	v.open("/e/" + *event)
	v.check("festival")
	v.do("choose tickets", click(".action .main"), whenShown("#tickets"))
	v.do("go on without any", click("#tickets .main"), whenShown(".notice"))
	v.until("the buttons work", `document.readyState === 'complete'`)
	v.do("take a pass", click(plus("0")))
	v.hears("Weekend pass: 1 Total: €120.00")
	v.do("take another", click(plus("0")))
	v.hears("Weekend pass: 2 Total: €240.00")
	v.check("ticket-list")
	v.do("go on", click("#tickets .main"))
	v.mustOrder("Weekend pass × 2")

	v.open("/e/" + *event + "/seats")
	v.do("ask for more Sundays than there are", click(plus("2")), click(plus("2")), click(plus("2")), click("#tickets .main"))
	v.mustOrder("Weekend pass × 2", "Sunday × 2", "€370.00")

	late := visit(t, s.URL, phone)
	late.open("/e/" + *event + "/seats")
	if list := late.text("#tickets"); !strings.Contains(list, "Sold out") {
		t.Errorf("the list offers Sundays: %s", list)
	}
	v.payWith("pm_card_visa", "ada@example.org")
	v.until("there are four tickets", `document.querySelectorAll('.ticket').length === 4`)
	v.wellBehaved()
}

func TestAFreeEventAsksToRegister(t *testing.T) {
	s := testShop(t, func(e *eventspec.Spec) {
		asFestival(e)
		e.Tiers = []eventspec.Tier{{Name: "Guest"}}
		e.Sections = e.Sections[:1]
	})
	v := visit(t, s.URL, phone)
	for _, path := range []string{"", "/seats"} {
		v.open("/e/" + *event + path)
		if text := v.text("main"); !strings.Contains(text, "Free") || !strings.Contains(text, "Register") || strings.Contains(text, "€") {
			t.Errorf("the page says %s", text)
		}
	}
	v.do("register", click("#tickets .main"))
	v.mustOrder("Tickets × 2")
}

func TestStandingTicketsJoinTheSeats(t *testing.T) {
	v, _ := openSeatMap(t)
	v.do("reserve a seat", click(seatSelector(firstSeat)))
	v.until("it is reserved", `document.querySelectorAll('.plan .seat.mine').length === 1`)
	v.do("add standing tickets", click(`.sections a[data-section="3"]`), click("#unavailable .main"))
	v.mustOrder("Stalls × 1", "Standing × 2")
}

func TestSingleSeatsAreJudgedWhenTheChoiceIsFinished(t *testing.T) {
	s := testShop(t, func(e *eventspec.Spec) { e.HoldRules.NoOrphans = true })
	v := visit(t, s.URL, desktop)
	v.joinAndWait()
	v.openSection(1)
	v.do("press the second seat of the row", click(seatSelector(firstSeat+1)), whenShown("#unavailable"))
	v.shoot("seat-unfinished")
	v.do("press the seat at the aisle", click(seatSelector(firstSeat)))
	v.until("both are reserved",
		`document.querySelectorAll('.plan .seat.mine').length === 2 && document.querySelector('#unavailable').hidden`)

	v.do("leave a gap, and go on", click(seatSelector(firstSeat+3)), whenShown("#unavailable"),
		click("#unavailable .dismiss"), click("#held a"), whenShown("#unavailable"))
	v.do("take that back", click(seatSelector(firstSeat+3)))
	v.until("the message is gone", `document.querySelector('#unavailable').hidden`)
	v.do("go on", click("#held a"))
	v.mustOrder("Stalls × 2")
	v.wellBehaved()
}

func TestTheTurnComesIntoView(t *testing.T) {
	s := testShop(t, nil)
	s.PauseQueue()
	v := visit(t, s.URL, screen{name: "short", width: 390, height: 400})
	v.open("/e/" + *event)
	v.do("join", click("#join button"))
	v.until("the form for a wish is there", `document.querySelector('#wish') && document.querySelector('.polling')`)
	v.until("the page is scrolled down", `(scrollTo({top: 1e5, behavior: 'instant'}), scrollY > 400)`)
	s.ResumeQueue()
	v.until("the turn is in view", `document.querySelector('#turn-h')?.getBoundingClientRect().top > 0`)
}

func TestTheCheckoutShowsLongPricesWhole(t *testing.T) {
	s := testShop(t, func(e *eventspec.Spec) {
		asFestival(e)
		e.Prices.Types = []eventspec.PriceType{{Name: "Erwachsene mit Jahreskarte"}, {Name: "Kind", TierMinor: []int64{1, 1, 1}}}
	})
	v := visit(t, s.URL, phone)
	v.open("/e/" + *event + "/seats?lang=de&section=0")
	v.check("ticket-list-de")
	v.do("take one more", click(`#tickets li:first-child .line:nth-of-type(2) [data-step="1"]`))
	v.hears("Weekend pass: Erwachsene mit Jahreskarte 120,00 €: 3 Gesamt: 360,00 €")
	v.do("go on", click("#tickets .main"), whenShown("#pay"))
	v.check("checkout-de")
	if first := v.text(".units option"); !strings.HasPrefix(first, "120,00") {
		t.Errorf("a long name cuts off the price: %s", first)
	}
}
