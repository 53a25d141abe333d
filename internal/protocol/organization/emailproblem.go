package organization

import (
	"bytes"
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const (
	// EmailProblemsMax limits an organization's list of bounced transfers, which at cluster version 1 has its other problems too.
	// Beyond it the oldest bounce is dropped, or else the oldest complaint.
	EmailProblemsMax = 10_000
	// BounceLifeMs is how long a bounce counts, because a mailbox can recover. A complaint has no end.
	BounceLifeMs = 90 * 24 * 3600 * 1000
)

// EmailProblem is a bounce of an organization's email, or its reader's complaint that it is spam. The complaints are the
// organization's suppression list.
type EmailProblem struct {
	Address   holdfast.EmailHash `cbor:"1,keyasint,omitzero"`
	Complaint bool               `cbor:"2,keyasint,omitzero"`
	// Transfer is the order from which a ticket was transferred to the address. Only the bounce of such an email has it.
	Transfer holdfast.OrderID `cbor:"3,keyasint,omitzero"`
	AtMs     int64            `cbor:"4,keyasint,omitzero"` // of the latest bounce or the first complaint, in Unix ms
}

// Compare orders problems by address, and those of one address with its complaint first. It ignores their times.
func (p EmailProblem) Compare(other EmailProblem) int {
	return cmp.Or(
		bytes.Compare(p.Address[:], other.Address[:]),
		other.weight()-p.weight(),
		bytes.Compare(p.Transfer[:], other.Transfer[:]),
	)
}

// HasExpired reports whether a problem no longer counts at a time in Unix ms.
func (p EmailProblem) HasExpired(nowMs int64) bool {
	return !p.Complaint && nowMs-p.AtMs >= BounceLifeMs
}

func (p EmailProblem) weight() int {
	if p.Complaint {
		return 1
	}
	return 0
}

// CompareAge orders problems as a full list drops them: bounces before complaints, and the older one first.
func (p EmailProblem) CompareAge(other EmailProblem) int {
	return cmp.Or(p.weight()-other.weight(), cmp.Compare(p.AtMs, other.AtMs))
}
