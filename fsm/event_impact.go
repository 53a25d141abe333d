package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file decides what a change of an event means for people who have tickets. Each impact needs the organizer's
// confirmation, and those that concern the visit are told to the buyers.

// impactsOf lists the impacts of replacing the event's description with next, which must keep the numbers of all sold
// seats and their price types.
func (s *state) impactsOf(e *event, next *eventspec.Spec) (impacts []view.Impact) {
	if e.spec.Status == eventspec.StatusCancelled {
		return nil
	}
	impacts = e.renamesOfTakenTickets(next)
	if !s.hasHolders(e) {
		return impacts
	}
	impacts = append(impacts, e.impactsOfAddedGames(next)...)
	add := func(applies bool, field string, notice holdfast.NotificationReason, format string, args ...any) {
		if applies {
			impacts = append(impacts, view.Impact{Field: field, Text: fmt.Sprintf(format, args...), Notice: notice})
		}
	}
	text := func(field, old, now string, notice holdfast.NotificationReason) {
		add(old != "" && old != now, field, notice, "%q becomes %q", old, now)
	}
	old := e.spec
	was := &e.spec.Details
	now := &next.Details
	text("venue.name", was.Venue.Name, now.Venue.Name, holdfast.NotificationVenueChanged)
	text("venue.address", was.Venue.Address, now.Venue.Address, holdfast.NotificationVenueChanged)
	text("venue.city", was.Venue.City, now.Venue.City, holdfast.NotificationVenueChanged)
	text("venue.time_zone", old.TimeZone.Name, next.TimeZone.Name, holdfast.NotificationEventChanged)
	add(timeChanges(was.Doors, now.Doors), "doors", holdfast.NotificationEventChanged, "the doors time changes")
	if now.Starts.AnnouncesTimeOf(was.Starts) {
		add(true, "starts", holdfast.NotificationEventChanged, "the start time is announced")
	} else {
		add(timeChanges(was.Starts, now.Starts), "starts", holdfast.NotificationEventChanged, "the start time changes")
	}
	add(timeChanges(was.Ends, now.Ends), "ends", holdfast.NotificationEventChanged, "the event end time changes")
	for _, name := range was.Performers {
		add(!slices.Contains(now.Performers, name), "performers", holdfast.NotificationEventChanged,
			"%q no longer performs", name)
	}
	for _, name := range now.Performers {
		add(slices.Contains(e.Notices.LostPerformers, name), "performers", holdfast.NotificationEventChanged,
			"%q performs after all", name)
	}
	text("title", old.Title, next.Title, 0)

	layout := e.units.Layout(old)
	otherAccess := 0
	lostView := 0
	var soldTiers [eventspec.TiersMax]bool
	var soldTypes [eventspec.PriceTypesMax]bool
	for unit := range holdfast.SeatIndex(e.units.Len()) {
		if e.units.State(unit) == holdfast.Sold {
			soldTiers[e.units.Tier(unit)] = true
			soldTypes[e.units.PriceType(unit)] = true
			at, _ := layout.SeatLocation(unit)
			if old.AccessAt(at) != next.AccessAt(at) {
				otherAccess++
			}
			if next.RestrictedViewAt(at) && !old.RestrictedViewAt(at) {
				lostView++
			}
		}
	}
	add(otherAccess > 0, "sections", 0,
		"sold seats become, or stop being, wheelchair or companion seats: %d", otherAccess)
	add(lostView > 0, "sections", 0, "sold seats get a restricted view: %d", lostView)
	for i, t := range old.Tiers {
		if soldTiers[i] {
			add(losesDay(old, next, i), "days", holdfast.NotificationEventChanged, "%q is for other days or times", t.Name)
			regainsDay := slices.Contains(e.Notices.TiersWithLostDay, holdfast.TierIndex(i)) && dayCount(next, i) > dayCount(old, i)
			add(regainsDay, "days", holdfast.NotificationEventChanged, "%q is for more days again", t.Name)
			add(t.Days != 0 && next.Tiers[i].Days == 0 && !t.AddOn && len(next.Days) > 1, "days", 0,
				"%q becomes a pass for all days, also for those who have bought it", t.Name)
		}
	}
	moved := e.entriesOnOtherDays(next)
	add(moved > 0, "days", 0,
		"check-ins count for another day, so their tickets may be refused or enter twice: %d", moved)
	for i, t := range old.Prices.Types {
		if soldTypes[i] && !t.Removed {
			add(next.Prices.Types[i].Removed, "price_types", 0,
				"%q is no longer sold; its tickets keep their type and price", t.Name)
		}
	}
	for _, q := range old.Questions {
		after := findQuestion(next.Questions, q.ID)
		add(after == nil, "questions", 0, "%q is no longer asked; reports keep its answers", q.Name)
		add(after != nil && !keepsMeaning(&q, after), "questions", 0,
			"buyers have answered %q in its old form; their answers stay", q.Name)
	}
	add(next.Personalized && !old.Personalized, "personalized", 0,
		"tickets that were sold without names get their buyer's, and can no longer be transferred")
	add(next.PaymentRules.KeepFees && !old.PaymentRules.KeepFees, "checkout.fees.keep", 0,
		"refunds at a buyer's request no longer include the fees")
	text("checkout.fees.name", old.PaymentRules.FeeName, next.PaymentRules.FeeName, 0)
	return impacts
}

// renamesOfTakenTickets lists the new names of the tiers, add-ons, price types and sections of held or sold tickets. A hold
// keeps its price, so an unintended rename would sell the new thing at the price of the old one.
func (e *event) renamesOfTakenTickets(next *eventspec.Spec) (impacts []view.Impact) {
	var takenTiers [eventspec.TiersMax]bool
	var takenTypes [eventspec.PriceTypesMax]bool
	takenSections := make([]bool, len(e.spec.Sections))
	layout := e.units.Layout(e.spec)
	for unit := range holdfast.SeatIndex(e.units.Len()) {
		if e.units.IsTaken(unit) {
			at, _ := layout.SeatLocation(unit)
			takenSections[at.Section] = true
			takenTiers[e.units.Tier(unit)] = true
			takenTypes[e.units.PriceType(unit)] = true
		}
	}
	add := func(field, old, now string) {
		if old != now {
			impacts = append(impacts, view.Impact{Field: field, Text: fmt.Sprintf("%q becomes %q", old, now)})
		}
	}
	for i, t := range e.spec.Tiers {
		if takenTiers[i] && t.AddOn {
			add("add_ons", t.Name, next.Tiers[i].Name)
		} else if takenTiers[i] {
			add("tiers", t.Name, next.Tiers[i].Name)
		}
	}
	for i, t := range e.spec.Prices.Types {
		if takenTypes[i] && !t.Removed {
			add("price_types", t.Name, next.Prices.Types[i].Name)
		}
	}
	for i, isTaken := range takenSections {
		if isTaken && next.Sections[i].ID != "" { // the others follow their tier
			add("sections", e.spec.Sections[i].Name, next.Sections[i].Name)
		}
	}
	return impacts
}

// entriesOnOtherDays counts the check-ins that would count for another day under the next description.
func (e *event) entriesOnOtherDays(next *eventspec.Spec) (count int) {
	ends := next.DayEnds()
	if slices.Equal(ends, e.dayEnds) {
		return 0
	}
	isSameDay := func(was, now int) bool {
		if was < len(e.spec.Days) && now < len(next.Days) { // days before it may have come or gone
			return e.spec.Days[was].Identity() == next.Days[now].Identity()
		}
		return was == now
	}
	for _, x := range e.scans.All() {
		if x.counts() && !x.Out && !isSameDay(e.dayEnds.DayAt(x.AtMs), ends.DayAt(x.AtMs)) {
			count++
		}
	}
	return count
}

// losesDay reports whether a tier is no longer for one of its days, or that day starts at another time.
func losesDay(old, next *eventspec.Spec, tier int) bool {
	isKept := func(was eventspec.Day) bool {
		for day := range next.Tiers[tier].DaysOf(len(next.Days)).All() {
			if !timeChanges(was.Starts, next.Days[day].Starts) {
				return true
			}
		}
		return false
	}
	for day := range old.Tiers[tier].DaysOf(len(old.Days)).All() {
		if !isKept(old.Days[day]) {
			return true
		}
	}
	return len(old.Days) == 0 && !old.Tiers[tier].AddOn && next.Tiers[tier].Days != 0
}

// zoneShiftMsMax is the most that the instant of a local time can move when its time zone or the zone's rules change.
const zoneShiftMsMax = 26 * 3_600_000

// timeChanges reports whether a time that buyers know changes. The time on their tickets is still right if only its
// instant moves, as happens when the rules of a time zone change.
func timeChanges(was, now eventspec.LocalTime) bool {
	shift := max(was.UnixMs-now.UnixMs, now.UnixMs-was.UnixMs)
	moves := shift != 0 && (was.Local == "" || was.Local != now.Local || shift > zoneShiftMsMax)
	return was.IsSet() && (moves || was.DayOnly != now.DayOnly)
}

func findQuestion(questions []eventspec.Question, id string) *eventspec.Question {
	if i := eventspec.IndexOfID(questions, id); i >= 0 {
		return &questions[i]
	}
	return nil
}

// keepsMeaning reports whether an answer to the old question, such as consent to the terms, also answers the next one.
func keepsMeaning(old, next *eventspec.Question) bool {
	gone := func(choice string) bool { return !slices.Contains(next.Choices, choice) }
	return old.Label == next.Label && old.Kind == next.Kind && old.PerTicket == next.PerTicket && old.URL == next.URL &&
		!slices.ContainsFunc(old.Choices, gone)
}

// dayCount returns the number of a festival's days that a tier is for.
func dayCount(spec *eventspec.Spec, tier int) int {
	return len(slices.Collect(spec.Tiers[tier].DaysOf(len(spec.Days)).All()))
}

// rememberLosses notes the performers and days that the event's buyers lose with its next description.
func (e *event) rememberLosses(next *eventspec.Spec) {
	if len(e.orders) == 0 {
		return
	}
	performs := func(name string) bool { return slices.Contains(next.Details.Performers, name) }
	lost := slices.DeleteFunc(slices.Concat(e.Notices.LostPerformers, e.spec.Details.Performers), performs)
	e.Notices.LostPerformers = append([]string(nil), lost[max(len(lost)-eventspec.PerformersMax, 0):]...)
	for i := range min(len(e.spec.Tiers), len(next.Tiers)) {
		tier := holdfast.TierIndex(i)
		if dayCount(next, i) < dayCount(e.spec, i) && !slices.Contains(e.Notices.TiersWithLostDay, tier) {
			e.Notices.TiersWithLostDay = append(slices.Clip(e.Notices.TiersWithLostDay), tier)
		}
	}
}

// notifyOf starts to notify the event's buyers of the impacts that concern their visit.
func (m *Machine) notifyOf(e *event, impacts []view.Impact) {
	for _, impact := range impacts {
		if impact.Notice != 0 {
			m.startOrderSweep(e, impact.Notice, m.nextOrderSlot())
		}
	}
}
