package refmodel

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file generates events and changes to them ("draw" means to choose at random). Events are small so that buyers
// compete for seats, and their timeouts are short so that holds expire. The wall clock advances by a few seconds in a
// run, so scheduled times are close together.

// The events have the same names for their tiers, add-ons and price types, but each in another order.
var (
	tierNames      = []string{"stalls", "circle", "box"}
	addOnNames     = []string{"parking", "programme", "dinner"}
	priceTypeNames = []string{"adult", "child", "student"}
	timeZones      = []string{"Europe/London", "Asia/Kolkata", "America/St_Johns"}
)

// nameAt returns the name for a place in a list. The event's first tier says with which of the names its lists begin.
// So an edit finds the same name for the same place, which the model needs.
func nameAt(s *eventspec.Spec, names []string, place int) string {
	if place >= len(names) {
		return fmt.Sprint(place)
	}
	return names[(max(slices.Index(tierNames, s.Tiers[0].Name), 0)+place)%len(names)]
}

// drawSpec returns an event that has most features at once. Events with odd ids belong to one organization and the
// others to a second. irregular_test.go lists in what two events differ.
func drawSpec(t *dice, id holdfast.EventID) eventspec.Spec {
	s := eventspec.Spec{
		Name:            fmt.Sprint("gala-", uint32(id)),
		Organization:    []string{"north", "south"}[id%2],
		Title:           fmt.Sprint("Gala ", uint32(id)),
		Currency:        []holdfast.Currency{one[holdfast.Currency](t, "currency", "gbp", "jpy"), "eur"}[id%2],
		TimeZone:        eventspec.TimeZone{Name: timeZones[id%3]},
		Seller:          drawSeller(t),
		Tiers:           []eventspec.Tier{{Name: tierNames[id%3], PriceMinor: drawPrice(t)}},
		HoldRules:       drawRules(t),
		WaitlistOfferMs: one[uint32](t, "offer", 0, 2000),
		Transfers:       drawHandover(t),
		Resale:          drawHandover(t),
		Personalized:    often(t, "personalized", 1, 8),
		Exchanges:       drawHandover(t),
	}
	for range between(t, "more tiers", 1, 2) {
		addTier(t, &s)
	}
	for range between(t, "sections", 2, 3) {
		addSection(t, &s)
	}
	s.Allocations = drawAllocations(t, &s)
	if often(t, "wheelchair spaces", 1, 2) {
		addWheelchairSpaces(t, &s)
	}
	s.Queue = drawQueueRules(t)
	for range one(t, "price types", 0, 2, 3, 3) {
		addPriceType(t, &s)
	}
	s.Prices.Steps = drawSteps(t, &s)
	drawPriceRange(t, &s)
	drawPhases(t, &s)
	for i := range one(t, "add_ons", 0, 1, 2, 2, 3) {
		stock := between[uint32](t, "stock", 1, 8)
		s.AddAddOn(nameAt(&s, addOnNames, i), drawPrice(t), stock, one[uint8](t, "per order", 2, 3))
	}
	if often(t, "tickets after the add-ons", 1, 3) {
		addTier(t, &s)
		s.Sections = append(s.Sections, eventspec.Section{Name: t.newName(),
			Capacity: between[uint32](t, "places", 1, 5),
			Tier:     eventspec.TierOf(holdfast.TierIndex(len(s.Tiers) - 1))})
	}
	if often(t, "payment rules", 4, 5) {
		s.PaymentRules = drawPaymentRules(t, s.Organization)
	}
	s.Status = one(t, "status", eventspec.StatusUnset, eventspec.StatusPublished, eventspec.StatusDraft)
	drawDetails(t, &s)
	if err := s.Validate(); err != nil {
		t.Fatalf("the generator made an invalid event: %v", err)
	}
	return s
}

// drawDetails gives the event an image and a date.
func drawDetails(t *dice, s *eventspec.Spec) {
	s.Details.Image = eventspec.Image{Hash: sha256.Sum256(drawImage(t)), Width: 1, Height: 1}
	s.Details.Venue.Name = one(t, "venue", "Hall", "Hall", "Tent", "")
	s.Details.Performers = one(t, "performers", []string{"Ann"}, []string{"Ann", "Bob"})
	if !s.Details.Starts.IsSet() || often(t, "another date", 1, 4) {
		s.Details.Starts.UnixMs = t.wallMs + one[int64](t, "starts", 1500, 3_600_000, 3_600_000, 90*dayMs)
	}
	s.Details.Ends.UnixMs = s.Details.Starts.UnixMs + one[int64](t, "ends", 300, 600)
}

func drawSeller(t *dice) eventspec.Seller {
	return eventspec.Seller{Name: one(t, "seller", "", "Gala Ltd"), Address: t.newName(), TaxID: t.newName(),
		PayTo: t.newName(), InvoiceDays: one[uint8](t, "days to pay", 0, 3, 40)}
}

func addTier(t *dice, s *eventspec.Spec) {
	s.Tiers = append(s.Tiers, eventspec.Tier{Name: nameAt(s, tierNames, len(s.Tiers)), PriceMinor: drawPrice(t),
		PerPersonMax: one[uint8](t, "per person", 0, 0, 0, 0, 0, 1, 2, 3)})
	for i := 1; i < len(s.Prices.Types); i++ {
		s.Prices.Types[i].TierMinor = append(s.Prices.Types[i].TierMinor, drawPrice(t))
	}
}

func drawImage(t *dice) []byte { return []byte{between[byte](t, "image", 1, 3)} }

// The promotion codes of events with payment rules, and one that no event has.
var (
	promoPercent = holdfast.PromoCode{1}
	promoAmount  = holdfast.PromoCode{2}
	promoFree    = holdfast.PromoCode{3}
	promoUnknown = holdfast.PromoCode{4}
)

var ownRates = []eventspec.OwnRate{{}, {Set: true}, {Set: true, Bps: 1925}, {Set: true, Bps: 2100}}

// modeOf has the accounts that are not in test mode.
var modeOf = map[string]holdfast.PaymentMode{"north": holdfast.ModeLive}

func drawPaymentRules(t *dice, account string) eventspec.PaymentRules {
	uses := func() uint32 { return one[uint32](t, "uses", 0, 1, 2) }
	return eventspec.PaymentRules{
		Mode: cmp.Or(modeOf[account], holdfast.ModeTest), Account: account,
		FeeName:             one(t, "name of the fees", "", "Booking fee", "Levy"),
		FeePerUnitMinor:     one[int64](t, "fee per ticket", 0, 0, 85, 151),
		FeePerOrderMinor:    one[int64](t, "fee per order", 0, 0, 120, 299),
		FeeBps:              one[uint16](t, "fee", 0, 333),
		KeepFees:            often(t, "keep fees", 1, 2),
		TaxBps:              one[uint16](t, "tax", 0, 700, 1925),
		FeeTax:              one(t, "tax on fees", ownRates...),
		AddOnTax:            one(t, "tax on add-ons", ownRates...),
		TaxIncluded:         often(t, "tax included", 1, 2),
		MinimumTotalMinor:   one[int64](t, "least", 0, 0, 1400),
		PayAgainMs:          one[uint32](t, "pay again", 0, 3000, 20_000),
		AutoCaptureWindowMs: one[uint32](t, "pay window", 0, 700, 3000),
		AllowInvoices:       often(t, "invoices", 3, 4),
		Donations:           eventspec.Donations{MaxMinor: one[int64](t.aside(), "largest donation", 0, 5000, 5000)},
		Promos: []eventspec.Promo{
			{Code: promoPercent, Bps: 1250, UsesMax: uses()},
			{Code: promoAmount, AmountMinor: one[int64](t, "off", 500, 1489), UsesMax: uses()},
			{Code: promoFree, Bps: eventspec.BpsMax, UsesMax: uses()},
		},
	}
}

// addWheelchairSpaces adds a section whose rows begin with wheelchair spaces and companion seats.
func addWheelchairSpaces(t *dice, s *eventspec.Spec) {
	section := eventspec.Section{Name: t.newName(), Tier: eventspec.TierOf(drawTier(t, s))}
	allocation := eventspec.Allocation{Name: "accessible"}
	access := map[rune]eventspec.SeatAccess{'w': eventspec.WheelchairSpace, 'c': eventspec.CompanionSeat}
	for r := range 2 {
		pattern := word(t, "row", "wc wcc. cwwc wcwc.. cw.")
		var seats []eventspec.Seat
		for i, kind := range pattern {
			seats = append(seats, eventspec.Seat{Label: fmt.Sprint(i + 1), Access: access[kind]})
		}
		section.Rows = append(section.Rows, eventspec.NewRow(fmt.Sprint(r), eventspec.TierRef{}, seats))
		allocation.Spans = append(allocation.Spans, eventspec.Span{Section: holdfast.SectionIndex(len(s.Sections)),
			Row: uint16(r), Last: uint32(len(strings.TrimRight(pattern, ".")) - 1)})
	}
	s.Sections = append(s.Sections, section)
	s.Allocations = append(s.Allocations, allocation)
	s.Accessible = eventspec.Accessible{Allocation: holdfast.AllocationIndex(len(s.Allocations)),
		Release: between(t, "release", eventspec.ReleaseVenue, eventspec.ReleaseNever)}
}

// invited are the email addresses that may buy in a phase for addresses.
var invited = []holdfast.AccessCode{{8}, {9}}

// drawPhases gives two of five events sale phases, and dates on which allocations are released.
func drawPhases(t *dice, s *eventspec.Spec) {
	s.Phases = nil
	if !often(t, "phases", 2, 5) {
		return
	}
	s.Queue.OpensMs = 0
	s.Queue.DrawMs = 0
	s.Queue.SaleMs = 0
	s.Queue.Beacon.Round = 0
	at := t.wallMs + one[int64](t, "begins", -600, -300, 0)
	for i := range between(t, "phases", 2, 3) {
		p := eventspec.Phase{Name: fmt.Sprint(i), SeatsPerOrder: one[uint8](t, "per order", 0, 0, 3),
			SeatsPerPerson: one[uint16](t, "per person", 0, 0, 5)}
		switch audience := word(t, "audience", "all all codes codes addresses"); {
		case audience == "codes":
			p.Audience = eventspec.ForCodes
		case audience == "addresses" && s.Queue.Identity == eventspec.ByLink:
			p.Audience = eventspec.ForAddresses
			p.Addresses = invited
		}
		p.WaitingRoom = s.Queue.Enabled && often(t, "waiting room", 2, 3)
		if p.WaitingRoom {
			p.JoinLeadMs = 200
		}
		p.Opens.UnixMs = at + one[int64](t, "opens", 200, 200, 400)
		at = p.Opens.UnixMs + one[int64](t, "closes", 300, 900, 1500)
		if often(t, "closes", 1, 2) {
			p.Closes.UnixMs = at
		}
		for a := range holdfast.AllocationIndex(1 + len(s.Allocations)) {
			if often(t, "on sale", 2, 3) && (a == holdfast.Public || a != s.Accessible.Allocation) {
				p.Allocations = append(p.Allocations, a)
			}
		}
		s.Phases = append(s.Phases, p)
	}
	for i := range s.Allocations {
		if i+1 != int(s.Accessible.Allocation) {
			s.Allocations[i].Release.UnixMs = one(t, "release", 0, t.wallMs+300, t.wallMs+1500)
		}
	}
}

// putEvent generates a change to an event, or a new event if the header names none.
func (d *driver) putEvent(t *dice, h command.Header, e *modelEvent) command.Command {
	if h.Event != e.id {
		h.Event = unknownEvent
		return &command.PutEvent{Header: h, ExpectedVersion: 1, Spec: drawSpec(t, h.Event)}
	}
	if len(d.events) < eventsPerRunMax && often(t, "new event", 1, 8) {
		return d.newEvent(t)
	}
	return &command.PutEvent{Header: h, ExpectedVersion: d.version(t, e), Spec: d.editedSpec(t, e),
		Confirm: often(t, "confirm", 3, 4)}
}

// editedSpec returns the organizer's latest file with one change, or now and then an older one.
func (d *driver) editedSpec(t *dice, e *modelEvent) eventspec.Spec {
	written := d.written[e.id]
	file := one(t, "file", written[len(written)-1], written[len(written)-1], one(t, "older", written...))
	spec := file.Clone()
	if !e.isDeleted() {
		spec.Details.Starts = e.spec.Details.Starts
		spec.Details.Ends = e.spec.Details.Ends
	}
	d.change(t, e, &spec)
	if spec.Validate() != nil {
		return file
	}
	return spec
}

// version returns the version of the event's spec, or now and then another.
func (d *driver) version(t *dice, e *modelEvent) uint32 {
	if often(t, "other version", 1, 10) {
		return between[uint32](t, "version", 1, 3)
	}
	return e.version
}

// change makes one change to s, which may leave it invalid.
func (d *driver) change(t *dice, e *modelEvent, s *eventspec.Spec) {
	if len(s.Days) > 0 { // the model knows no other change of a festival
		s.Days[below(t, "day", len(s.Days))].Capacity = between[uint32](t, "places", 3, 9)
		return
	}
	at := below(t, "changed section", len(s.Sections))
	section := &s.Sections[at]
	switch word(
		t,
		"change",
		`same title price price types steps rules rules allocations allocations tier section size size
		queue phases fees account details seller seller zone remove remove remove fewer-types not`,
	) {
	case "title":
		s.Title = one(t, "title", "", "Gala", "Great gala")
	case "price":
		s.Tiers[drawTier(t, s)].PriceMinor = drawPrice(t)
	case "rules":
		s.HoldRules = drawRules(t)
	case "allocations":
		if s.Accessible.Allocation == holdfast.Public {
			phases := s.Phases
			s.Phases = nil
			s.Allocations = drawAllocations(t, s)
			fitPhases(s, phases)
		}
	case "tier":
		addTier(t, s)
	case "types":
		addPriceType(t, s)
	case "steps":
		s.Prices.Steps = drawSteps(t, s)
	case "section":
		addSection(t, s)
	case "size":
		if section.General() {
			section.Capacity++
		} else {
			addRow(t, s, section)
		}
	case "queue":
		s.Queue = drawQueueRules(t)
		if e.spec.Queue.Enabled && often(t, "the same draw", 3, 4) {
			fresh := s.Queue.WithDefaults()
			s.Queue = e.spec.Queue
			s.Queue.Ceiling = fresh.Ceiling
			s.Queue.RatePerSecond = fresh.RatePerSecond
			s.Queue.IdleMs = fresh.IdleMs
			s.Queue.CallMs = fresh.CallMs
		}
		fitPhases(s, s.Phases)
	case "phases":
		drawPhases(t, s)
	case "fees":
		s.PaymentRules = drawPaymentRules(t, cmp.Or(s.PaymentRules.Account, s.Organization))
		s.PaymentRules.Promos = s.PaymentRules.Promos[:between(t, "promotions", 2, 3)]
	case "account":
		s.PaymentRules = one(t, "account", eventspec.PaymentRules{}, drawPaymentRules(t, "other"))
	case "details":
		drawDetails(t, s)
	case "seller":
		s.Seller = drawSeller(t)
	case "zone":
		s.TimeZone.Name = one(t, "time zone", timeZones...)
	case "remove":
		switch {
		case s.IsAddOn(holdfast.SectionIndex(at)), len(section.Rows) > 0 && len(section.Rows[0].Runs) > 0:
		case section.General():
			section.Capacity = between(t, "places", 1, section.Capacity)
		default:
			section.Rows = section.Rows[:len(section.Rows)-1]
		}
	case "fewer-types":
		s.Prices.Types = s.Prices.Types[:max(len(s.Prices.Types)-1, 0)]
		s.Prices.Steps = nil
	case "not":
		d.makeInvalid(t, s, section)
	}
}

// fitPhases sets the spec's sale phases, adjusting them so that they are valid with its current allocations and queue
// settings.
func fitPhases(s *eventspec.Spec, phases []eventspec.Phase) {
	s.Phases = slices.Clone(phases)
	if len(s.Phases) > 0 {
		s.Queue.OpensMs = 0
		s.Queue.DrawMs = 0
		s.Queue.SaleMs = 0
		s.Queue.Beacon.Round = 0
	}
	for i := range s.Phases {
		p := &s.Phases[i]
		p.Allocations = slices.DeleteFunc(slices.Clone(p.Allocations), func(a holdfast.AllocationIndex) bool {
			return int(a) > len(s.Allocations)
		})
		if len(p.Allocations) == 0 {
			p.Allocations = nil
		}
		if p.Audience == eventspec.ForAddresses && s.Queue.Identity != eventspec.ByLink {
			p.Audience = eventspec.ForCodes
			p.Addresses = nil
		}
		if !s.Queue.Enabled {
			p.WaitingRoom = false
			p.JoinLeadMs = 0
		}
	}
}

func addPriceType(t *dice, s *eventspec.Spec) {
	p := eventspec.PriceType{Name: nameAt(s, priceTypeNames, len(s.Prices.Types))}
	if len(s.Prices.Types) > 0 {
		p.PerOrderMax = one[uint8](t, "per order", 0, 1, 2)
		p.NeedsCode = often(t, "needs a code", 1, 3)
		for range s.Tiers {
			p.TierMinor = append(p.TierMinor, drawPrice(t))
		}
	}
	s.Prices.Types = append(s.Prices.Types, p)
	s.Prices.Steps = nil
}

func drawSteps(t *dice, s *eventspec.Spec) (steps []eventspec.PriceStep) {
	for range one(t, "price steps", 0, 1, 2, 3) {
		step := eventspec.PriceStep{
			Name:  "early",
			Tier:  eventspec.TierOf(drawTier(t, s)),
			Until: eventspec.LocalTime{UnixMs: one(t, "until", 0, t.wallMs+500, t.wallMs+2000)},
			Seats: one[uint32](t, "first seats", 0, 1, 3, 6),
		}
		if !step.Until.IsSet() && step.Seats == 0 {
			step.Seats = 2
		}
		for range s.PriceTypes() {
			step.TypeMinor = append(step.TypeMinor, drawPrice(t))
		}
		steps = append(steps, step)
	}
	return steps
}

// drawPriceRange sometimes lets buyers choose the price of a tier.
func drawPriceRange(t *dice, s *eventspec.Spec) {
	at := drawTier(t, s)
	hasSteps := slices.ContainsFunc(s.Prices.Steps, func(step eventspec.PriceStep) bool { return step.Tier.Index() == at })
	if tier := &s.Tiers[at]; tier.PriceMinor > 0 && !tier.AddOn && !hasSteps && often(t, "chosen price", 1, 2) {
		tier.Range = eventspec.PriceRange{MinMinor: one[int64](t, "minimum", 0, 30), MaxMinor: one[int64](t, "maximum", 2501, 4000)}
	}
}

func drawPrice(t *dice) int64 {
	return one[int64](t, "price", 0, 30, 1299, 1500, 2501)
}

func drawRules(t *dice) eventspec.HoldRules {
	return eventspec.HoldRules{
		HoldTTLMs:     one[uint32](t, "ttl", 0, 0, 200, 2500, 20_000),
		PayWindowMs:   one[uint32](t, "pay window", 0, 500, 3000),
		ExtensionMs:   one[uint32](t, "extension", 0, 1, 700),
		NoExtension:   often(t, "no extension", 1, 6),
		CoolDownMs:    one[uint32](t, "cool-down", 0, 1, 1000, 5000),
		SeatsPerHold:  one[uint8](t, "per hold", 0, 4, 64),
		SeatsPerBuyer: one[uint16](t, "per buyer", 0, 0, 4, 9),
		NoOrphans:     often(t, "no orphans", 1, 2),
		ManyOpenHolds: often(t, "many holds", 1, 2),
		SkipCoolDown:  often(t, "skip cool-down", 1, 2),
	}
}

func addSection(t *dice, s *eventspec.Spec) {
	section := eventspec.Section{Name: t.newName(), Tier: eventspec.TierOf(drawTier(t, s))}
	if often(t, "general", 1, 4) {
		section.Capacity = between[uint32](t, "places", 1, 9)
	} else {
		for range between(t, "rows", 2, 3) {
			addRow(t, s, &section)
		}
	}
	s.Sections = append(s.Sections, section)
}

func addRow(t *dice, s *eventspec.Spec, section *eventspec.Section) {
	row := eventspec.Row{Label: t.newName(), First: 1, Seats: between[uint16](t, "seats", 1, 9)}
	if often(t, "own tier", 1, 3) {
		row.Tier = eventspec.TierOf(drawTier(t, s))
	}
	section.Rows = append(section.Rows, row)
}

func drawTier(t *dice, s *eventspec.Spec) holdfast.TierIndex {
	return holdfast.TierIndex(below(t, "tier", len(s.Tiers)))
}

func drawAllocations(t *dice, s *eventspec.Spec) (allocations []eventspec.Allocation) {
	for i := range one(t, "allocations", 0, 1, 2, 2) {
		a := eventspec.Allocation{Name: fmt.Sprint(i)}
		for range between(t, "spans", 0, 3) {
			at := below(t, "section", len(s.Sections))
			span := eventspec.Span{Section: holdfast.SectionIndex(at)}
			size := s.Sections[at].Capacity
			if rows := s.Sections[at].Rows; len(rows) > 0 {
				span.Row = uint16(below(t, "row", len(rows)))
				size = uint32(rows[span.Row].Seats)
			}
			span.First = between(t, "from", 0, size-1)
			span.Last = between(t, "to", span.First, size-1)
			a.Spans = append(a.Spans, span)
		}
		allocations = append(allocations, a)
	}
	s.Allocations = allocations
	// The random seat ranges may overlap, which is invalid. Remove ranges from the end until the spec is valid.
	for s.Validate() != nil {
		last := &allocations[len(allocations)-1]
		if len(last.Spans) == 0 {
			allocations = allocations[:len(allocations)-1]
			s.Allocations = allocations
			continue
		}
		last.Spans = last.Spans[:len(last.Spans)-1]
		if len(last.Spans) == 0 {
			last.Spans = nil // an empty slice is decoded as nil, and the test compares with the decoded spec
		}
	}
	return allocations
}

// makeInvalid changes the spec in a way that may not be allowed for an existing event, such as renaming it.
func (d *driver) makeInvalid(t *dice, s *eventspec.Spec, section *eventspec.Section) {
	switch word(t, "not", "name organization currency tier tier removed") {
	case "name":
		s.Name = "other"
	case "organization":
		s.Organization = "other"
	case "currency":
		s.Currency = "usd"
	case "tier":
		section.Tier = eventspec.TierOf(drawTier(t, s))
	case "removed":
		s.Removed = []eventspec.Removal{{Units: s.Sections[0].Capacity}}
	}
}
