package command

import (
	"encoding/binary"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Prices holds an event's price types, such as adult and child, and its early-bird prices. The zero value means that
// each tier has one price.
type Prices struct {
	// Types lists the price types, such as adult and child. Buyers choose one for each seat. The first type is the
	// default and costs Tier.PriceMinor. Types can be added, but not reordered.
	Types []PriceType
	// Steps are early-bird prices. For each tier, the first step that has not ended applies. After the last one, the
	// normal prices apply.
	Steps []PriceStep
}

// PriceType is a kind of ticket with its own prices, such as adult or child.
type PriceType struct {
	Name        string
	PerOrderMax uint8   // most tickets of this type per order; 0 means no limit, and is required for the default type
	TierMinor   []int64 // the price in each tier; nil for the default type
	NeedsCode   bool    // the buyer needs an access code that unlocks this type: see CodeTerms.PriceType
	// Removed marks a price type that was removed during the sale. Existing tickets keep the type, but buyers can no
	// longer choose it: the type is set to require an access code, and no code may unlock it.
	Removed bool
}

// PriceStep is an early-bird price for one tier. It ends at a given time or once enough seats are taken, whichever
// comes first.
type PriceStep struct {
	Name      string
	Tier      holdfast.TierIndex
	Until     LocalTime
	Seats     uint32  // the step ends once this many seats of the tier are taken; 0 means no limit
	TypeMinor []int64 // price of each type; one price if there are no types
}

// Limits of Prices.
const (
	PriceTypesMax = 16
	PriceStepsMax = 64
)

// Compile-time check that the size of the largest encoded Prices fits in its 16-bit length field.
const _ = uint(1<<16 - 1 - PriceTypesMax*(2+holdfast.NameBytesMax+8*TiersMax) - PriceStepsMax*(34+holdfast.NameBytesMax+8*PriceTypesMax))

// PriceTypes returns the number of prices that each tier has, at least 1.
func (s *EventSpec) PriceTypes() int { return max(1, len(s.Prices.Types)) }

// PriceList returns all prices in effect at wallMs, indexed by tier*PriceTypes() + type. The taken callback returns how
// many seats of a tier are held, being paid for, or sold.
func (s *EventSpec) PriceList(wallMs int64, taken func(holdfast.TierIndex) uint32) []int64 {
	list := s.NormalPrices()
	// Steps are temporary prices. If a tier has several active ones, the first must win, so apply them in reverse.
	for i := len(s.Prices.Steps) - 1; i >= 0; i-- {
		if step := &s.Prices.Steps[i]; (!step.Until.IsSet() || wallMs < step.Until.UnixMs) && (step.Seats == 0 || taken(step.Tier) < step.Seats) {
			copy(list[int(step.Tier)*s.PriceTypes():], step.TypeMinor)
		}
	}
	return list
}

// NormalPrices returns all prices without early-bird discounts, indexed by tier*PriceTypes() + type.
func (s *EventSpec) NormalPrices() []int64 {
	list := make([]int64, 0, len(s.Tiers)*s.PriceTypes())
	for i := range s.Tiers {
		list = append(list, s.Tiers[i].PriceMinor)
		for t := 1; t < len(s.Prices.Types); t++ {
			list = append(list, s.Prices.Types[t].TierMinor[i])
		}
	}
	return list
}

// eachPrice calls visit with the field name and amount of every price in the spec. It stops at the first error.
func (s *EventSpec) eachPrice(visit func(field string, minor int64) error) error {
	for i := range s.Tiers {
		if err := visit(fmt.Sprintf("tiers[%d].price", i), s.Tiers[i].PriceMinor); err != nil {
			return err
		}
	}
	for t := range s.Prices.Types {
		for i, minor := range s.Prices.Types[t].TierMinor {
			if err := visit(fmt.Sprintf("tiers[%d].prices", i), minor); err != nil {
				return err
			}
		}
	}
	for _, step := range s.Prices.Steps {
		for _, minor := range step.TypeMinor {
			if err := visit(fmt.Sprintf("tiers[%d].steps", step.Tier), minor); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *EventSpec) validatePrices() error {
	p := &s.Prices
	if len(p.Types) > PriceTypesMax || len(p.Steps) > PriceStepsMax {
		return invalid("price_types", "%d price types and %d price steps, at most %d and %d", len(p.Types), len(p.Steps), PriceTypesMax, PriceStepsMax)
	}
	names := map[string]bool{}
	for i, t := range p.Types {
		field := fmt.Sprintf("price_types[%d]", i)
		if err := validUnique(field+".name", t.Name, names); err != nil {
			return err
		}
		switch {
		case i == 0 && (t.PerOrderMax != 0 || t.NeedsCode || t.TierMinor != nil):
			return invalid(field, "%q is the default, so it has the prices of the tiers, no limit and no code", t.Name)
		case t.PerOrderMax > holdfast.UnitsPerHoldMax:
			return invalid(field+".per_order", "%d, at most %d", t.PerOrderMax, holdfast.UnitsPerHoldMax)
		case i > 0 && len(t.TierMinor) != len(s.Tiers):
			return invalid(field, "%d prices for %d tiers", len(t.TierMinor), len(s.Tiers))
		}
	}
	for i, step := range p.Steps {
		field := fmt.Sprintf("price_steps[%d]", i)
		if err := validName(field+".name", step.Name, false); err != nil {
			return err
		}
		switch {
		case int(step.Tier) >= len(s.Tiers):
			return invalid(field+".tier", "tier %d of %d", step.Tier, len(s.Tiers))
		case !step.Until.IsSet() && step.Seats == 0:
			return invalid(field, "%q needs a time or a number of seats at which it ends", step.Name)
		case len(step.TypeMinor) != s.PriceTypes():
			return invalid(field, "%d prices for %d price types", len(step.TypeMinor), s.PriceTypes())
		}
	}
	return s.eachPrice(func(field string, minor int64) error {
		if minor < 0 || minor > PriceMinorMax {
			return invalid(field, "%d minor units, 0 to %d", minor, int64(PriceMinorMax))
		}
		return nil
	})
}

// needsCodeBit is set in the encoded PerOrderMax byte if the price type has NeedsCode.
const needsCodeBit = 0x80

// body encodes the price types and steps, or returns nil if there are none.
func (p *Prices) body() (b []byte) {
	if len(p.Types) == 0 && len(p.Steps) == 0 {
		return nil
	}
	amounts := func(minor []int64) {
		for _, m := range minor {
			b = binary.LittleEndian.AppendUint64(b, uint64(m))
		}
	}
	b = append(b, byte(len(p.Types)))
	for _, t := range p.Types {
		b = append(appendString(b, t.Name), t.PerOrderMax|boolByte(t.NeedsCode)*needsCodeBit)
		amounts(t.TierMinor)
	}
	b = append(b, byte(len(p.Steps)))
	for _, step := range p.Steps {
		b = append(appendString(b, step.Name), byte(step.Tier))
		b = binary.LittleEndian.AppendUint32(step.Until.append(b), step.Seats)
		amounts(step.TypeMinor)
	}
	return b
}

// prices decodes the price types and steps that Prices.body encoded. tiers is the event's number of tiers.
func (r *reader) prices(tiers int) (p Prices) {
	amounts := func(n int) (minor []int64) {
		for range r.count("prices", n, max(TiersMax, PriceTypesMax)) {
			minor = append(minor, int64(r.u64()))
		}
		return minor
	}
	for i := range r.count("price_types", int(r.u8()), PriceTypesMax) {
		t := PriceType{Name: r.text("price_type", holdfast.NameBytesMax), PerOrderMax: r.u8()}
		t.NeedsCode, t.PerOrderMax = t.PerOrderMax&needsCodeBit != 0, t.PerOrderMax&^needsCodeBit
		if i > 0 {
			t.TierMinor = amounts(tiers)
		}
		p.Types = append(p.Types, t)
	}
	for range r.count("price_steps", int(r.u8()), PriceStepsMax) {
		p.Steps = append(p.Steps, PriceStep{Name: r.text("price_step", holdfast.NameBytesMax), Tier: holdfast.TierIndex(r.u8()),
			Until: r.localTime("until"), Seats: r.u32(), TypeMinor: amounts(max(1, len(p.Types)))})
	}
	if r.err == nil && len(p.Types) == 0 && len(p.Steps) == 0 {
		r.fail("price_types", "the block is empty")
	}
	return p
}

// SeatPrice is the price of one seat of a hold or order, without fees and tax.
type SeatPrice struct {
	Type        holdfast.PriceTypeIndex
	AmountMinor int64
}

// SetPriceTypes sets the price type, such as adult or child, of the listed seats in an open hold, and updates the
// hold's total. Seats that are not listed keep their type.
type SetPriceTypes struct {
	Header
	Buyer holdfast.BuyerID
	Hold  holdfast.HoldID
	Seats []SeatPriceType // 1 to UnitsPerHoldMax seats
}

// SeatPriceType is the price type of one seat.
type SeatPriceType struct {
	Seat holdfast.SeatIndex
	Type holdfast.PriceTypeIndex
}

// Append appends the command's binary encoding to b.
func (c *SetPriceTypes) Append(b []byte) []byte {
	b, at := c.begin(b, KindSetPriceTypes)
	b = append(b, c.Buyer[:]...)
	b = append(b, c.Hold[:]...)
	b = append(b, byte(len(c.Seats)))
	for _, s := range c.Seats {
		b = binary.LittleEndian.AppendUint32(b, uint32(s.Seat))
		b = append(b, byte(s.Type))
	}
	return finishCommand(b, at)
}

// SetPriceTypes decodes a SetPriceTypes command from its binary form.
func (d *Decoder) SetPriceTypes(cmd []byte) (*SetPriceTypes, error) {
	r, c := newReader(cmd, KindSetPriceTypes), &d.setPriceTypes
	c.Header, c.Buyer, c.Hold, c.Seats = r.header(), r.id16(), r.id16(), c.Seats[:0]
	n := int(r.u8())
	if r.err == nil && (n == 0 || n > holdfast.UnitsPerHoldMax) {
		r.fail("seats", "%d seats, 1 to %d", n, holdfast.UnitsPerHoldMax)
	}
	for range n {
		if r.err != nil {
			break
		}
		c.Seats = append(c.Seats, SeatPriceType{Seat: holdfast.SeatIndex(r.u32()), Type: holdfast.PriceTypeIndex(r.u8())})
	}
	return c, r.done()
}
