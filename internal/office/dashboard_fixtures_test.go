package office_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const wolves = "/dashboard/events/wolves"

// newWolves creates a draft that has no date yet.
func newWolves(t *testing.T) *browser {
	b := newSite(t).as(holdfast.RoleOwner)
	b.form("/dashboard/new").send("title", "Wolves", "venue.time_zone", "Europe/Berlin", "venue.name", "Rink",
		"seating.template", "theatre").saved()
	return b
}

// datesOfWolves returns a line for each date, with its first tier's prices.
func (b *browser) datesOfWolves() string {
	dates, err := b.client.Dates(b.Context(), new(b.named("wolves")))
	b.must(err)
	var lines []string
	for _, e := range dates {
		s := &e.Spec
		lines = append(lines, fmt.Sprint(e.Name, "|", s.Details.Starts.Local, "|", s.Title, "|", s.Details.PriceClass, "|", s.NormalPrices()[:s.PriceTypes()]))
	}
	return strings.Join(lines, "\n")
}

func TestASeasonIsSetUpFromAFixtureList(t *testing.T) {
	t.Parallel()
	b := newWolves(t)
	expect := func(want string) {
		t.Helper()
		if got := b.datesOfWolves(); got != want {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	}
	const list = "Date,Time,Opponent,Class\n03/10/2041,19:30,Sharks,Top\n04/10/2041,,Bears,Weekday\n01/11/2041,19:30,Owls,top"
	f := b.form(wolves+"/edit/dates").attach("fixtures.file", "games.csv", []byte(list)).send("button", "yes").
		wrong("fixtures.text", `ine 2: "03/10/2041" can mean 3 October or 10 March`, "fixtures.order", "hoose one")
	f = f.send("fixtures.order", "day-first", "button", "yes").is(200, "Not saved yet", "3 dates: 3 new", `value="2041-10-04"`)
	expect("wolves||Wolves||[4500]")
	f.send().is(200, "New · Bears · price class Weekday", "New price classes have the show's prices").confirm()

	b.form(wolves+"/edit/prices").send("add", "price_types").send().saved()
	b.form(wolves+"/edit/prices").send("price_classes[Top].price.Stalls", "60", "price_classes[Top].type_price.Child/Stalls", "25",
		"price_classes[Weekday].price.Stalls", "30").saved()
	b.form("/dashboard/events/wolves-2041-11-01-1930/edit/date").send("dates[wolves-2041-11-01-1930].price.Stalls", "70").saved()
	expect(`wolves|2041-10-03 19:30|Sharks|Top|[6000 2500]
wolves-2041-10-04|2041-10-04 00:00|Bears|Weekday|[3000 3000]
wolves-2041-11-01-1930|2041-11-01 19:30|Owls|Top|[7000 2500]`)

	// New names and a new price in one save reach the dates of the class.
	b.form(wolves+"/edit/prices").send("price_classes[Weekday].remove", "on").is(422, "still have the price class “Weekday”")
	b.form(wolves+"/edit/prices").send("tiers[stalls].name", "Rinkside", "price_classes[Top].name", "Derby",
		"price_classes[Top].type_price.Child/Stalls", "28").saved()

	// A pasted list is read, and not lost, whichever button is pressed.
	b.form(wolves+"/edit/dates").send("fixtures.text", "3.10.2041 19:30 Sharks\n4.10.2041 16:00 Bears\n2.11.2041 19:30 Owls").
		is(200, "0 new, 2 changed, and 1 as before").send().saved()
	expect(`wolves|2041-10-03 19:30|Sharks|Derby|[6000 2800]
wolves-2041-10-04|2041-10-04 16:00|Bears|Weekday|[3000 3000]
wolves-2041-11-02-1930|2041-11-02 19:30|Owls|Derby|[7000 2800]`)

	// The first date has the show's name, and still gives a copy its class.
	b.post(wolves+"/edit/copy", "name", "play-off", "starts", "2042-03-01T19:30").want(200, "This is the copy")
	if copied := b.named("play-off-2042-03-01-1930").Spec; copied.Details.PriceClass != "Derby" || copied.NormalPrices()[0] != 6000 {
		t.Errorf("the copy has the class %q and the price %d, want Derby and 6000", copied.Details.PriceClass, copied.NormalPrices()[0])
	}
}

func TestTheEditorOfDatesKeepsTheShowsSeason(t *testing.T) {
	t.Parallel()
	b := newWolves(t)
	b.form(wolves+"/edit/dates").send("fixtures.text", "3.10.2041 19:30 Sharks\n4.10.2041 19:30 Bears").send().saved()
	file := b.form(wolves + "/edit/file")
	file.send("text", file.values.Get("text")+"seasons: [{name: wolves-all, prices: {Stalls: 9, Rear stalls: 8, Balcony: 7}}]").confirm()
	b.form(wolves+"/edit/dates").send("fixtures.text", "3.10.2041 19:30 Sharks\n5.10.2041 19:30 Bears\n9.10.2041 Owls").send().saved()
	b.form("/dashboard/events/wolves-2041-10-09/edit/date").send("dates[wolves-2041-10-09].price.Stalls", "70").saved()
	season := b.named("wolves-all").Spec
	if got := fmt.Sprint(season.Season.Games, season.NormalPrices()); got != "[wolves wolves-2041-10-05-1930 wolves-2041-10-09] [900 800 700]" {
		t.Errorf("the season has the games and prices %s", got)
	}
}

func TestTheReviewOfMovedDraftsSaysThatTheyMove(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	addDates(b)
	b.form(gala+"/edit/dates").send("fixtures.text", "2041-04-01 19:30").send().confirm()
	b.form(gala+"/edit/dates").send("dates[gala-2041-04-01-1930].time", "20:00").
		is(200, "This date changes", "1 April 2041, 19:30 › Starts", "1 April 2041, 20:00", "gala-2041-04-01-2000").confirm()
	b.get(gala+"/dates").want(200, "gala-2041-04-01-2000").lacks("gala-2041-04-01-1930")
}

func TestAShowWithAllItsDatesIsEdited(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.form(gala+"/edit/details").send("starts", "2041-01-01T19:30", "venue.name", "Hall", "venue.time_zone", "UTC").confirm()
	var list strings.Builder
	for day := range eventspec.DatesMax {
		fmt.Fprintln(&list, time.Date(2041, 1, 1+day, 19, 30, 0, 0, time.UTC).Format("2006-01-02 15:04"))
	}
	b.form(gala+"/edit/dates").send("fixtures.text", list.String()).is(200, "199 new").send().confirm()
	const last = "gala-2041-07-19-1930"
	b.form(gala+"/edit/dates").send("dates["+last+"].title", "Last night").is(200, "This date changes").confirm()
	if title := b.named(last).Spec.Title; title != "Last night" {
		t.Errorf("the last date is called %q", title)
	}
}
