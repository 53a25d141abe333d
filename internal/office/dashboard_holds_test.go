package office_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// holdPasses gives the festival an allocation of passes, of which some are issued.
func (b *browser) holdPasses(quantity string, issued int) {
	b.Helper()
	b.form(dunes+"/edit/allocations").send("add", "allocations").
		send("allocations[#1].name", "Guests", "allocations[#1].standing:Festival%20pass", quantity).confirm()
	for range issued {
		b.issue(b.holdPass())
	}
}

func (b *browser) holdPass() holdfast.Hold {
	b.Helper()
	h, err := b.client.StaffHold(b.Context(), client.StaffHoldRequest{Event: b.named("dunes").EventRef, Allocation: "Guests",
		Selections: []client.Selection{client.General{Section: "Festival pass", Count: 1}}})
	b.must(err)
	return h
}

func (b *browser) issue(h holdfast.Hold) {
	b.Helper()
	_, err := b.client.Sell(b.Context(),
		client.SellRequest{Event: b.named("dunes").EventRef, Hold: h.ID, SaleKind: holdfast.SoldForCash, Amount: h.Total()})
	b.must(err)
}

func TestADayShrinksUnderAnAllocationOfPasses(t *testing.T) {
	b := newFestival(t)
	b.holdPasses("20", 2)
	b.form(dunes+"/edit/details").send("days[Saturday].capacity", "800").confirm()
	b.get(dunes+"/holds").want(200, "<td>18<td>2<td>0")
	b.post(dunes+"/holds", "allocation", "Guests", "held", "25").want(200, "now holds 25", "<td>25<td>2<td>0")
	b.form(dunes+"/edit/details").send("days[Saturday].capacity", "900").confirm()
	b.post(dunes+"/holds", "allocation", "Guests", "release", "all").want(200, "now holds 0", "<td>0<td>2<td>25")
}

func TestAnAllocationHoldsNoMoreThanItsDaysHaveRoomFor(t *testing.T) {
	b := newFestival(t)
	b.form(dunes+"/edit/details").send("days[Saturday].capacity", "2").confirm()
	b.sellAtFestival("Saturday ticket")
	b.holdPasses("0", 0)
	b.post(dunes+"/holds", "allocation", "Guests", "held", "2").want(200, "can hold 1 more, not 2", "<td>0<td>0<td>0")
	b.post(dunes+"/holds", "allocation", "Guests", "held", "1").want(200, "now holds 1")
	b.issue(b.holdPass())
}

func TestAReleaseSaysWhatIsStillInBaskets(t *testing.T) {
	b := newFestival(t)
	b.holdPasses("10", 0)
	b.holdPass()
	b.post(dunes+"/holds", "allocation", "Guests", "held", "10").want(200, "now holds 10", "<td>10<td>0<td>0")
	b.post(dunes+"/holds", "allocation", "Guests", "release", "all").want(200, "still holds 1", "<td>1<td>0<td>9")
}

func TestSeatsAreHeldAndReleasedOnTheMapOfOneDate(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleOwner)
	addDates(b)
	f := b.form(gala+"/edit/allocations").send("add", "allocations").set("allocations[#1].name", "Press")
	f.values["for_dates"] = []string{"gala", secondDate, thirdDate}
	f.values["seat"] = []string{"4", "5", "6"}
	f.send().confirm()
	s.sell(9)
	b.get("/dashboard/").want(200, gala+`/edit/prices"`, gala+`/holds"`)
	page := b.get(gala+"/holds").want(200, "<td>3<td>0<td>0", "seat 10: Sold or in a basket\" disabled", "Wednesday, 13 March 2041, 19:30")
	plan := page.find(`name="seating" value="(\w+)"`)
	move := func(how string, seats ...string) []string {
		fields := []string{"move", how, "allocation", "Press", "seating", plan}
		for _, seat := range seats {
			fields = append(fields, "seat", seat)
		}
		return fields
	}
	b.post(gala+"/holds", move("release", "4", "5", "12")...).want(200, "Seats released on this date: 2.", "<td>1<td>0<td>2")
	b.post(gala+"/holds", move("hold", "6", "7")...).want(200, "Seats added to “Press” on this date: 1.", "<td>2<td>0")
	b.post(gala+"/holds", move("hold")...).want(200, "elect seats on the map first")
	b.post(gala+"/holds", move("hold", "999")...).want(200, "no such seat", "<td>2<td>0")
	b.post(gala+"/holds", "move", "hold", "allocation", "Crew", "seating", plan, "seat", "1").want(200, "no such allocation")
	plan = "another"
	b.post(gala+"/holds", move("release", "6")...).want(200, "select the seats again", "<td>2<td>0")
	b.get("/dashboard/events/"+secondDate+"/holds").want(200, "<td>3<td>0<td>0")
	s.as(holdfast.RoleViewer).get(gala+"/holds").want(200, "<td>2<td>0").lacks("Release all", "seatmap")
}

func TestSeatsAreBlockedOnTheMap(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.sell(0)
	b := s.as(holdfast.RoleBoxOffice)
	b.get(gala+"/block").want(200, "seat 1: Sold or in a basket\" disabled")
	b.post(gala+"/block", "seat", "3", "seat", "4").want(200, "Seats blocked: 2.", "seat 4: Blocked", "seat 5: Blocked")
	b.post(gala+"/block", "seat", "0", "seat", "6").want(200, "is held or sold", "2 blocked")
	b.post(gala+"/block", "seat", "4", "unblock", "yes").want(200, "Seats back on sale: 1.", "seat 4: Blocked").lacks("seat 5: Blocked")
}
