package dashboard

// This file arranges the dashboard's pages in one tree. The frame (frame.go) draws the sidebar, the breadcrumbs and the
// heading from it.

import (
	"net/url"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

// menuItem is a link of the sidebar. The items below it are shown while the user is on one of its pages.
type menuItem struct {
	Text  string
	Icon  icon
	Step  int // its number among the steps towards publishing a draft, or 0
	Below []menuItem

	IsCurrent bool // it is the requested page, or the nearest one above that
	IsOpen    bool // it or an item below it is current

	path  string // relative to Path; in the tables of an event's pages, relative to request.Base
	query string
	roles roles // that may open a page of an event
}

// URL returns where the item leads.
func (item menuItem) URL() string {
	return (&url.URL{Path: Path + item.path, RawQuery: item.query}).String()
}

const (
	datesPath     = "/dates"
	editPath      = "/edit"
	statementPath = "/reports/statement"
	oneDatePath   = "/edit/date"
)

// datePages are about one date, or about an event that has only one.
var datePages = []menuItem{
	{Text: "Overview", Icon: iconChart, path: "", roles: figureReaders, Below: []menuItem{
		{Text: "Holds", path: "/holds", roles: figureReaders},
		{Text: "Ballot", path: "/ballot", roles: organizer.GetBallotDemand.Row.Roles},
	}},
	{Text: "Box office", Icon: iconTicket, path: "/sell", roles: seatManagers, Below: []menuItem{
		{Text: "Payment links", path: paymentLinksPath, roles: seatManagers},
		{Text: "Bank transfers", path: bankTransfersPath, roles: seatManagers},
	}},
	{Text: "Orders", Icon: iconReceipt, path: "/orders", roles: orderReaders, Below: []menuItem{
		{Text: "Email ticket holders", path: "/write", roles: orderReaders},
		{Text: "Waitlist", path: "/waitlist", roles: organizer.Reviewers},
		{Text: "Fraud review", path: "/review", roles: organizer.Reviewers},
		{Text: "Renewal", path: renewalPath, roles: orderReaders},
		{Text: "Import", path: "/import", roles: owners},
	}},
	{Text: "Check-in", Icon: iconScan, path: "/door", roles: allStaff, Below: []menuItem{
		{Text: "Guest list", path: "/guests", roles: guestReaders},
		{Text: "Turnstiles", path: "/turnstiles", roles: owners},
	}},
	{Text: "Reports", Icon: iconDocument, path: "/reports", roles: allStaff, Below: []menuItem{
		{Text: "Settlement statement", path: statementPath, roles: figureReaders},
		{Text: "Cash report", path: "/sell/cash-report", roles: organizer.CashReportReaders},
	}},
	{Text: "Sale controls", Icon: iconSliders, path: "/controls", roles: seatManagers, Below: []menuItem{
		{Text: "Block seats", path: blockPath, roles: seatManagers},
		{Text: "Rehearsals (load tests)", path: "/rehearsals", roles: figureReaders},
	}},
	{Text: "Postpone or cancel", Icon: iconClock, path: "/date", roles: owners},
}

// showPages are about all dates of a show. Their URLs name any of its dates.
var showPages = []menuItem{
	{Text: "All dates", Icon: iconCalendar, path: datesPath, roles: figureReaders},
	{Text: "Season report", Icon: iconDocument, path: seasonReportPath, roles: figureReaders},
	{Text: "Overall statement", Icon: iconBook, path: statementPath, query: "dates=all", roles: figureReaders},
}

var settingsPages = []menuItem{
	{Text: "Branding", path: "/organization"},
	{Text: "Event defaults", path: "/organization/defaults"},
	{Text: "Venues", path: venuesPath},
	{Text: "Translations", path: "/organization/translations"},
	{Text: "Payments", path: "/organization/payments"},
	{Text: "Mailing list", path: "/organization/mailing-list"},
	{Text: "Team", path: "/organization/people"},
	{Text: "API keys", path: "/api-keys"},
	{Text: "Webhooks", path: "/organization/webhooks"},
}

var bankPages = []menuItem{
	{Text: "Import a statement", path: bankImportPath},
	{Text: "Refunds", path: bankRefundsPath},
}

func startMenu() []menuItem {
	return []menuItem{{Text: "Home", Icon: iconHome, path: "/"}, {Text: "Events", Icon: iconGrid, path: "/events"}}
}

// organizationMenu returns the pages that span all events.
func (req *request) organizationMenu() (items []menuItem) {
	if req.ReadsOrders() {
		items = append(items,
			menuItem{Text: "All orders", Icon: iconInbox, path: "/orders"},
			menuItem{Text: "Gift vouchers", Icon: iconGift, path: vouchersPath})
	}
	if len(req.BankOrganizations()) > 0 {
		items = append(items, menuItem{Text: "Bank", Icon: iconBank, path: bankPath, Below: req.withOrganization(bankPages)})
	}
	if len(req.LedgerOrganizations()) > 0 {
		items = append(items, menuItem{Text: "Ledger", Icon: iconBook, path: "/ledger"})
	}
	if len(req.Owned()) > 0 {
		items = append(items,
			menuItem{Text: "Settings", Icon: iconGear, path: "/organization", Below: req.withOrganization(settingsPages)})
	}
	if req.ReadsEmail() {
		items = append(items, menuItem{Text: "Test inbox", Icon: iconEnvelope, path: "/email"})
	}
	return items
}

// withOrganization returns links that stay with the organization of the requested page.
func (req *request) withOrganization(pages []menuItem) []menuItem {
	items := slices.Clone(pages)
	for i := range items {
		items[i].query = url.Values{"organization": {req.User.Organization}}.Encode()
	}
	return items
}

// showMenu returns the pages of the event's show. season is the one that has the show's renewal, or nil.
func (req *request) showMenu(season *holdfast.EventSummary) []menuItem {
	items := req.eventItems(showPages)
	if season != nil && req.MayReadOrders() {
		items = append(items, menuItem{Text: "Renewal", Icon: iconRepeat, path: "/events/" + season.Name + renewalPath})
	}
	return append(items, req.eventItems(req.editorItems("Edit show"))...)
}

// dateMenu returns the pages of the event itself. season is as for showMenu.
func (req *request) dateMenu(season *holdfast.EventSummary) []menuItem {
	pages := slices.Clone(datePages)
	switch {
	case !req.IsShow():
		pages = append(pages, req.editorItems("Edit event")...)
	case !req.Event.Spec.IsSeason():
		pages = append(pages, menuItem{Text: "Edit this date", Icon: iconPencil, path: oneDatePath, roles: owners})
	}
	items := req.eventItems(pages)
	if season == nil {
		return items
	}
	// The renewal is among the show's pages. What a single game has in its place is the first right to that game.
	isRenewal := func(item menuItem) bool { return item.path == req.eventPath()+renewalPath }
	for i := range items {
		at := slices.IndexFunc(items[i].Below, isRenewal)
		if at >= 0 && season.ID == req.Event.ID {
			items[i].Below = slices.Delete(items[i].Below, at, at+1)
		} else if at >= 0 {
			items[i].Below[at].Text = "First rights"
		}
	}
	return items
}

// editorItems returns the editor with its steps, and then its tools. Once the event is published, changing a price is a daily
// job, so that step comes before the editor.
func (req *request) editorItems(text string) (items []menuItem) {
	editor := menuItem{Text: text, Icon: iconPencil, path: editPath, roles: owners}
	add := func(text, step string) {
		editor.Below = append(editor.Below, menuItem{Text: text, path: editPath + "/" + step, roles: owners})
	}
	for _, step := range eventform.Steps {
		if step == eventform.Prices && !req.IsDraft() {
			items = append(items, menuItem{Text: step.Title, Icon: iconTag, path: editPath + "/" + step.Path, roles: owners})
		} else {
			add(step.Title, step.Path)
		}
	}
	if req.IsDraft() {
		add("Publish", "publish")
		for i := range editor.Below {
			editor.Below[i].Step = i + 1
		}
	} else {
		add("Readiness checks", "publish")
	}
	if req.IsShow() {
		add(eventform.Seasons.Title, eventform.Seasons.Path)
	}
	add(eventform.Website.Title, eventform.Website.Path)
	add("Repeat or copy", "copy")
	add("Event file", "file")
	return append(items, editor)
}

// eventItems returns those of an event's pages that it has, and that the user may open. If a page is left out, the ones
// below it take its place.
func (req *request) eventItems(pages []menuItem) (items []menuItem) {
	for _, page := range pages {
		page.Below = req.eventItems(page.Below)
		if req.hasRole(page.roles) && req.eventHas(page.path) {
			page.path = req.eventPath() + page.path
			items = append(items, page)
			continue
		}
		for _, below := range page.Below {
			below.Icon = page.Icon
			items = append(items, below)
		}
	}
	return items
}

// eventPath is Base relative to Path, and not escaped.
func (req *request) eventPath() string { return "/events/" + req.Event.Name }

func (req *request) eventHas(path string) bool {
	if req.Event.Spec.Vouchers.Enabled {
		return slices.Contains(voucherShopPages, path) || isBelow(path, editPath)
	}
	switch path {
	case "/door": // a season has no door of its own
		return !req.Event.Spec.IsSeason()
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
		return req.Base() + editPath
	}
	return req.firstDatePage()
}

func (req *request) firstDatePage() string {
	items := req.eventItems(datePages)
	if len(items) == 0 { // door staff in a voucher shop
		return Path + "/"
	}
	return items[0].URL()
}

// ShowHome is Home for the event's show.
func (req *request) ShowHome() string {
	if req.IsShow() && req.MayReadFigures() {
		return req.Base() + datesPath
	}
	return req.Home()
}
