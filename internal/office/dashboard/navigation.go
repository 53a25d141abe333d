package dashboard

// This file arranges an event's pages by task, and names each page for the browser's title.

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

// tab is one link in a navigation bar.
type tab struct {
	Text, Path string // for an event, Path is relative to request.Base
	roles      roles
}

// tabGroup is one of an event's main tabs. It leads to its first page, and shows its pages as subtabs.
type tabGroup struct {
	Text  string
	Pages []tab
}

var eventTabs = []tabGroup{
	{"Overview", []tab{
		{"Sales", "", figureReaders},
		{"Holds", "/holds", figureReaders},
		{"Ballot", "/ballot", organizer.GetBallotDemand.Row.Roles},
	}},
	{"Box office", []tab{
		{"Box office", "/sell", seatManagers},
		{"Payment links", paymentLinksPath, seatManagers},
		{"Bank transfers", bankTransfersPath, seatManagers},
	}},
	{"Orders", []tab{
		{"All orders", "/orders", orderReaders},
		{"Email ticket holders", "/write", orderReaders},
		{"Import", "/import", owners},
		{"Renewal", renewalPath, orderReaders},
		{"Waitlist", "/waitlist", organizer.Reviewers},
		{"Fraud review", "/review", organizer.Reviewers},
	}},
	{"Check-in", []tab{
		{"Attendance", "/door", allStaff},
		{"Guest list", "/guests", guestReaders},
		{"Turnstiles", "/turnstiles", owners},
	}},
	{"Reports", []tab{
		{"Sales and exports", "/reports", allStaff},
		{"Settlement statement", "/reports/statement", figureReaders},
		{"Season report", seasonReportPath, figureReaders},
		{"Cash report", "/sell/cash-report", organizer.CashReportReaders},
		{"All dates", "/dates", figureReaders},
	}},
	{"Manage", []tab{
		{"Edit event", "/edit", owners},
		{"Sale controls", "/controls", seatManagers},
		{"Postpone or cancel", "/date", owners},
		{"Rehearsals (load tests)", "/rehearsals", figureReaders},
	}},
}

// Has reports whether a page is under this tab.
func (g tabGroup) Has(page tab) bool {
	return slices.ContainsFunc(g.Pages, func(t tab) bool { return t.Text == page.Text })
}

// Tabs returns the event's tabs, with the pages that the signed-in user may open.
func (req *request) Tabs() (groups []tabGroup) {
	for _, group := range eventTabs {
		group.Pages = slices.DeleteFunc(slices.Clone(group.Pages), func(t tab) bool {
			return !req.hasRole(t.roles) || !req.eventHas(t)
		})
		if len(group.Pages) > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

func (req *request) eventHas(page tab) bool {
	if req.Event.Spec.Vouchers.Enabled {
		return slices.Contains(voucherShopTabs, page.Path)
	}
	switch page.Path {
	case "/door": // a season has no door of its own
		return !req.Event.Spec.IsSeason()
	case "/dates", seasonReportPath:
		return req.IsShow()
	case "/ballot":
		return req.BallotPhases() != nil
	case "/review":
		return report.IsWorthReviewing(req.Event)
	}
	return true
}

// Home returns the path of the event's first page that the user's role may open, or of the editor for a draft.
func (req *request) Home() string {
	if req.IsOwner() && req.IsDraft() {
		return req.Base() + "/edit"
	}
	tabs := req.Tabs()
	if len(tabs) == 0 { // door staff in a voucher shop
		return Path + "/"
	}
	return req.Base() + tabs[0].Pages[0].Path
}

// Subtab returns the event's subtab whose path is the longest prefix of the request's.
func (req *request) Subtab() (found tab) {
	rest := strings.TrimPrefix(req.URL.Path, "/events/"+req.PathValue("event"))
	for _, group := range eventTabs {
		for _, page := range group.Pages {
			if isBelow(rest, page.Path) && len(page.Path) >= len(found.Path) {
				found = page
			}
		}
	}
	return found
}

func isBelow(path, parent string) bool { return strings.HasPrefix(path+"/", parent+"/") }

// topPages belong neither to an event nor to the settings.
var topPages = []tab{
	{Text: "Home", Path: "/"},
	{Text: "Events", Path: "/events"},
	{Text: "New event", Path: "/new"},
	{Text: "Orders", Path: "/orders"},
	{Text: "Bank", Path: bankPath},
	{Text: "Vouchers", Path: vouchersPath},
	{Text: "Ledger", Path: "/ledger"},
	{Text: "Test inbox", Path: "/email"},
}

// PageName returns what the navigation calls the requested page, or "" if the visitor is not signed in.
func (req *request) PageName() (name string) {
	if req.User.Email == "" {
		return ""
	}
	if req.Event != nil {
		return req.Subtab().Text
	}
	for _, page := range slices.Concat(topPages, settingsTabs) {
		if isBelow(req.URL.Path, page.Path) {
			name = page.Text
		}
	}
	return name
}
