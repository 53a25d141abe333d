package holdfast

// Limits of a seat wish, and of its refusal.
const (
	WishSectionsMax = 8 // sections in a wish's order of preference
	WishChoicesMax  = 4 // choices that a refusal offers
)

// WishChoice is something close to a refused wish that the buyer could have held just after the refusal. It names
// no seats, so buyers who are offered the same choice do not compete for the same seats.
type WishChoice struct {
	Count       uint8        // tickets, including the wheelchair spaces
	Wheelchairs uint8        // wheelchair spaces
	Adjacent    bool         // the seats are side by side; if false, they may not be
	Section     SectionIndex // AnySection if the seats are in several sections
	PriceMinor  int64        // of the most expensive ticket, with fees and tax, in the currency's minor unit
}

// PriceMaxMinor returns the maximum price of a wish for this choice. It is never 0, which would mean no limit.
func (c WishChoice) PriceMaxMinor() int64 { return max(c.PriceMinor, 1) }

// HasChoices reports whether a wish that was refused with this outcome may have choices.
func (o Outcome) HasChoices() bool {
	switch o {
	case WishUnmet, HoldTooLarge, BuyerOverLimit, WheelchairLimit, CompanionAlone:
		return true
	}
	return false
}
