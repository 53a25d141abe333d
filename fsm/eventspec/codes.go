package eventspec

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// AccessCodeOf returns the hash of an access code. Case, spaces and dashes do not matter. The hash keeps codes out of
// the cluster and its backups. Never change this computation: it would invalidate all codes.
func AccessCodeOf(code string) holdfast.AccessCode {
	sum := hashdomain.AccessCode.Sum([]byte(PlainCode(code)))
	return holdfast.AccessCode(sum[:16])
}

// PlainCode returns what matters of an access code or a promotion code: its characters in upper case, without spaces
// and dashes of any kind. See FoldName for what else it ignores.
func PlainCode(code string) string { return strings.ToUpper(codeSeparators.Replace(FoldName(code))) }

var codeSeparators = strings.NewReplacer(" ", "", "-", "")

// PromoOf returns the hash of a promotion code. Case, spaces and dashes do not matter. Only the hash appears in
// event specs, logs and change feeds. A short code can still be recovered by brute force, so valuable codes must be
// long. Never change this computation: it would invalidate the codes of all events.
func PromoOf(code string) holdfast.PromoCode {
	sum := hashdomain.PromoCode.Sum([]byte(PlainCode(code)))
	return holdfast.PromoCode(sum[:16])
}

// CodeScope says by names what access codes unlock. With the zero value, a code admits to every phase for holders of
// codes, any number of times, and unlocks nothing else.
type CodeScope struct {
	UsesMax    uint32   // holds and orders per code; 0 means no limit
	Phase      string   // the only phase in which the code is good
	Allocation string   // reserved seats that the code unlocks
	PriceType  string   // a price type that the code unlocks
	Seats      []string // the only seats that the code can buy, as FindSeats takes them
}

// CodeTerms turns names into the terms of access codes. An unknown name is an error of kind holdfast.Invalid. The terms
// are good for this version of the event's spec.
func (l *Layout) CodeTerms(scope CodeScope) (terms holdfast.CodeTerms, err error) {
	terms.UsesMax = scope.UsesMax
	if terms.Seats, err = l.FindSeats(scope.Seats...); err != nil {
		return terms, badName("seats", "seat %v", err)
	}
	if scope.Phase != "" {
		var phase int
		phase, err = l.spec.FindPhase(scope.Phase)
		terms.Phase = uint8(phase + 1)
	}
	if err == nil && scope.Allocation != "" {
		terms.Allocation, err = l.spec.FindAllocation(scope.Allocation)
	}
	if err == nil && scope.PriceType != "" {
		terms.PriceType, err = l.spec.FindPriceType(scope.PriceType)
	}
	return terms, err
}
