package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

// An organizer makes a phase a ballot, publishes the event and opens the ballot's page.
func TestServeABallotFromTheEditor(t *testing.T) {
	if *binary == "" {
		t.Skip("needs -binary, the path of the holdfast binary; .ci/browser sets it")
	}
	addresses, err := loopback.Reserve(1)
	must(t, err)
	site := "http://" + addresses[0]
	link, _ := startServe(t, t.TempDir(), addresses[0], "/setup/")
	o := &organizerTab{tab: visit(t, site, screen{name: "1280", width: 1280, height: 900})}
	o.open(strings.TrimPrefix(link, site))
	o.fill("organization", "City Theatre", "email", "olga@example.org")
	o.press("main button", "Create an event")
	day := func(days int) string { return time.Now().AddDate(0, 0, days).Format("2006-01-02T") + "10:00" }
	o.press(`a[href$="/new"]`, "New event")
	o.fill("title", "Last Night", "starts", day(90), "venue.time_zone", "Europe/London", "venue.name", "City Theatre")
	o.press("#continue", "The draft is created")

	o.press(`#menu a[href$="/edit/phases"]`, "Add a phase")
	o.press(`[name=add]`, "Who may buy")
	o.until("the ballot's fields are hidden", "!"+shows("Entries close"))
	o.click(named("phases[#1].ballot"))
	o.until("the ballot's fields", shows("Entries close"))
	o.fill("phases[#1].name", "Fans' ballot", "phases[#1].opens", day(-1), "phases[#1].ballot.closes", day(7))
	o.formForDocs("editor-ballot.png", "phases[")
	o.press(`[name=add]`, "Who may buy")
	o.fill("phases[#2].name", "General sale", "phases[#2].opens", day(8))
	o.press(".save [name=stay]", "The draw, then winners pay")
	o.look("ballot-phases")

	o.press(`#menu a[href$="/edit/publish"]`, "ends before the winners' payment deadline")
	o.look("ballot-publish")
	o.press("#publish", "Follow its ballot")
	o.press(".of-event .menu a", "Tickets sold")
	o.press(`#menu a[href$="/ballot"]`, "People can enter until")
	o.look("ballot-open")
}
