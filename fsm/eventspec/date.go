package eventspec

// This file has what one date of a show can have of its own. An override replaces a setting together with all that depends on
// it: a price with its early prices, a tax rate with those of fees and add-ons, an on-sale with its presales.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Date is one date of a show: its name, its times, and its overrides. An override that is zero means the show's value.
type Date struct {
	Name     string      `cbor:"1,keyasint,omitzero"`
	Doors    LocalTime   `cbor:"2,keyasint,omitzero"`
	Starts   LocalTime   `cbor:"3,keyasint,omitzero"`
	Ends     LocalTime   `cbor:"4,keyasint,omitzero"`
	Venue    Venue       `cbor:"5,keyasint,omitzero"`
	TimeZone string      `cbor:"6,keyasint,omitzero"` // IANA name
	Plan     string      `cbor:"7,keyasint,omitzero"` // name of one of Show.Plans
	Prices   []TierPrice `cbor:"8,keyasint,omitempty"`
	Class    string      `cbor:"16,keyasint,omitzero"` // name of one of Show.Classes
	// Allocations adds seats of the date's seating plan to the show's allocations of these names, or with PublicName puts
	// them on public sale.
	Allocations []Allocation `cbor:"9,keyasint,omitempty"`
	Tax         DateTax      `cbor:"10,keyasint,omitzero"`
	// Season is set if this is no date, but a season of the show.
	Season *DateSeason `cbor:"19,keyasint,omitzero"`
	// OnSale is when the date's first phase for everyone opens. It is a fixed time.
	OnSale    LocalTime `cbor:"11,keyasint,omitzero"`
	DoorStaff []string  `cbor:"12,keyasint,omitempty"` // replaces Spec.DoorStaff
	// Title names the date, such as by its opponent. The show's title then becomes Details.ShowTitle.
	Title       string `cbor:"13,keyasint,omitzero"`
	Image       Image  `cbor:"14,keyasint,omitzero"` // becomes Details.DateImage
	Description string `cbor:"15,keyasint,omitzero"` // becomes Details.DateText
}

// Overrides returns the date without its name and its times.
func (d Date) Overrides() Date {
	d.Name = ""
	d.Doors = LocalTime{}
	d.Starts = LocalTime{}
	d.Ends = LocalTime{}
	return d
}

// Repeated returns the overrides that a repetition of the date gets. Its allocations and its on-sale belong to that night.
func (d Date) Repeated() Date {
	d.Allocations = nil
	d.OnSale = LocalTime{}
	return d.Overrides()
}

// TierPrice is one of a date's own prices. Without PriceType and Early, it is the normal price of a tier or an add-on.
//
// With its own normal price, a tier has none of the show's early prices. A price type that has no price of its own keeps the
// show's, unless that would turn a concession into a surcharge or the reverse: it then costs the date's normal price.
type TierPrice struct {
	Tier       string `cbor:"1,keyasint,omitzero"`
	PriceMinor int64  `cbor:"2,keyasint,omitzero"`
	PriceType  string `cbor:"3,keyasint,omitzero"` // the name of a price type other than the first
	// Early makes it the price while any of the tier's steps in the show lasts. No price type then costs more than normally.
	Early bool `cbor:"4,keyasint,omitzero"`
}

// DateTax has a date's own tax rates. Fees and AddOns need Tickets, and have that rate unless they are set.
type DateTax struct {
	Tickets OwnRate `cbor:"1,keyasint,omitzero"`
	Fees    OwnRate `cbor:"2,keyasint,omitzero"`
	AddOns  OwnRate `cbor:"3,keyasint,omitzero"`
}

func (s Spec) withPrices(prices []TierPrice) Spec {
	if len(prices) == 0 {
		return s
	}
	s.Tiers = slices.Clone(s.Tiers)
	s.Prices.Types = edited(s.Prices.Types, func(t *PriceType) { t.TierMinor = slices.Clone(t.TierMinor) })
	s.Prices.Steps = edited(s.Prices.Steps, func(step *PriceStep) { step.TypeMinor = slices.Clone(step.TypeMinor) })
	var ownNormal, ownEarly holdfast.TierSet
	for _, own := range prices {
		if own.PriceType == "" && !own.Early {
			tier := indexOf(s.Tiers, own.Tier)
			s.setNormalPrice(tier, own.PriceMinor)
			ownNormal = ownNormal.With(holdfast.TierIndex(tier))
		}
	}
	for _, own := range prices {
		if own.PriceType != "" {
			s.setTypePrice(indexOf(s.Tiers, own.Tier), indexOf(s.Prices.Types, own.PriceType), own.PriceMinor)
		}
	}
	for _, own := range prices {
		if own.Early {
			tier := holdfast.TierIndex(indexOf(s.Tiers, own.Tier))
			s.setEarlyPrice(tier, own.PriceMinor)
			ownEarly = ownEarly.With(tier)
		}
	}
	s.Prices.Steps = slices.DeleteFunc(s.Prices.Steps, func(step PriceStep) bool {
		return ownNormal.Has(step.Tier.Index()) && !ownEarly.Has(step.Tier.Index())
	})
	return s
}

func (s *Spec) setNormalPrice(tier int, minor int64) {
	before := s.Tiers[tier].PriceMinor
	s.Tiers[tier].PriceMinor = minor
	for _, t := range s.Prices.Types[min(1, len(s.Prices.Types)):] {
		if cmp.Compare(t.TierMinor[tier], minor) != cmp.Compare(t.TierMinor[tier], before) {
			t.TierMinor[tier] = minor
		}
	}
}

// setTypePrice sets a price type's price for the whole sale.
func (s *Spec) setTypePrice(tier, priceType int, minor int64) {
	s.Prices.Types[priceType].TierMinor[tier] = minor
	for _, step := range s.Prices.Steps {
		if int(step.Tier.Index()) == tier {
			step.TypeMinor[priceType] = minor
		}
	}
}

func (s *Spec) setEarlyPrice(tier holdfast.TierIndex, minor int64) {
	for _, step := range s.Prices.Steps {
		if step.Tier.Index() != tier {
			continue
		}
		step.TypeMinor[0] = minor
		for t := 1; t < len(step.TypeMinor); t++ {
			step.TypeMinor[t] = s.NormalPrice(tier, holdfast.PriceTypeIndex(t))
			if step.TypeMinor[t] <= s.Tiers[tier].PriceMinor {
				step.TypeMinor[t] = min(step.TypeMinor[t], minor)
			}
		}
	}
}

func (c PaymentRules) withTax(own DateTax) PaymentRules {
	if !own.Tickets.Set || !c.Enabled() {
		return c
	}
	c.TaxBps = own.Tickets.Bps
	c.FeeTax = own.Fees
	c.AddOnTax = own.AddOns
	c.TaxFree = false
	c.TaxFree = !c.HasTaxRate()
	return c
}

// generalSaleName names the phase that a date with its own on-sale gets if the show has no schedule.
const generalSaleName = "General sale"

// withOnSale shifts the schedule of an event whose times are resolved, so that its on-sale is at a time. Presales and waiting
// rooms keep their distance from it. The end of the sale stays, and so do later times that follow the event's start.
func (s Spec) withOnSale(at LocalTime) Spec {
	switch {
	case !at.IsSet():
	case len(s.Phases) > 0:
		s.shiftPhases(at)
	case s.Queue.SaleMs != 0:
		byMs := at.UnixMs - s.Queue.SaleMs
		for _, ms := range []*int64{&s.Queue.OpensMs, &s.Queue.DrawMs, &s.Queue.SaleMs} {
			if *ms != 0 {
				*ms += byMs
			}
		}
		s.TimeZone = TimeZone{Name: s.TimeZone.Name, Release: s.TimeZone.Release, QueueSale: at.Local}
	default:
		s.Queue.OpensMs = 0
		s.Queue.DrawMs = 0
		s.TimeZone = TimeZone{Name: s.TimeZone.Name, Release: s.TimeZone.Release}
		s.Phases = []Phase{{Name: generalSaleName, Opens: at, WaitingRoom: s.Queue.Enabled}}
	}
	return s
}

func (s *Spec) shiftPhases(onSale LocalTime) {
	anchor := max(slices.IndexFunc(s.Phases, func(p Phase) bool { return p.Audience == ForEveryone }), 0)
	fromMs := s.Phases[anchor].Opens.UnixMs
	last := len(s.Phases) - 1
	s.editSaleTimes(func(t SaleTime) {
		isOfPhase := t.Kind == PhaseOpens || t.Kind == PhaseCloses || t.Kind == BallotCloses
		endsSale := t.Kind == PhaseCloses && t.Index == last && !s.Phases[last].IsBallot()
		followsStart := t.Time.Relative && t.Time.UnixMs > fromMs
		if isOfPhase && t.Time.IsSet() && !endsSale && !followsStart {
			*t.Time = LocalTime{UnixMs: t.Time.UnixMs + onSale.UnixMs - fromMs}
		}
	})
	s.Phases[anchor].Opens = onSale
}

// DoorStaffMax limits Spec.DoorStaff.
const DoorStaffMax = 200

// AdmitsStaff reports whether a user of the event's organization may work with it. Only the role check-in is ever kept out.
func (s *Spec) AdmitsStaff(u holdfast.User) bool {
	return u.Role != holdfast.RoleCheckIn || len(s.DoorStaff) == 0 || slices.Contains(s.DoorStaff, u.Email)
}

func validateDoorStaff(addresses []string) error {
	if len(addresses) > DoorStaffMax {
		return invalid("door_staff", "%d people, at most %d", len(addresses), DoorStaffMax)
	}
	for i, address := range addresses {
		isAddress := strings.Contains(address, "@") && len(address) <= holdfast.EmailBytesMax && printable(address)
		if !isAddress || address != strings.ToLower(address) {
			return invalid(fmt.Sprintf("door_staff[%d]", i), "give the email address of a team member, in lower case")
		}
	}
	return nil
}

func (d *Date) validateOverrides(shared *Spec) error {
	if d.OnSale.Relative || d.OnSale.DayOnly || d.OnSale.OffsetMs != 0 || d.OnSale.UnixMs < 0 || d.OnSale.UnixMs > InstantMsMax {
		return invalid("on_sale", "this needs a date and a time")
	}
	return cmp.Or(shared.validateOwnPrices(d.Prices), shared.validateSeatsOf(d.Allocations))
}

// validateOwnPrices checks the prices of a date or a price class against the shared description.
func (s *Spec) validateOwnPrices(prices []TierPrice) error {
	priced := map[TierPrice]bool{}
	for _, own := range prices {
		tier := indexOf(s.Tiers, own.Tier)
		key := TierPrice{Tier: own.Tier, PriceType: own.PriceType, Early: own.Early}
		if tier < 0 || priced[key] || own.PriceMinor < 0 || own.PriceMinor > PriceMinorMax {
			return invalid("prices", "%q is not a tier, appears twice, or has no valid price", own.Tier)
		}
		priced[key] = true
		if own.PriceType != "" && (own.Early || s.Tiers[tier].AddOn || indexOf(s.Prices.Types, own.PriceType) < 1) {
			return invalid("type_prices", "%q has no further price type %q", own.Tier, own.PriceType)
		}
	}
	return nil
}

func (t DateTax) validate() error {
	if !t.Tickets.Set && t != (DateTax{}) {
		return invalid("tax.percent", "give the rate for tickets too")
	}
	return cmp.Or(t.Tickets.validate("tax.percent"), t.Fees.validate("tax.fees"), t.AddOns.validate("tax.add_ons"))
}
