package office_test

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

var changeRow = regexp.MustCompile(`<tr><td>([^<]*)<td class="note">([^<]*)<td>([^<]*)`)

// lists checks that the table "What this changes" has exactly these rows, each written as "setting | now | after".
func (f *form) lists(want ...string) *form {
	f.Helper()
	var got []string
	for _, row := range changeRow.FindAllStringSubmatch(f.is(200, "What this changes").text, -1) {
		got = append(got, html.UnescapeString(strings.Join(row[1:], " | ")))
	}
	if !slices.Equal(got, want) {
		f.Errorf("the page lists\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return f
}

func TestChangesAreListedInTheWordsOfTheForms(t *testing.T) {
	b := newHamlet(t)
	b.nameSeller(hamlet)
	b.form(hamlet+"/edit/publish").send().is(200, "The event is published")

	b.form(hamlet+"/edit/checkout").send("rules.hold_ttl", "7", "transfers.enabled", "yes", "resale.enabled", "yes").lists(
		"Seats are held for | – | 7 minutes",
		"Ticket holders can transfer tickets | No | Yes",
		"Buyers can return tickets for resale | No | Yes")
	b.form(hamlet+"/edit/details").send("doors", "2041-03-14T18:45", "title", "true").lists(
		"Title | Hamlet | true",
		"Doors open | – | Thursday, 14 March 2041, 18:45")
	b.form(hamlet+"/edit/payment").send("checkout.tax.percent", "7", "checkout.methods", "sepa_debit").lists(
		"Payment methods | – | SEPA Direct Debit",
		"Tax rate | 0 % | 7 %")
	b.form(hamlet+"/edit/prices").send("add", "price_steps").send(
		"price_steps[#1].name", "Early", "price_steps[#1].tier", "stalls", "price_steps[#1].price", "30",
		"price_steps[#1].seats", "50").lists(
		"Price categories › Stalls › Early bird prices › Early |  | Added",
		"Price categories › Stalls › Early bird prices › Early › Price | – | 30.00",
		"Price categories › Stalls › Early bird prices › Early › Or after this many seats | – | 50")

	b.form(hamlet+"/edit/phases").send("add", "phases").send("phases[#1].name", "Friends",
		"phases[#1].opens", "2041-01-10T10:00", "phases[#1].audience", "invited",
		"phases[#1].invite", "ann@example.org bob@example.org").lists(
		"The event has a waiting room | No | Yes",
		"Buyer verification | None | Email link",
		"Phases › Friends |  | Added",
		"Phases › Friends › Opens | – | Thursday, 10 January 2041, 10:00",
		"Phases › Friends › Who may buy | – | 2 invited email addresses").confirm()
	b.form(hamlet+"/edit/phases").send("phases[friends].audience", "").lists(
		"Phases › Friends › Who may buy | 2 invited email addresses | Everyone")
	b.form(hamlet+"/edit/phases").send("phases[friends].remove", "on").lists(
		"Tickets per person | – | 8", // without phases, the whole sale has a waiting room
		"Phases › Friends |  | Removed")
	b.form(hamlet+"/edit/details").send("venue.time_zone", "America/New_York").lists(
		"Time zone | Europe/London | America/New York",
		"Times not listed |  | The same on the venue's clock, but earlier or later elsewhere")
}

func TestTheOverviewNamesNoAccountID(t *testing.T) {
	t.Parallel()
	newSite(t).as(holdfast.RoleOwner).get(gala).want(200, "Payments are not connected", "Figures as of").
		lacks("acct_", "frontend")
}

func TestAnOrdersIDsAreFoldedAway(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	id := s.sell(0).String()
	p := s.as(holdfast.RoleSupport).get(gala+"/orders/"+id).want(200, "<code>"+id)
	p.text = regexp.MustCompile(`(?s)<details.*?</details>`).ReplaceAllString(p.text, "")
	p.lacks("<code>")
}

func TestAnEntryWithAWrongNameIsCalledByItsNumber(t *testing.T) {
	newHamlet(t).form(hamlet+"/edit/phases").send("add", "phases").send("add", "phases").send(
		"phases[#1].name", "Fans", "phases[#1].opens", "2041-01-01T10:00",
		"phases[#2].name", "Fans", "phases[#2].opens", "2041-01-03T10:00", "phases[#2].closes", "2041-01-02T10:00").
		wrong("phases[#2].name", "Fans", "phases[#2].closes", `"number-2" must close after`)
}

func TestTheCheckOfAPastDateLeadsToThatDate(t *testing.T) {
	b := newHamlet(t)
	b.form(hamlet+"/edit/details").send("starts", "2021-03-14T19:30").saved()
	b.form(hamlet+"/edit/publish").is(200, "has been over since", "Go to Details").lacks("Go to Sale")
}

func TestAFestivalsPlacesComeWithTheLimitsOfItsDays(t *testing.T) {
	b := newFestival(t)
	for _, step := range []string{"seating", "publish"} {
		b.get(dunes+"/edit/"+step).want(200, "capacity 4,000", "Friday 1,000, Saturday 1,000, Sunday 1,000")
	}
}

// A time that is written with its offset keeps its instant, so the venue's clock shows another time.
func TestAnotherTimeZoneShowsTheTimesThatItChanges(t *testing.T) {
	t.Parallel()
	starts := time.Date(2041, 3, 14, 18, 30, 0, 0, time.UTC)
	s := newSite(t, func(e *eventspec.Spec) {
		e.TimeZone.Name = "Europe/Berlin"
		e.Details.Starts.UnixMs = starts.UnixMilli()
		e.Allocations = []eventspec.Allocation{{Name: "Press"}}
		e.Allocations[0].Release.UnixMs = starts.Add(-time.Hour).UnixMilli()
	})
	s.as(holdfast.RoleOwner).form(gala+"/edit/details").send("venue.time_zone", "Europe/London").lists(
		"Time zone | Europe/Berlin | Europe/London",
		"Starts | Thursday, 14 March 2041, 19:30 | Thursday, 14 March 2041, 18:30",
		"Allocations › Press › Release unsold seats | Thursday, 14 March 2041, 18:30 | Thursday, 14 March 2041, 17:30")
}

func TestALongTextIsShownWhereItChanges(t *testing.T) {
	t.Parallel()
	story := strings.Repeat("Très long. ", 30)
	s := newSite(t, func(e *eventspec.Spec) { e.Details.Description = story + "Age 12" })
	s.as(holdfast.RoleOwner).form(gala+"/edit/details").send("description", story+"Age 18").
		is(200, "Age 12<td>…", "Age 18</table>")
}

func TestPagesHaveLabelsInsteadOfTheValuesOfTheAPI(t *testing.T) {
	t.Parallel()
	owner := newSite(t).as(holdfast.RoleOwner)
	owner.get(gala+"/orders").want(200, ">Payment processing").lacks("Capturing")
	owner.form(gala+"/edit/phases").send("add", "phases").is(200, "Public lottery").lacks("drand")
}

func TestTheTableOfChangesFollowsRenamedRows(t *testing.T) {
	b := newFestival(t)
	const friday, sunday = "tiers[friday-ticket]", "tiers[sunday-ticket]"
	b.form(dunes+"/edit/prices").send(friday+".name", "Sunday ticket", sunday+".name", "Friday ticket").lists(
		"Price categories › Sunday ticket › Name | Friday ticket | Sunday ticket",
		"Price categories › Friday ticket › Name | Sunday ticket | Friday ticket")
	b.form(dunes+"/edit/prices").send(friday+".remove", "on", sunday+".name", "Friday ticket").lists(
		"Price categories › Friday ticket › Name | Sunday ticket | Friday ticket",
		"Price categories › Friday ticket (removed) |  | Removed")
}
