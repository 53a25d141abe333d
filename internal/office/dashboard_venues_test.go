package office_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

const (
	atBarn    = "/dashboard/events/" + secondDate
	thirdDate = "gala-2041-03-14-1500"
)

// newTour has three dates on sale with 20 seats, of which secondDate is at another venue.
func newTour(t *testing.T) *browser {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	addDates(b)
	b.form(settingsOfSecondDate).send("dates["+secondDate+"].venue.name", "Barn", "dates["+secondDate+"].venue.city", "Leeds").confirm()
	return b
}

func (b *browser) wantOfDates(what string, of func(view.Event) any, want string) {
	b.Helper()
	if got := fmt.Sprint([]any{of(b.named("gala")), of(b.named(secondDate)), of(b.named(thirdDate))}); got != want {
		b.Errorf("%s: %s, want %s", what, got, want)
	}
}

func capacityOf(e view.Event) any { return e.Total.Capacity() }

func TestAnUploadedPlanIsForTheDatesOfItsVenue(t *testing.T) {
	b := newTour(t)
	b.sell(0)
	upload := func() *form {
		return b.form(atBarn+"/edit/plan").set("seating.template", "own").
			attach("seating.plan", "barn.csv", []byte("section,row,seat,tier\nLoft,A,1,Loft\nLoft,A,2,Loft\n"))
	}
	upload().send().is(200, "This date changes", "13 March 2041, 19:30 · Leeds, Barn").confirm()
	b.wantOfDates("capacity", capacityOf, "[20 2 20]")
	b.form(gala+"/edit/prices").send("tiers[loft].name", "Attic", "tiers[loft].price", "12").is(200, "This date changes").confirm()
	b.form(atBarn+"/edit/plan").send("seating.template", "standing", "for_dates", "gala").is(422, "Conflicting seats: Stalls, row A, seat 1")
	b.stranger().await("/e/"+secondDate, "Attic", "€12.00").lacks("stalls")
}

func TestANewTicketTypeNamesTheDatesThatLackIt(t *testing.T) {
	b := newTour(t)
	b.form(atBarn+"/edit/plan").send("seating.template", "standing").confirm()
	b.form(gala+"/edit/prices").send("add", "tiers").
		send("tiers[#1].name", "Lawn", "tiers[#1].price", "9", "tiers[#1].quantity", "50").
		is(200, "“Lawn” is not sold on dates with their own seating plan", "Leeds")
}

func TestADatePicksASavedVenue(t *testing.T) {
	b := newTour(t)
	const venues = "/dashboard/organization/venues"
	for range 2 { // a double click
		b.post(venues, "action", "save", "name", "Cable Hall", "city", "Helsinki", "time_zone", "Europe/Helsinki").want(200, "is saved")
	}
	b.get(venues).want(200, "Cable Hall").lacks("cable-hall-2")
	b.openPlan(venues+"/plan?venue=cable-hall").addStanding("Admission", 70).save()
	b.form(gala+"/edit/dates").send("dates["+thirdDate+"].venue.pick", "cable-hall/Standard").
		is(200, "This date changes", "Helsinki, Cable Hall", "set its price").confirm()
	b.wantOfDates("capacity", capacityOf, "[20 20 70]")
	b.wantOfDates("zones", func(e view.Event) any { return e.Spec.TimeZone.Name }, "[Europe/Berlin Europe/Berlin Europe/Helsinki]")
	b.stranger().await("/e/gala/dates", "Leeds, Barn", "Helsinki, Cable Hall", "14 March 2041, 15:00")
	b.as(holdfast.RoleBoxOffice).get(venues).want(403)
}

// markedSeats lists the seats that differ from those of newSite.
func markedSeats(e view.Event) any {
	var marked []string
	for seat := range holdfast.SeatIndex(e.Spec.Units()) {
		at, _ := e.Layout.SeatLocation(seat)
		marks := map[eventspec.SeatAccess]string{eventspec.WheelchairSpace: "w", eventspec.CompanionSeat: "c"}[e.Spec.AccessAt(at)]
		if e.Spec.RestrictedViewAt(at) {
			marks += "r"
		}
		marks += strings.TrimPrefix(e.Spec.Tiers[e.Spec.TierAt(at)].Name, "stalls")
		if marks != "" {
			marked = append(marked, fmt.Sprint(int(seat), marks))
		}
	}
	return marked
}

func TestASaleClosesAtADistanceFromEachDate(t *testing.T) {
	b := newTour(t)
	b.form(gala+"/edit/phases").send("add", "phases").
		send("phases[#1].name", "Sale", "phases[#1].opens", "2020-01-01T10:00").confirm()
	for unit, minutes := range map[string]int{"days": -2880, "hours": -120, "minutes": -2, "after": 2} {
		b.form(gala+"/edit/phases").send("phases[sale].closes.amount", "2", "phases[sale].closes.unit", unit).confirm()
		b.form(gala + "/edit/phases").send().saved() // the form shows what is stored, so this changes nothing
		b.wantOfDates(unit, func(e view.Event) any {
			return (e.Spec.Phases[0].Closes.UnixMs - e.Spec.Details.Starts.UnixMs) / 60_000
		},
			fmt.Sprint([]int{minutes, minutes, minutes}))
	}
}
