// Package spectest makes event descriptions for tests.
package spectest

import (
	"fmt"
	"slices"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Any generates a random event description with reserved seats, general admission, rows with their own tier, and
// allocations.
func Any(t *rapid.T) eventspec.Spec {
	name := rapid.StringMatching(`[a-zäß ]{1,20}`)
	s := eventspec.Spec{
		Name:         rapid.StringMatching(`[a-z0-9-]{1,64}`).Draw(t, "name"),
		Organization: rapid.StringMatching(`[a-z0-9-]{0,64}`).Draw(t, "organization"),
		Title:        rapid.StringMatching(`[A-Za-zéø ]{0,32}`).Draw(t, "title"),
		Currency:     holdfast.Currency(rapid.StringMatching(`[a-z]{3}|omr`).Draw(t, "currency")),
		HoldRules: eventspec.HoldRules{
			HoldTTLMs:     rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "ttl"),
			PayWindowMs:   rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "pay window"),
			ExtensionMs:   rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "extension"),
			CoolDownMs:    rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "cool-down"),
			SeatsPerHold:  rapid.Uint8Max(holdfast.UnitsPerHoldMax).Draw(t, "per hold"),
			SeatsPerBuyer: rapid.Uint16().Draw(t, "per buyer"),
			NoOrphans:     rapid.Bool().Draw(t, "no orphans"),
			ManyOpenHolds: rapid.Bool().Draw(t, "many"),
			SkipCoolDown:  rapid.Bool().Draw(t, "skip"),
			NoExtension:   rapid.Bool().Draw(t, "no extension"),
		},
	}
	for _, n := range rapid.SliceOfNDistinct(name, 1, 6, rapid.ID).Draw(t, "tiers") {
		s.Tiers = append(s.Tiers, eventspec.Tier{
			Name:         n,
			PriceMinor:   rapid.Int64Range(0, eventspec.PriceMinorMax).Draw(t, "price"),
			PerPersonMax: rapid.Uint8Max(holdfast.UnitsPerHoldMax).Draw(t, "per person"),
		})
	}
	tier := rapid.Custom(func(t *rapid.T) holdfast.TierIndex {
		return holdfast.TierIndex(rapid.IntRange(0, len(s.Tiers)-1).Draw(t, "tier"))
	})
	for _, n := range rapid.SliceOfNDistinct(name, 1, 4, rapid.ID).Draw(t, "sections") {
		sec := eventspec.Section{Name: n, Tier: eventspec.TierOf(tier.Draw(t, "section tier"))}
		if rapid.Bool().Draw(t, "general") {
			sec.Capacity = rapid.Uint32Range(1, 1000).Draw(t, "places")
		} else {
			for _, label := range rapid.SliceOfNDistinct(name, 1, 4, rapid.ID).Draw(t, "rows") {
				row := eventspec.Row{Label: label, Seats: rapid.Uint16Range(1, eventspec.RowSeatsMax).Draw(t, "seats")}
				row.First = rapid.Uint16Range(0, uint16(0x10000-int(row.Seats))).Draw(t, "first")
				if rapid.Bool().Draw(t, "own tier") {
					row.Tier = eventspec.TierOf(tier.Draw(t, "row tier"))
				}
				if rapid.Bool().Draw(t, "labels") {
					row.Seats = min(row.Seats, 40)
					row = anyPlan(t, row, tier)
				}
				sec.Rows = append(sec.Rows, row)
			}
		}
		s.Sections = append(s.Sections, sec)
	}
	for _, n := range rapid.SliceOfNDistinct(name, 0, 3, rapid.ID).Draw(t, "allocations") {
		if n == "public" {
			continue
		}
		a := eventspec.Allocation{Name: n}
		for range rapid.IntRange(0, 3).Draw(t, "spans") {
			if sp := span(t, &s); apart(sp, append(s.Allocations, a)) {
				a.Spans = append(a.Spans, sp)
			}
		}
		s.Allocations = append(s.Allocations, a)
	}
	accessible(t, &s)
	for range rapid.IntRange(0, 2).Draw(t, "shapes") {
		s.Shapes = append(s.Shapes, eventspec.Shape{
			Text:   name.Draw(t, "shape"),
			Points: points(t, rapid.IntRange(1, 9).Draw(t, "corners")),
		})
	}
	s.Queue = queueRules(t)
	phases(t, &s)
	s.PaymentRules = paymentRules(t)
	s.Details = details(t)
	text := rapid.StringMatching(`[A-Za-zäß ]{0,60}`)
	if rapid.Bool().Draw(t, "seller") {
		s.Seller = eventspec.Seller{Name: text.Draw(t, "seller's name"), Address: text.Draw(t, "seller's address"),
			TaxID: text.Draw(t, "tax id"), PayTo: text.Draw(t, "pay to"), InvoiceDays: rapid.Uint8().Draw(t, "invoice days")}
		s.Seller.InvoiceYears = s.Seller.InvoiceDays / 8
	}
	s.Embed = rapid.SampledFrom([][]string{nil, {"any"}, {"https://*.a.example", "http://b.example:81"}}).
		Draw(t, "embed")
	s.Prices = prices(t, len(s.Tiers))
	addOns(t, &s)
	if holdfast.CurrencyDecimals(s.Currency) == 3 && s.PaymentRules.Enabled() {
		chargeable(&s)
	}
	priceRange(&s)
	if c := &s.PaymentRules; c.AllowInvoices && c.MinimumTotalMinor > 0 {
		c.Donations = eventspec.Donations{MaxMinor: c.MinimumTotalMinor, Purpose: c.FeeName}
	}
	localTimes(t, &s)
	removed(t, &s)
	s.Status = eventspec.Status(rapid.Uint8Max(4).Draw(t, "stage"))
	for _, h := range []*eventspec.Handover{&s.Transfers, &s.Resale, &s.Exchanges} {
		h.Enabled = rapid.Bool().Draw(t, "on")
		h.HoursBefore = rapid.Uint16Max(eventspec.HoursBeforeMax).Draw(t, "hours")
	}
	s.CodesHoursBefore = rapid.Uint16Max(eventspec.HoursBeforeMax).Draw(t, "codes")
	s.WaitlistOfferMs = rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "offer")
	if from := rapid.Int64Range(0, eventspec.InstantMsMax).Draw(t, "postponed"); from != 0 &&
		from != s.Details.Starts.UnixMs {
		s.Postponed = eventspec.Postponement{
			FromMs:        from,
			RefundUntilMs: rapid.Int64Range(0, eventspec.InstantMsMax).Draw(t, "refunds"),
			FirstMs:       rapid.Int64Range(0, eventspec.InstantMsMax).Draw(t, "first start"),
			FromDayOnly:   from%2 == 0,
		}
	}
	s.Personalized = rapid.Bool().Draw(t, "personalized")
	if s.Personalized {
		s.DoorStaff = []string{"steward@example.org"}
	}
	s.HideStock = rapid.Bool().Draw(t, "hidden stock")
	days(t, &s)
	if rapid.Bool().Draw(t, "ids") {
		s = s.WithIDs(eventspec.Stored{})
	}
	if rapid.IntRange(0, 15).Draw(t, "filled") == 9 { // rarely, because it is expensive; rapid prefers the ends of a range
		fillPlainFields(t, &s)
	}
	return s
}

// paymentRules randomly generates payment rules, or none.
func paymentRules(t *rapid.T) (c eventspec.PaymentRules) {
	c.Mode = holdfast.PaymentMode(rapid.Uint8Max(2).Draw(t, "mode"))
	if c.Mode == 0 {
		return c
	}
	price := rapid.Int64Range(0, eventspec.PriceMinorMax)
	c.Account = rapid.StringMatching(`[a-z_0-9]{1,64}`).Draw(t, "account")
	c.FeeName = rapid.StringMatching(`[A-Z a-z]{0,64}`).Draw(t, "fee name")
	c.FeePerUnitMinor = price.Draw(t, "fee per unit")
	c.FeePerOrderMinor = price.Draw(t, "fee per order")
	c.MinimumTotalMinor = price.Draw(t, "least")
	c.FeeBps = rapid.Uint16Max(eventspec.BpsMax).Draw(t, "fee")
	c.TaxBps = rapid.Uint16Max(eventspec.BpsMax).Draw(t, "tax")
	c.KeepFees = rapid.Bool().Draw(t, "keep")
	c.TaxIncluded = rapid.Bool().Draw(t, "included")
	for _, rate := range []*eventspec.OwnRate{&c.FeeTax, &c.AddOnTax} {
		rate.Set = rapid.Bool().Draw(t, "own rate")
		if rate.Set {
			rate.Bps = rapid.Uint16Max(eventspec.BpsMax).Draw(t, "rate")
		}
	}
	if rapid.IntRange(0, 4).Draw(t, "tax free") == 4 {
		c.TaxFree = true
		c.TaxBps = 0
		c.TaxIncluded = false
		c.FeeTax = eventspec.OwnRate{}
		c.AddOnTax = eventspec.OwnRate{}
	}
	c.AllowInvoices = rapid.Bool().Draw(t, "invoices")
	c.PayAgainMs = rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "pay again")
	c.Methods = [][]string{nil, {"card"}, {"paypal", "ideal"}}[c.PayAgainMs%3]
	c.AutoCaptureWindowMs = rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "at once")
	for i := range rapid.IntRange(0, 4).Draw(t, "promos") {
		p := eventspec.Promo{Code: holdfast.PromoCode{byte(i + 1)}, UsesMax: rapid.Uint32().Draw(t, "uses")}
		if rapid.Bool().Draw(t, "percent") {
			p.Bps = rapid.Uint16Range(1, eventspec.BpsMax).Draw(t, "bps")
		} else {
			p.AmountMinor = rapid.Int64Range(1, eventspec.PriceMinorMax).Draw(t, "off")
		}
		c.Promos = append(c.Promos, p)
	}
	return c
}

// addOns randomly adds a parking add-on and checkout questions to s, and makes some price types require an access code.
func addOns(t *rapid.T, s *eventspec.Spec) {
	if rapid.Bool().Draw(t, "add-on") {
		s.AddAddOn("parking in the yard behind the house", 800, rapid.Uint32Range(1, 99).Draw(t, "stock"),
			rapid.Uint8Range(1, 63).Draw(t, "per order"))
	}
	for i := 1; i < len(s.Prices.Types); i++ {
		s.Prices.Types[i].NeedsCode = rapid.Bool().Draw(t, "needs code")
		s.Prices.Types[i].Removed = s.Prices.Types[i].NeedsCode && rapid.Bool().Draw(t, "type removed")
	}
	s.Tiers[0].Removed = rapid.Bool().Draw(t, "tier removed")
	s.Tiers[0].Description = rapid.SampledFrom([]string{"", "Entry on all days"}).Draw(t, "about the tier")
	for _, name := range rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z]{1,9}`), 0, 3, rapid.ID).Draw(t, "questions") {
		q := eventspec.Question{
			Name:      name,
			Label:     name + "?",
			Kind:      eventspec.QuestionKind(rapid.Uint8Max(2).Draw(t, "kind")),
			PerTicket: rapid.Bool().Draw(t, "per ticket"),
			Required:  rapid.Bool().Draw(t, "required"),
			URL:       rapid.StringMatching(`(https://[a-z]{1,9})?`).Draw(t, "url"),
		}
		if q.Kind == eventspec.AskChoice {
			q.Choices = []string{name, "Other"}
		}
		if rapid.Bool().Draw(t, "question removed") {
			s.RemovedQuestions = append(s.RemovedQuestions, q)
		} else {
			s.Questions = append(s.Questions, q)
		}
	}
}

// days may give an event that has an end one day and an entrance.
func days(t *rapid.T, s *eventspec.Spec) {
	d := &s.Details
	if !d.Starts.IsSet() || d.Ends.UnixMs <= d.Starts.UnixMs || !rapid.Bool().Draw(t, "days") {
		return
	}
	s.Days = []eventspec.Day{{Name: "Friday", Starts: d.Starts, Ends: d.Ends}}
	if !s.HasSeats() {
		s.Days[0].Capacity = rapid.Uint32Max(99).Draw(t, "places of the day")
	}
	if rapid.Bool().Draw(t, "changed days") {
		s.Days[0].FirstName = "Opening"
		s.CalledOff = []eventspec.Day{{Name: "Thursday", Starts: d.Starts, Ends: d.Ends}}
	}
	s.Sections[0].FollowsDays = s.Sections[0].General()
	s.Entrances = []string{"North"}
	if s.Days[0].FirstName != "" {
		s.RenamedEntrances = []eventspec.RenamedEntrance{{Name: "North", ID: "Gate", FormerNames: []string{"Gate"}}}
		s.Sections[0].ID = "First section"
	}
	last := &s.Tiers[len(s.Tiers)-1]
	if !last.Removed {
		last.Days = 1
		last.Entrances = rapid.Uint32Max(1).Draw(t, "entrances")
	}
}

// removed randomly picks some of the event's seats and standing tickets, and marks them as removed from the event.
func removed(t *rapid.T, s *eventspec.Spec) {
	for i := range s.Sections {
		sec := &s.Sections[i]
		if sec.General() && rapid.Bool().Draw(t, "fewer places") {
			s.Removed = append(s.Removed, eventspec.Removal{
				Section: holdfast.SectionIndex(i),
				Units:   rapid.Uint32Range(1, sec.Capacity).Draw(t, "places removed"),
			})
		}
		for j := range sec.Rows {
			if rapid.IntRange(0, 3).Draw(t, "row removed") == 0 {
				s.Removed = append(s.Removed, eventspec.Removal{
					Section: holdfast.SectionIndex(i),
					Row:     uint16(j),
					Units:   uint32(sec.Rows[j].Seats),
				})
			} else if row := &sec.Rows[j]; row.Seats < 50 && rapid.Bool().Draw(t, "first seat removed") {
				row.Placements = []eventspec.Placement{{Removed: true}}
				for n := range row.Seats - 1 {
					row.Placements = append(row.Placements, eventspec.Placement{Position: n, Aisle: n == 1})
				}
			}
		}
	}
}

// localTimes may give the event a random time zone, and then also adds local times to its schedule.
func localTimes(t *rapid.T, s *eventspec.Spec) {
	s.TimeZone.Name = rapid.StringMatching(`([A-Z][a-z]{1,9}/[A-Z][a-z]{1,9})?`).Draw(t, "time zone")
	if s.TimeZone.Name == "" {
		return
	}
	s.TimeZone.Release = rapid.StringMatching(`(20[0-9]{2}[a-z])?`).Draw(t, "release")
	for _, f := range s.TimeFields() {
		if *f.UnixMs != 0 {
			*f.Local = rapid.StringMatching(`(20[0-9]{2}-0[1-9]-1[0-9] 1[0-9]:[0-5][0-9](:[0-5][0-9])?)?`).
				Draw(t, f.Field)
		}
	}
}

// anyPlan returns the row with random seat labels, aisles, tiers and positions.
func anyPlan(t *rapid.T, row eventspec.Row, tier *rapid.Generator[holdfast.TierIndex]) eventspec.Row {
	seats := row.SeatList()
	for i := range seats {
		seats[i].Label += rapid.SampledFrom([]string{"", "", "A"}).Draw(t, "suffix")
		seats[i].RestrictedView = rapid.IntRange(0, 9).Draw(t, "view") == 0
		seats[i].Blocked = seats[i].RestrictedView && i%2 == 1
		seats[i].Aisle = i > 0 && rapid.IntRange(0, 9).Draw(t, "aisle") == 0
		if rapid.IntRange(0, 9).Draw(t, "seat tier") == 0 {
			seats[i].Tier = eventspec.TierOf(tier.Draw(t, "seat tier"))
		}
	}
	row = eventspec.NewRow(row.Label, row.Tier, seats)
	if rapid.Bool().Draw(t, "drawn") {
		row.Points = points(t, len(seats))
	}
	return row
}

func points(t *rapid.T, n int) []eventspec.Point {
	coordinate := rapid.Int32Range(-eventspec.CoordinateMax, eventspec.CoordinateMax)
	all := make([]eventspec.Point, n)
	for i := range all {
		all[i] = eventspec.Point{X: coordinate.Draw(t, "x"), Y: coordinate.Draw(t, "y")}
	}
	return all
}

// accessible sometimes marks the first allocation as the one for wheelchair users.
func accessible(t *rapid.T, s *eventspec.Spec) {
	if len(s.Allocations) == 0 || rapid.Bool().Draw(t, "no accessible seats") {
		return
	}
	s.Accessible = eventspec.Accessible{
		Allocation:     1,
		Release:        eventspec.ReleaseScope(rapid.Uint8Max(3).Draw(t, "release")),
		SpacesPerOrder: rapid.Uint8Max(holdfast.UnitsPerHoldMax).Draw(t, "spaces per order"),
	}
	for _, span := range s.Allocations[0].Spans {
		if sec := &s.Sections[span.Section]; !sec.General() {
			row := &sec.Rows[span.Row]
			seats := row.SeatList()
			seats[span.First].Access = eventspec.WheelchairSpace
			seats[span.Last].Access = eventspec.CompanionSeat
			points := row.Points
			*row = eventspec.NewRow(row.Label, row.Tier, seats)
			row.Points = points
		}
	}
}

// prices randomly generates price types and early-bird prices, or none.
func prices(t *rapid.T, tiers int) (p eventspec.Prices) {
	amounts := func(n int) []int64 {
		return rapid.SliceOfN(rapid.Int64Range(0, eventspec.PriceMinorMax), n, n).Draw(t, "prices")
	}
	for i, name := range rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z]{1,20}`), 0, 3, rapid.ID).Draw(t, "price types") {
		one := eventspec.PriceType{Name: name}
		if i > 0 {
			one.PerOrderMax = rapid.Uint8Max(holdfast.UnitsPerHoldMax).Draw(t, "per order")
			one.TierMinor = amounts(tiers)
		}
		p.Types = append(p.Types, one)
	}
	for range rapid.IntRange(0, 2).Draw(t, "price steps") {
		p.Steps = append(p.Steps, eventspec.PriceStep{
			Name: "early",
			Tier: eventspec.TierOf(holdfast.TierIndex(rapid.IntRange(0, tiers-1).Draw(t, "tier"))),
			Until: eventspec.LocalTime{
				UnixMs: rapid.Int64Range(1, eventspec.InstantMsMax).Draw(t, "until"),
			},
			Seats:     rapid.Uint32().Draw(t, "seats"),
			TypeMinor: amounts(max(1, len(p.Types))),
		})
	}
	return p
}

// priceRange lets buyers choose the price of the first tier, if that is an even one.
func priceRange(s *eventspec.Spec) {
	hasSteps := slices.ContainsFunc(s.Prices.Steps, func(step eventspec.PriceStep) bool { return step.Tier.Index() == 0 })
	if tier := &s.Tiers[0]; tier.PriceMinor > 0 && tier.PriceMinor%2 == 0 && !hasSteps {
		tier.Range = eventspec.PriceRange{MinMinor: tier.PriceMinor / 20 * 10, MaxMinor: tier.PriceMinor}
	}
}

// chargeable adjusts the prices for currencies with three decimals: card networks require totals that end in 0.
func chargeable(s *eventspec.Spec) {
	tenfold := func(minor *int64) { *minor -= *minor % 10 }
	for i := range s.Tiers {
		tenfold(&s.Tiers[i].PriceMinor)
	}
	for _, one := range s.Prices.Types {
		for i := range one.TierMinor {
			tenfold(&one.TierMinor[i])
		}
	}
	for _, step := range s.Prices.Steps {
		for i := range step.TypeMinor {
			tenfold(&step.TypeMinor[i])
		}
	}
	c := &s.PaymentRules
	tenfold(&c.FeePerUnitMinor)
	tenfold(&c.FeePerOrderMinor)
	c.FeeBps = 0
	c.TaxIncluded = c.TaxIncluded || c.TaxRates() != eventspec.TaxRates{}
	for i := range c.Promos {
		c.Promos[i].Bps = 0
		c.Promos[i].AmountMinor = max(c.Promos[i].AmountMinor-c.Promos[i].AmountMinor%10, 10)
	}
}

func span(t *rapid.T, s *eventspec.Spec) eventspec.Span {
	at := rapid.IntRange(0, len(s.Sections)-1).Draw(t, "section")
	sp := eventspec.Span{Section: holdfast.SectionIndex(at)}
	size := s.Sections[at].Capacity
	if rows := s.Sections[at].Rows; len(rows) > 0 {
		sp.Row = uint16(rapid.IntRange(0, len(rows)-1).Draw(t, "row"))
		size = uint32(rows[sp.Row].Seats)
	}
	sp.First = rapid.Uint32Max(size-1).Draw(t, "from")
	sp.Last = rapid.Uint32Range(sp.First, size-1).Draw(t, "to")
	return sp
}

// apart reports whether the seat range sp overlaps none of the allocations.
func apart(sp eventspec.Span, allocations []eventspec.Allocation) bool {
	for _, a := range allocations {
		for _, other := range a.Spans {
			if sp.Section == other.Section && sp.Row == other.Row && sp.First <= other.Last && other.First <= sp.Last {
				return false
			}
		}
	}
	return true
}

// phases adds random sale phases to s, and gives its allocations random owners and release dates.
func phases(t *rapid.T, s *eventspec.Spec) {
	at := rapid.Int64Range(1, 1<<40)
	for i := range s.Allocations {
		a := &s.Allocations[i]
		a.Owner = rapid.StringMatching(`[A-Z]{0,4}`).Draw(t, "owner")
		if i+1 != int(s.Accessible.Allocation) {
			a.Release.UnixMs = rapid.SampledFrom([]int64{0, 1, 1 << 41}).Draw(t, "release")
		}
	}
	if rapid.Bool().Draw(t, "without phases") {
		return
	}
	s.Queue.OpensMs = 0
	s.Queue.DrawMs = 0
	s.Queue.SaleMs = 0
	s.Queue.Beacon.Round = 0
	end := int64(eventspec.DurationMsMax)
	for _, name := range rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z]{1,9}`), 1, 4, rapid.ID).Draw(t, "phases") {
		p := eventspec.Phase{
			Name:           name,
			SeatsPerOrder:  rapid.Uint8Max(64).Draw(t, "per order"),
			SeatsPerPerson: rapid.Uint16().Draw(t, "per person"),
		}
		p.WaitingRoom = s.Queue.Enabled && rapid.Bool().Draw(t, "waiting room")
		if p.WaitingRoom {
			p.JoinLeadMs = rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "join")
		}
		p.Opens.UnixMs = end + eventspec.DurationMsMax + at.Draw(t, "opens")
		end = p.Opens.UnixMs + at.Draw(t, "closes")
		if rapid.Bool().Draw(t, "has an end") {
			p.Closes.UnixMs = end
		}
		p.Audience = rapid.SampledFrom([]eventspec.Audience{eventspec.ForEveryone, eventspec.ForCodes}).
			Draw(t, "audience")
		if s.Queue.Identity == eventspec.ByLink &&
			rapid.Bool().Draw(t, "addresses") {
			p.Audience = eventspec.ForAddresses
			for i := range rapid.IntRange(1, 3).Draw(t, "count") {
				p.Addresses = append(p.Addresses, holdfast.AccessCode{byte(i + 1)})
			}
		} else if s.Queue.Identity == eventspec.ByLink && rapid.Bool().Draw(t, "attendees") {
			p.Audience = eventspec.ForAttendees
			p.AttendedBefore = "2027-01-31"
		}
		for a := range holdfast.AllocationIndex(1 + len(s.Allocations)) {
			if accessible := a != holdfast.Public &&
				a == s.Accessible.Allocation; !accessible &&
				rapid.Bool().Draw(t, "on sale") {
				p.Allocations = append(p.Allocations, a)
			}
		}
		if !p.WaitingRoom && s.Units() <= eventspec.BallotUnitsMax && rapid.Bool().Draw(t, "ballot") {
			p.Ballot = ballotRules(t, p.Opens.UnixMs, end)
		}
		s.Phases = append(s.Phases, p)
	}
}

// ballotRules generates a ballot that is drawn between two times, or the zero value if they are too close.
func ballotRules(t *rapid.T, opensMs, endsMs int64) (b eventspec.BallotRules) {
	if endsMs-opensMs < 2 {
		return b
	}
	b.Closes.UnixMs = rapid.Int64Range(opensMs+1, endsMs-1).Draw(t, "ballot closes")
	longest := min(endsMs-1-b.Closes.UnixMs, eventspec.BallotDrawDelayMsMax)
	b.DrawDelayMs = rapid.Uint32Max(uint32(longest)).Draw(t, "draw after")
	b.PayWithinMs = rapid.Uint32Max(eventspec.BallotPayWithinMsMax).Draw(t, "pay within")
	if rapid.Bool().Draw(t, "ballot's beacon") {
		b.Beacon = holdfast.Quicknet()
	}
	return b
}

func details(t *rapid.T) (d eventspec.Details) {
	if rapid.Bool().Draw(t, "without details") {
		return d
	}
	text := rapid.StringMatching(`[A-Za-zäß ]{0,60}`)
	d = eventspec.Details{
		Show:        text.Draw(t, "show"),
		Description: rapid.StringMatching(`[a-zé\n]{0,300}`).Draw(t, "description"),
		Venue:       eventspec.Venue{Name: text.Draw(t, "venue"), Address: text.Draw(t, "address")},
		Performers: rapid.SliceOfN(rapid.StringMatching(`[A-Z][a-z]{0,9}`), 0, eventspec.PerformersMax).
			Draw(t, "performers"),
	}
	if len(d.Performers) == 0 {
		d.Performers = nil
	}
	if rapid.Bool().Draw(t, "image") {
		d.Image = eventspec.Image{
			Hash:   [32]byte{1},
			Width:  rapid.Uint16Min(1).Draw(t, "width"),
			Height: rapid.Uint16Min(1).Draw(t, "height"),
		}
	}
	if rapid.Bool().Draw(t, "contact") {
		d.Contact = eventspec.Contact{Name: text.Draw(t, "contact name"), Email: "tickets@example.org"}
	}
	if rapid.Bool().Draw(t, "times") {
		at := rapid.Int64Range(1, eventspec.InstantMsMax-2).Draw(t, "doors")
		d.Doors = eventspec.LocalTime{
			UnixMs: at,
		}
		d.Starts = eventspec.LocalTime{
			UnixMs: at + 1,
		}
		d.Ends = eventspec.LocalTime{
			UnixMs: at + 2,
		}
	}
	return d
}

// queueRules generates random valid rules for a waiting room, or the zero value for an event without one.
func queueRules(t *rapid.T) (l eventspec.QueueRules) {
	if !rapid.Bool().Draw(t, "line") {
		return l
	}
	last := int64(0)
	instant := func(label string) int64 {
		ms := rapid.Int64Range(last, eventspec.InstantMsMax).Draw(t, label)
		if rapid.Bool().Draw(t, "manually") {
			return 0
		}
		last = ms
		return ms
	}
	l = eventspec.QueueRules{
		Enabled:       true,
		OpensMs:       instant("opens"),
		DrawMs:        instant("draw"),
		SaleMs:        instant("sale"),
		Ceiling:       rapid.Uint32Max(eventspec.CeilingMax).Draw(t, "ceiling"),
		RatePerSecond: rapid.Uint32Max(eventspec.RateMax).Draw(t, "rate"),
		SessionMs:     rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "session"),
		IdleMs:        rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "idle"),
		CallMs:        rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "call"),
		OfferMs:       rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "offer"),
		Identity:      eventspec.Identity(rapid.Uint8Max(3).Draw(t, "who")),
		Challenge:     eventspec.Challenge(rapid.Uint8Max(2).Draw(t, "challenge")),
		Unweighted:    rapid.Bool().Draw(t, "unweighted"),
	}
	if l.Challenge == eventspec.ChallengeWork {
		l.WorkBits = rapid.Uint8Range(1, eventspec.WorkBitsMax).Draw(t, "work")
	}
	if rapid.Bool().Draw(t, "beacon") {
		key := [32]byte(rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t, "beacon key"))
		key[0] |= 1
		l.FallbackMs = rapid.Uint32Max(eventspec.DurationMsMax).Draw(t, "fallback")
		l.Beacon = holdfast.Beacon{
			Kind:      holdfast.BeaconChain,
			PublicKey: key,
			GenesisMs: rapid.Int64Range(1, eventspec.InstantMsMax).Draw(t, "genesis"),
			PeriodMs:  rapid.Uint32Range(eventspec.BeaconPeriodMsMin, eventspec.DurationMsMax).Draw(t, "period"),
			Round:     rapid.Uint64Max(eventspec.BeaconRoundMax).Draw(t, "round"),
		}
		if rapid.Bool().Draw(t, "quicknet") {
			l.Beacon = holdfast.Quicknet()
		}
		if l.Beacon.Round != 0 && l.Beacon.RoundTimeMs(l.Beacon.Round) <= l.DrawMs {
			l.Beacon.Round = 0
		}
	} else {
		l.NoBeacon = l.Identity == eventspec.ByLink // in some of the rules without a beacon
	}
	return l
}

// Wide returns an event spec with the given number of one-seat rows. The first `spans` rows are reserved in an
// allocation, each as a separate range.
func Wide(spans, rows int) eventspec.Spec {
	s := eventspec.Spec{
		Name:     "wide",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "t"}},
		Sections: []eventspec.Section{{Name: "s", Tier: eventspec.TierOf(0)}},
	}
	for i := range rows {
		s.Sections[0].Rows = append(s.Sections[0].Rows, eventspec.Row{Label: fmt.Sprint(i), Seats: 1})
	}
	if spans > 0 {
		s.Allocations = []eventspec.Allocation{{Name: "a"}}
		for i := range spans {
			s.Allocations[0].Spans = append(s.Allocations[0].Spans, eventspec.Span{Row: uint16(i)})
		}
	}
	return s
}

// Priced returns an event with payment rules that include fees, tax and promotions.
func Priced() eventspec.Spec {
	s := Wide(1, 1)
	s.PaymentRules = eventspec.PaymentRules{
		Mode:                holdfast.ModeTest,
		Account:             "acct_1",
		FeePerUnitMinor:     1,
		FeePerOrderMinor:    2,
		FeeBps:              3,
		KeepFees:            true,
		TaxBps:              4,
		MinimumTotalMinor:   5,
		PayAgainMs:          6,
		AutoCaptureWindowMs: 7,
		Methods:             []string{"paypal", "card"},
		AllowInvoices:       true,
		Promos: []eventspec.Promo{
			{Code: holdfast.PromoCode{8}, Bps: 9, UsesMax: 10},
			{Code: holdfast.PromoCode{9}, AmountMinor: 11},
		},
	}
	return s
}
