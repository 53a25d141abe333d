package shop

import (
	"cmp"
	"io"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the programme: the coming events of the site or of one organization, by date. It searches and sorts
// the cached list of events, and loads only the events that a page shows.

const (
	showsPerPage   = 24
	listedDatesMax = 3 // on the card of a show; the page of each date has them all
	// A programme with at most this many events needs no search and no months.
	plainProgrammeMax = 6
	searchBytesMax    = 200
)

// programmePage serves / and /organizers/ORGANIZATION.
func (s *Service) programmePage(p *server.PageRequest) error {
	filter, err := parseProgrammeFilter(p.URL)
	if err != nil {
		return err
	}
	all, err := s.cfg.Events.List(p.Context())
	if err != nil {
		return err
	}
	organization := p.PathValue("organization")
	if organization != "" {
		hasPublished := func(e holdfast.EventSummary) bool { return e.Published && e.Organization == organization }
		if !slices.ContainsFunc(all, hasPublished) {
			return apierror.NotFound("page")
		}
		p.Frame.Theme = p.BrandOf(organization).Look(p.Locale)
	}
	coming := s.coming(all, func(e *holdfast.EventSummary) bool {
		return organization == "" || e.Organization == organization
	})

	v := page.ListView{Frame: p.Frame, Path: p.URL.Path, Search: filter.search, Month: filter.month}
	v.Searchable = len(coming) > plainProgrammeMax || filter.search != "" || filter.month != ""
	v.Organizers = organizerLinks(p, coming)
	coming = slices.DeleteFunc(coming, func(e *holdfast.EventSummary) bool { return !filter.matches(p, e) })
	if v.Searchable {
		v.Months = monthLinks(p, filter, coming)
	}
	if filter.month != "" {
		coming = slices.DeleteFunc(coming, func(e *holdfast.EventSummary) bool { return monthOf(e) != filter.month })
	}

	shows := groupByShow(coming)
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
			v.Shows = append(v.Shows, show)
		}
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.List(w, v) })
}

// programmeFilter is what the address of a programme's page asks for.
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

// onPage returns the address of one page of what the filter finds.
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
	if f.search == "" {
		return true
	}
	title := cmp.Or(e.Title, e.Name)
	texts := []string{title, p.BrandOf(e.Organization).Text(p.Locale, title), e.Venue, e.Performers}
	text := strings.ToLower(strings.Join(texts, " "))
	for word := range strings.FieldsSeq(strings.ToLower(f.search)) {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

// coming returns the wanted events that are published and not over, by their start. Those without a date come last.
func (s *Service) coming(all []holdfast.EventSummary, wanted func(*holdfast.EventSummary) bool) []*holdfast.EventSummary {
	nowMs := s.cfg.Now().UnixMilli()
	var events []*holdfast.EventSummary
	for i := range all {
		e := &all[i]
		isOver := !e.OffloadedAt.IsZero() || e.EndsMs != 0 && e.EndsMs <= nowMs
		if e.Published && !isOver && wanted(e) {
			events = append(events, e)
		}
	}
	slices.SortStableFunc(events, func(a, b *holdfast.EventSummary) int {
		return cmp.Compare(cmp.Or(a.StartsMs, math.MaxInt64), cmp.Or(b.StartsMs, math.MaxInt64))
	})
	return events
}

// groupByShow puts the dates of each show together, in the order of each show's first one.
func groupByShow(events []*holdfast.EventSummary) (shows [][]*holdfast.EventSummary) {
	indexOf := map[eventspec.ShowKey]int{}
	for _, e := range events {
		key := eventspec.ShowKey{Organization: e.Organization, Name: e.Show}
		if _, seen := indexOf[key]; !seen {
			indexOf[key] = len(shows)
			shows = append(shows, nil)
		}
		shows[indexOf[key]] = append(shows[indexOf[key]], e)
	}
	return shows
}

// monthOf returns the month in which an event starts at its venue, or "" if it has no date.
func monthOf(e *holdfast.EventSummary) string {
	if e.StartsMs == 0 {
		return ""
	}
	return timezone.In(e.StartsMs, e.TimeZone).Format(holdfast.MonthLayout)
}

// monthLinks returns a link to all dates, and one to each month that has any of the events.
func monthLinks(p *server.PageRequest, filter programmeFilter, events []*holdfast.EventSummary) []page.MonthLink {
	texts := map[string]string{"": p.Locale.Text("All dates")}
	for _, e := range events {
		if month := monthOf(e); texts[month] == "" {
			texts[month] = p.Locale.Month(timezone.In(e.StartsMs, e.TimeZone))
		}
	}
	var links []page.MonthLink
	current := filter.month
	for _, month := range slices.Sorted(maps.Keys(texts)) {
		filter.month = month
		link := page.Link{Text: texts[month], URL: filter.onPage(1)}
		links = append(links, page.MonthLink{Link: link, Current: month == current})
	}
	return links
}

// organizerLinks returns a link to the programme of each organization that has one of the events, if there are several.
func organizerLinks(p *server.PageRequest, events []*holdfast.EventSummary) []page.Link {
	names := map[string]bool{}
	for _, e := range events {
		if e.Organization != "" {
			names[e.Organization] = true
		}
	}
	if len(names) < 2 {
		return nil
	}
	var links []page.Link
	for _, name := range slices.Sorted(maps.Keys(names)) {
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
		date := page.ListedEvent{EventHead: present.EventHeadOf(p, &v.Event.Spec), Sale: present.SaleOf(&v, s.cfg.Now())}
		for i, tier := range v.Event.Spec.Tiers {
			price := v.Event.FullPrice(holdfast.TierIndex(i), 0)
			isLowest := date.From.Currency == "" || price.AmountMinor < date.From.AmountMinor
			if !tier.Extra && !tier.Removed && isLowest {
				date.From = price
			}
		}
		if len(show.Dates) == 0 {
			show.EventHead = date.EventHead
		}
		if date.Where != show.Where {
			show.Where = ""
		}
		show.Dates = append(show.Dates, date)
	}
	return show
}

// otherDates returns the coming events that are performances of the same show as this event.
func (s *Service) otherDates(p *server.PageRequest) []page.ListedEvent {
	spec := &p.View.Event.Spec
	if spec.Details.Show == "" && len(p.View.Event.Dates) == 0 {
		return nil
	}
	all, _ := s.cfg.Events.List(p.Context()) // after an error, the page lacks the other dates
	dates := s.coming(all, func(e *holdfast.EventSummary) bool {
		return e.Show == spec.ShowName() && e.Organization == spec.Organization && e.ID != p.Event.Ref.ID
	})
	return s.listedShow(p, dates, eventspec.DatesMax).Dates
}
