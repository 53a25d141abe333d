package shop

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the programme: the coming events of the site or of one organization, by date. A page loads only the
// events that it shows. A search also reads the titles of all coming events, from the frontend's memory.

const (
	showsPerPage   = 24
	listedDatesMax = 3 // on the card of a show; the page of each date has them all
	// A programme with at most this many events needs no search and no months.
	plainProgrammeMax = 6
	searchBytesMax    = 300 // the search field takes 100 UTF-16 units, each of up to three bytes
)

// programmePage serves / and /organizers/ORGANIZATION.
func (s *Service) programmePage(p *server.PageRequest) error {
	filter, err := parseProgrammeFilter(p.URL)
	if err != nil {
		return err
	}
	index, err := s.programmes(p.Context())
	if err != nil {
		return err
	}
	v := page.ListView{Frame: p.Frame, Path: p.URL.Path, Search: filter.search, Month: filter.month}
	coming := index.site
	if organization := p.PathValue("organization"); organization == "" {
		v.Organizers = organizerLinks(p, index.organizers)
	} else {
		if coming, err = s.programmeOf(p, index, organization); err != nil {
			return err
		}
		p.Frame.Theme = p.BrandOf(organization).Look(p.Locale)
		v.Frame = p.Frame
	}
	v.VoucherShops = voucherShopLinks(p, index)
	v.Searchable = len(coming.events) > plainProgrammeMax || filter.search != "" || filter.month != ""
	if filter.search != "" {
		differs := func(e *holdfast.EventSummary) bool { return !filter.matches(p, e) }
		coming = newProgramme(slices.DeleteFunc(slices.Clone(coming.events), differs))
	}
	if v.Searchable {
		v.Months = monthLinks(p, filter, coming.months)
	}

	shows := coming.showsIn(filter.month)
	pages := max(1, (len(shows)+showsPerPage-1)/showsPerPage)
	filter.page = min(filter.page, pages) // the programme gets shorter as events end
	if filter.page > 1 {
		v.Earlier = filter.onPage(filter.page - 1)
	}
	if filter.page < pages {
		v.Later = filter.onPage(filter.page + 1)
	}
	shows = shows[(filter.page-1)*showsPerPage:]
	for _, dates := range shows[:min(len(shows), showsPerPage)] {
		if show := s.listedShow(p, dates, listedDatesMax); len(show.Dates) > 0 {
			if !dates[0].IsSeason {
				show.Seasons = s.offeredSeasons(p, index.seasonsOf[dates[0].Show])
			}
			v.Shows = append(v.Shows, show)
		}
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.List(w, v) })
}

// voucherShopLinks returns the links to the voucher shops of the page's organization. A site with several organizations
// has none on its home page.
func voucherShopLinks(p *server.PageRequest, index *programmeIndex) (links []page.Link) {
	organization := p.PathValue("organization")
	for _, e := range index.voucherShops {
		if e.Organization == organization || organization == "" && len(index.ofOrganization) <= 1 {
			title := p.BrandOf(e.Organization).Text(p.Locale, cmp.Or(e.Title, e.Name))
			links = append(links, page.Link{Text: brand.TranslateVoucherText(p.Locale, title), URL: "/e/" + e.Name})
		}
	}
	return links
}

// programmeOf returns an organization's programme. An organization has a page once it has published an event, and keeps
// it when all its events are offloaded.
func (s *Service) programmeOf(p *server.PageRequest, index *programmeIndex, organization string) (*programme, error) {
	if own := index.ofOrganization[organization]; own != nil {
		return own, nil
	}
	if len(organization) > holdfast.NameBytesMax || !utf8.ValidString(organization) {
		return nil, apierror.NotFound("page")
	}
	filter := holdfast.EventFilter{Organization: organization, OffloadedFromMs: 1, Limit: showsPerPage}
	past, err := s.cfg.Client.EventPage(p.Context(), filter, client.AllowStale())
	if !slices.ContainsFunc(past.Events, func(e holdfast.EventSummary) bool { return e.Published }) {
		return nil, cmp.Or(err, apierror.NotFound("page"))
	}
	return &programme{}, nil
}

// programmeFilter is what the URL of a programme's page asks for.
type programmeFilter struct {
	path   string
	search string
	month  string // such as 2027-03, at each event's venue; empty for all
	page   int    // from 1
}

func parseProgrammeFilter(address *url.URL) (programmeFilter, error) {
	query := address.Query()
	f := programmeFilter{path: address.Path, search: strings.TrimSpace(query.Get("q")), month: query.Get("month")}
	if len(f.search) > searchBytesMax {
		return f, apierror.Invalid("q", "at most %d bytes", searchBytesMax)
	}
	if _, err := time.Parse(holdfast.MonthLayout, f.month); err != nil && f.month != "" {
		return f, apierror.Invalid("month", "a month in the form %s", holdfast.MonthLayout)
	}
	var err error
	f.page, err = strconv.Atoi(cmp.Or(query.Get("page"), "1"))
	if err != nil || f.page < 1 {
		return f, apierror.Invalid("page", "a number from %d", 1)
	}
	return f, nil
}

// onPage returns the URL of one page of what the filter finds.
func (f programmeFilter) onPage(number int) string {
	query := url.Values{}
	if f.search != "" {
		query.Set("q", f.search)
	}
	if f.month != "" {
		query.Set("month", f.month)
	}
	if number > 1 {
		query.Set("page", strconv.Itoa(number))
	}
	return (&url.URL{Path: f.path, RawQuery: query.Encode()}).String()
}

// matches reports whether each word of the search is in the event's title, as written or as translated, in its venue or
// among its performers.
func (f programmeFilter) matches(p *server.PageRequest, e *holdfast.EventSummary) bool {
	title := cmp.Or(e.Title, e.Name)
	b := p.BrandOf(e.Organization)
	texts := []string{title, b.Text(p.Locale, title), e.ShowTitle, b.Text(p.Locale, e.ShowTitle), e.Venue, e.Performers}
	text := strings.ToLower(strings.Join(texts, " "))
	for word := range strings.FieldsSeq(strings.ToLower(f.search)) {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

// monthLinks returns a link to all dates, and one to each month.
func monthLinks(p *server.PageRequest, filter programmeFilter, months []programmeMonth) []page.MonthLink {
	linkTo := func(month, text string) page.MonthLink {
		target := filter
		target.month = month
		return page.MonthLink{Link: page.Link{Text: text, URL: target.onPage(1)}, Current: month == filter.month}
	}
	links := []page.MonthLink{linkTo("", p.Locale.Text("All dates"))}
	for _, month := range months {
		links = append(links, linkTo(month.name, p.Locale.Month(month.first)))
	}
	return links
}

// organizerLinks returns a link to the programme of each organization, if there are several.
func organizerLinks(p *server.PageRequest, names []string) []page.Link {
	if len(names) < 2 {
		return nil
	}
	var links []page.Link
	for _, name := range names {
		link := page.Link{Text: name, URL: "/organizers/" + url.PathEscape(name)}
		if b := p.BrandOf(name); b != nil && b.Profile.Name != "" {
			link.Text = b.Look(p.Locale).Name
		}
		links = append(links, link)
	}
	return links
}

// listedShow loads the first dates of a show, up to a limit.
func (s *Service) listedShow(p *server.PageRequest, dates []*holdfast.EventSummary, datesMax int) (show page.ListedShow) {
	show.MoreDates = max(len(dates)-datesMax, 0)
	for _, summary := range dates[:min(len(dates), datesMax)] {
		event, err := s.cfg.Events.Get(p.Context(), summary.Name)
		if err != nil {
			continue // skip events that are being created or do not fit in the cache
		}
		v := event.Summary(s.cfg.Now())
		date := page.ListedEvent{EventHead: present.ListedHead(p, v.Event), Sale: present.SaleOf(&v, s.cfg.Now())}
		date.From = present.LowestPrice(v.Event, v.Geometry.OnSale)
		date.PresaleMs, date.OnSaleMs = present.ComingSales(v.Event, s.cfg.Now())
		if starts := v.Event.Spec.Details.Starts; starts.IsSet() {
			local := time.UnixMilli(starts.UnixMs).In(date.Zone)
			date.Day = strconv.Itoa(local.Day())
			date.Month = p.Locale.ShortMonth(local)
		}
		if len(show.Dates) == 0 {
			show.EventHead = date.EventHead
			if len(dates) > 1 {
				show.EventHead = present.EventHeadOf(p, new(v.Event.Spec.WithShowTexts()))
			}
		}
		if !date.HasVenueOf(show.EventHead) {
			show.Where = ""
			show.Address = ""
		}
		show.Dates = append(show.Dates, date)
	}
	for i := range show.Dates {
		if show.Where != "" { // it is said once for all dates
			show.Dates[i].Venue = ""
		}
	}
	return show
}

// otherDates returns the coming events that are performances of the same show as this event.
func (s *Service) otherDates(p *server.PageRequest) []page.ListedEvent {
	spec := &p.View.Event.Spec
	// An event that is over or cancelled cannot be changed to name its show, but it can be repeated.
	if spec.Details.Show == "" && len(p.View.Event.Dates) == 0 && !p.View.Event.IsPast() {
		return nil
	}
	index, err := s.programmes(p.Context())
	if err != nil || spec.IsSeason() {
		return nil // the page lacks the other dates
	}
	isThisDate := func(e *holdfast.EventSummary) bool { return e.ID == p.Event.Ref.ID }
	dates := slices.DeleteFunc(slices.Clone(index.datesOf[spec.ShowName()]), isThisDate)
	show := s.listedShow(p, dates, eventspec.DatesMax)
	if show.Where != "" && !show.HasVenueOf(present.EventHead(p)) {
		for i := range show.Dates {
			show.Dates[i].Venue = show.Venue
		}
	}
	return show.Dates
}
