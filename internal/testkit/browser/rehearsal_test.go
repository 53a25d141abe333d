package browser

import (
	"strings"
	"testing"
	"time"
)

// The frontend that serves the page sends the crowd, and the page follows the sale to its report.
func TestDashboardRehearsesASale(t *testing.T) {
	s := startDemo(t)
	v := visit(t, s.Addresses[0], desktop)
	v.open(strings.TrimPrefix(s.Dashboard, s.Addresses[0]))
	v.open("/dashboard/events/" + s.Event + "/rehearsals")
	v.check("rehearsal-start")
	v.do("start a small one", click(`[name=visitors][value="100"]`), click("#start button"), whenShown("#running"))
	v.untilText("the visitors come", "#progress [aria-current]", "Visitors arrive")
	v.check("rehearsal-running")
	v.untilText("the sale opens", "#progress [aria-current]", "Test sale")
	time.Sleep(20 * time.Second) // the others arrive, which would use up a step's time
	v.until("the report is there", `!!document.querySelector('#report')`)
	v.untilText("it begins with the verdict", "#verdict", "Ready for 100 visitors")
	v.check("rehearsal-report")
	if *images != "" {
		writeImage(t, "rehearsal.png", v.image("#report"))
	}
	v.wellBehaved()
}
