package holdfast

// Deduction is a cost that the organizer takes off a date's net box office, such as a facility fee or a performing rights
// royalty. It is the sum of its three parts. No buyer pays it, and the ledger does not book it.
type Deduction struct {
	Name           string `cbor:"1,keyasint,omitzero"` // unique on its date
	AmountMinor    int64  `cbor:"2,keyasint,omitzero"`
	Bps            uint16 `cbor:"3,keyasint,omitzero"` // of the net box office, in basis points
	PerTicketMinor int64  `cbor:"4,keyasint,omitzero"` // for each ticket that was paid for, and neither refunded nor exchanged
}

// DeductionsMax limits the deductions of a date.
const DeductionsMax = 32

// IsEmpty reports whether the deduction takes nothing off.
func (d Deduction) IsEmpty() bool { return d == Deduction{Name: d.Name} }
