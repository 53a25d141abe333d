// Package present turns events, seats, holds and bills into what buyers see of them: the parts that several pages have
// in common, and the API's description of a seat. It only reads the request and its cached event.
package present

import (
	"cmp"
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// EventHead returns the title, date and venue of the page's event.
func EventHead(p *server.PageRequest) page.EventHead {
	head := withGames(p, headOfTranslated(p, &p.View.Event.Spec), p.View.Event)
	if p.IsLean {
		head.Image = nil
	}
	return head
}

// ListedHead is EventHead for any event.
func ListedHead(p *server.PageRequest, e *view.Event) page.EventHead {
	return withGames(p, EventHeadOf(p, &e.Spec), e)
}

// withGames lets the head of a season say what a ticket covers if it is bought now.
func withGames(p *server.PageRequest, head page.EventHead, e *view.Event) page.EventHead {
	if e.Spec.IsSeason() {
		head.When = cmp.Or(eventinfo.GamesOnSale(&e.Spec, e.Games, p.Locale), head.When)
	}
	return head
}

// EventHeadOn is EventHead for a page about a ticket that is for some days of a festival.
func EventHeadOn(p *server.PageRequest, days holdfast.DaySet) page.EventHead {
	return withGames(p, headOfTranslated(p, eventinfo.OnDays(&p.View.Event.Spec, days)), p.View.Event)
}

// EventHeadOfHold is EventHeadOn for the days of a hold's tickets.
func EventHeadOfHold(p *server.PageRequest, h holdfast.Hold) page.EventHead {
	return EventHeadOn(p, DaysOfTickets(&p.View.Event.Spec, h.Tickets))
}

// DaysOfTickets returns the days of a festival on which some tickets admit.
func DaysOfTickets(spec *eventspec.Spec, tickets []holdfast.Ticket) (days holdfast.DaySet) {
	for _, t := range tickets {
		if !t.AddOn && int(t.Tier) < len(spec.Tiers) { // the cached event may be older than the hold
			days |= spec.Tiers[t.Tier].DaysOf(len(spec.Days))
		}
	}
	return days
}

// EventHeadOf is EventHead for any description, which may be of another organization.
func EventHeadOf(p *server.PageRequest, spec *eventspec.Spec) page.EventHead {
	return headOfTranslated(p, p.BrandOf(spec.Organization).Spec(p.Locale, spec))
}

func headOfTranslated(p *server.PageRequest, spec *eventspec.Spec) page.EventHead {
	head := page.EventHead{
		Name:  spec.Name,
		Title: eventinfo.Title(spec),
		When:  eventinfo.When(spec, p.Locale),
		Doors: eventinfo.TimeOfDay(spec.Details.Doors, spec, p.Locale),
		Venue: eventinfo.CityAndVenue(spec),
		Zone:  timezone.In(0, spec.TimeZone.Name).Location(),
	}
	venue := spec.Details.Venue
	head.VenueName = cmp.Or(venue.Name, eventinfo.PostalAddress(venue))
	head.Where = head.VenueName
	if venue.Name != "" {
		head.Address = eventinfo.PostalAddress(venue)
		if !strings.Contains(venue.Name, venue.City) {
			head.Where += ", " + venue.City
		}
	}
	if text := spec.Details.About(); text != "" {
		head.About = func() template.HTML { return eventinfo.HTML(text) }
	}
	head.ShowTitle = spec.Details.ShowTitle
	head.Performers = spec.Details.Performers
	head.ContactName = spec.Details.Contact.Name
	head.ContactEmail = spec.Details.Contact.Email
	head.NoSeats = !spec.HasSeats()
	head.Free = spec.IsFree()
	head.Vouchers = spec.Vouchers.Enabled
	head.Cancelled = spec.Status == eventspec.StatusCancelled
	head.PostponedFrom = eventinfo.Start(spec.Postponed.From(), spec.TimeZone.Name, p.Locale)
	if image := spec.Details.Poster(); image.Width > 0 {
		head.Image = &page.Image{
			URL:    eventinfo.ImagePath(spec),
			Width:  int(image.Width),
			Height: int(image.Height),
		}
	}
	return head
}

// SaleOf returns the state of an event's sale.
func SaleOf(v *eventcache.View, now time.Time) page.Sale {
	sale := page.Sale{
		State:      v.Sale,
		Leaderless: v.Leaderless,
		Suspended:  v.Event.Suspended,
		OpensMs:    v.Event.Spec.Queue.SaleMs,
		Stock:      stock(v, v.AvailableTickets()),
		Held:       v.Stock.Held,
		Paying:     v.Stock.Paying,
		Total:      TotalSeats(v.Event.Total),
		Cancelled:  v.Event.Spec.Status == eventspec.StatusCancelled,
		Over:       v.Event.Over,
	}
	sale.MoreMs = holdfast.WallMs(v.Event.MoreTicketsAt)
	if sale.MoreMs != 0 {
		sale.Zone = timezone.In(0, v.Event.Spec.TimeZone.Name).Location()
	}
	if spec := &v.Event.Spec; spec.PhaseAt(now.UnixMilli()) < len(spec.Phases) {
		sale.Presale = spec.Phases[spec.PhaseAt(now.UnixMilli())].Audience != eventspec.ForEveryone
	}
	if v.Sale != holdfast.SaleClosed {
		sale.Ballot = CurrentBallot(&v.Event.Spec, now)
	}
	if sale.OpensMs > 0 && v.Sale == holdfast.SaleDraft {
		sale.OpensInMs = max(0, sale.OpensMs-now.UnixMilli())
	}
	return sale
}

// ComingSales returns when an event's next presale and its next sale to everyone open, in Unix milliseconds. Each is 0 if none is
// scheduled, and both are while everyone can buy or enter a ballot.
func ComingSales(e *view.Event, now time.Time) (presaleMs, onSaleMs int64) {
	spec := &e.Spec
	if e.Sale == holdfast.SaleClosed {
		return 0, 0
	}
	phases := spec.Phases[spec.PhaseAt(now.UnixMilli()):]
	// With phases, the cached event's Queue.SaleMs is the start of the next one, whoever may buy in it.
	if len(phases) == 0 && e.Sale == holdfast.SaleDraft && spec.Queue.SaleMs > now.UnixMilli() {
		return 0, spec.Queue.SaleMs
	}
	for i, phase := range phases {
		isComing := phase.Opens.UnixMs > now.UnixMilli()
		switch {
		case phase.Audience == eventspec.ForEveryone && isComing && !phase.IsBallot():
			return presaleMs, phase.Opens.UnixMs
		case phase.Audience == eventspec.ForEveryone:
			return presaleMs, 0
		case isComing && i == 0 && !phase.IsBallot():
			presaleMs = phase.Opens.UnixMs
		}
	}
	return presaleMs, 0
}

// stock returns what buyers are told about a number of available tickets.
func stock(v *eventcache.View, available int) page.Stock {
	shown, isExact := v.Disclose(available)
	return page.Stock{Available: shown, OrMore: !isExact}
}

// PriceRange returns the lowest and the highest full price of an event's tickets, with the default price type.
func PriceRange(e *view.Event, onSale holdfast.TierSet) (from, to holdfast.Money) {
	for i := range holdfast.TierIndex(len(e.Spec.Tiers)) {
		price := e.FullPrice(i, 0)
		if onSale.Has(i) && (from.Currency == "" || price.AmountMinor < from.AmountMinor) {
			from = price
		}
		if onSale.Has(i) && price.AmountMinor >= to.AmountMinor {
			to = price
		}
	}
	return from, to
}

// LowestPrice is the first result of PriceRange, but with the minimum of each price that the buyer chooses.
func LowestPrice(e *view.Event, onSale holdfast.TierSet) holdfast.Money {
	lowest, _ := PriceRange(e, onSale)
	for i := range holdfast.TierIndex(len(e.Spec.Tiers)) {
		if chosen := e.Spec.RangeOf(i, 0); chosen.IsSet() && onSale.Has(i) {
			lowest.AmountMinor = min(lowest.AmountMinor, e.Spec.FullPrice(i, chosen.MinMinor))
		}
	}
	return lowest
}

// CurrentSale is SaleOf for the page's event.
func CurrentSale(p *server.PageRequest) page.Sale { return SaleOf(&p.View, p.Now()) }

// Money returns an amount in the currency of the page's event.
func Money(p *server.PageRequest, minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: p.View.Event.Spec.Currency}
}

// SeatsPerHold returns the most tickets that one order can have, by the limits per order and per person.
func SeatsPerHold(p *server.PageRequest) int {
	rules := p.View.Event.Spec.HoldRules.WithDefaults()
	if rules.SeatsPerBuyer > 0 {
		return min(int(rules.SeatsPerHold), int(rules.SeatsPerBuyer))
	}
	return int(rules.SeatsPerHold)
}

// Tiers returns the event's price categories, without add-ons, removed ones, and those that no seat has.
func Tiers(p *server.PageRequest) []page.Tier {
	spec := &p.View.Event.Spec
	zone := EventHead(p).Zone
	byBallot := CurrentBallot(spec, p.Now()) != nil
	tiers := make([]page.Tier, len(spec.Tiers))
	for i, t := range spec.Tiers {
		n := p.View.Tiers[i]
		tiers[i] = page.Tier{
			Index:       holdfast.TierIndex(i),
			Name:        t.Name,
			Description: t.Description,
			PerPerson:   int(t.PerPersonMax),
			Price:       p.View.Event.FullPrice(holdfast.TierIndex(i), 0),
			Stock:       stock(&p.View, p.View.Available.Tiers[i].Tickets),
			Total:       TotalSeats(n),
			ByBallot:    byBallot,
			Zone:        zone,
		}
		isFullPrice := func(t page.PriceType) bool { return t.Price == tiers[i].Price }
		tiers[i].Others = slices.DeleteFunc(PriceTypes(p, holdfast.TierIndex(i), nil), isFullPrice)
		if step := p.View.Event.PriceStep(holdfast.TierIndex(i)); step != nil {
			tiers[i].Step = step.Name
			tiers[i].StepUntilMs = step.Until.UnixMs
		}
		if t.Range.IsSet() {
			tiers[i].Lowest = Money(p, spec.FullPrice(holdfast.TierIndex(i), t.Range.MinMinor))
		}
	}
	return slices.DeleteFunc(tiers, func(t page.Tier) bool { return !p.View.Geometry.OnSale.Has(t.Index) })
}

// PriceTypes returns a tier's price for each price type (such as adult or child), including fees and tax. An event
// without price types yields a single unnamed price. A type that needs an access code is included only if one of the
// held seats already uses it.
func PriceTypes(p *server.PageRequest, tier holdfast.TierIndex, held []page.Seat) []page.PriceType {
	types := make([]page.PriceType, p.View.Event.Spec.PriceTypes())
	for i := range types {
		kind := holdfast.PriceTypeIndex(i)
		types[i] = page.PriceType{
			Index: kind,
			Name:  p.View.Event.Layout.PriceType(kind),
			Price: p.View.Event.FullPrice(tier, kind),
		}
	}
	return slices.DeleteFunc(types, func(t page.PriceType) bool {
		has := func(s page.Seat) bool { return s.PriceType == t.Name }
		return t.Index > 0 && p.View.Event.Spec.Prices.Types[t.Index].NeedsCode && !slices.ContainsFunc(held, has)
	})
}

// Sections returns the sections in which buyers can choose, with their range of prices.
func Sections(p *server.PageRequest) []page.Section {
	spec := &p.View.Event.Spec
	sections := make([]page.Section, len(spec.Sections))
	for i := range spec.Sections {
		sec := &spec.Sections[i]
		n := p.View.Sections[i]
		low := p.View.Event.FullPrice(sec.Tier.Index(), 0).AmountMinor
		high := low
		add := func(tier holdfast.TierIndex) {
			price := p.View.Event.FullPrice(tier, 0).AmountMinor
			if !spec.Tiers[tier].Removed {
				low = min(low, price)
				high = max(high, price)
			}
		}
		for _, row := range sec.Rows {
			tier := row.Tier.Or(sec.Tier.Index())
			if len(row.Runs) == 0 {
				add(tier)
			}
			for _, run := range row.Runs {
				add(run.Tier.Or(tier))
			}
		}
		sections[i] = page.Section{
			Index:   holdfast.SectionIndex(i),
			Name:    sec.Name,
			General: sec.General(),
			From:    Money(p, low),
			To:      Money(p, high),
			Tier:    sec.Tier.Index(),
			Stock:   stock(&p.View, p.View.AvailableIn(holdfast.SectionIndex(i))),
			Total:   TotalSeats(n),
		}
	}
	sortNumbered(sections)
	return slices.DeleteFunc(sections, func(s page.Section) bool {
		// Hide the sections that only sell add-ons, such as parking, and those whose seats were all removed.
		return spec.IsAddOn(s.Index) || TotalSeats(p.View.Event.Sections[s.Index]) == 0
	})
}

// sortNumbered sorts each run of sections whose names are numbers. The plan has the best sections first, but a buyer
// looks for 101 before 104.
func sortNumbered(sections []page.Section) {
	named := func(s page.Section) bool { return strings.Trim(s.Name, "0123456789") != "" }
	for len(sections) > 0 {
		end := slices.IndexFunc(sections, named)
		if end < 0 {
			end = len(sections)
		}
		slices.SortFunc(sections[:end], func(a, b page.Section) int {
			return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
		})
		sections = sections[min(end+1, len(sections)):]
	}
}

// Phases returns the sale's current phase and all later ones.
func Phases(p *server.PageRequest) (phases []page.Phase) {
	spec := &p.View.Event.Spec
	now := p.Now().UnixMilli()
	zone := EventHead(p).Zone
	for i := spec.PhaseAt(now); i < len(spec.Phases); i++ {
		phase := &spec.Phases[i]
		phases = append(phases, page.Phase{
			Name:           phase.Name,
			OpensMs:        phase.Opens.UnixMs,
			ClosesMs:       spec.PhaseEndMs(i),
			Open:           phase.Opens.UnixMs <= now,
			Zone:           zone,
			ForCodes:       phase.Audience == eventspec.ForCodes,
			ForInvited:     phase.Audience == eventspec.ForAddresses,
			AttendedBefore: attendedBefore(p, phase),
			Ballot:         ballotTimes(spec, i, p.Now()),
		})
	}
	return phases
}

func attendedBefore(p *server.PageRequest, phase *eventspec.Phase) string {
	day, err := time.Parse(time.DateOnly, phase.AttendedBefore)
	if err != nil {
		return ""
	}
	return p.Language().Day(day)
}

// TotalSeats returns the number of seats in all states.
func TotalSeats(n holdfast.Counts) int { return n.Available + n.Held + n.Paying + n.Sold + n.Blocked }

// AddOns returns the event's add-ons, such as parking, each with the quantity that the buyer holds. units lists the
// seats and add-ons in the buyer's hold.
func AddOns(p *server.PageRequest, units []holdfast.SeatIndex) (all []page.AddOn) {
	e := p.View.Event
	for _, section := range e.Spec.AddOns() {
		tier := e.Spec.Sections[section].Tier.Index()
		addOn := page.AddOn{
			Field: AddOnField(section),
			Tier:  tier,
			Name:  e.Spec.Tiers[tier].Name,
			Price: e.FullPrice(tier, 0),
		}
		if days := e.Spec.Tiers[tier].Days; days.Len() < len(e.Spec.Days) {
			addOn.Days = eventinfo.Days(&e.Spec, days)
		}
		for _, unit := range units {
			if e.Layout.Tier(unit) == tier {
				addOn.Count++
			}
		}
		addOn.Max = max(addOn.Count, min(int(e.Spec.Tiers[tier].PerOrderMax), addOn.Count+p.View.Available.Tiers[tier].Tickets))
		// Omit an add-on whose entire stock is blocked, which means that the organizer has removed it from the event.
		if n := p.View.Tiers[tier]; n.Blocked < TotalSeats(n) {
			all = append(all, addOn)
		}
	}
	return all
}

// AddOnField returns the name of the form field for the quantity of an add-on.
func AddOnField(section holdfast.SectionIndex) string { return fmt.Sprint("add-on-", section) }

// ChangedAddOns returns the new quantity, by name, of each add-on that a form changes. units are those of the buyer's hold.
func ChangedAddOns(p *server.PageRequest, form url.Values, units []holdfast.SeatIndex) map[string]int {
	changed := map[string]int{}
	for _, addOn := range AddOns(p, units) {
		if count, err := strconv.Atoi(form.Get(addOn.Field)); err == nil && count != addOn.Count {
			changed[p.Event.Spec().Tiers[addOn.Tier].Name] = count
		}
	}
	return changed
}
