package eventspec

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/suggest"
)

// AccessCodeOf returns the hash of an access code. Case, spaces and dashes do not matter. The hash keeps codes out of
// the cluster and its backups. Never change this computation: it would invalidate all codes.
func AccessCodeOf(code string) holdfast.AccessCode {
	return accessHash("access code", strings.ToUpper(strings.NewReplacer(" ", "", "-", "").Replace(code)))
}

// AddressCodeOf returns the hash that represents an email address in a phase's list of allowed buyers. Case does not
// matter. Never change this computation: stored events contain the hashes.
func AddressCodeOf(address string) holdfast.AccessCode {
	return accessHash("mail address", strings.ToLower(strings.TrimSpace(address)))
}

// PromoOf returns the hash of a promotion code. Case and surrounding spaces do not matter. Only the hash appears in
// event specs, logs and change feeds. A short code can still be recovered by brute force, so valuable codes must be
// long. Never change this computation: it would invalidate the codes of all events.
func PromoOf(code string) holdfast.PromoCode {
	sum := sha256.Sum256([]byte("holdfast promotion\x00" + strings.ToUpper(strings.TrimSpace(code))))
	return holdfast.PromoCode(sum[:16])
}

func accessHash(kind, text string) holdfast.AccessCode {
	sum := sha256.Sum256([]byte("holdfast " + kind + "\x00" + text))
	return holdfast.AccessCode(sum[:16])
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

// CodeTerms turns names into the terms of access codes. It fails if the event has no such name. The terms are good for
// this version of the event's spec.
func (l *Layout) CodeTerms(scope CodeScope) (holdfast.CodeTerms, error) {
	phase, errPhase := findOptional("phase", l.spec.Phases, scope.Phase)
	allocation, errAllocation := findOptional("allocation", l.spec.Allocations, scope.Allocation)
	priceType, errType := findOptional("price type", l.spec.Prices.Types, scope.PriceType)
	seats, errSeats := l.FindSeats(scope.Seats...)
	if errSeats != nil {
		errSeats = fmt.Errorf("seat %w", errSeats)
	}
	if err := cmp.Or(errPhase, errAllocation, errType, errSeats); err != nil {
		return holdfast.CodeTerms{}, err
	}
	return holdfast.CodeTerms{UsesMax: scope.UsesMax, Phase: uint8(phase + 1), Seats: seats,
		Allocation: holdfast.AllocationIndex(allocation + 1), PriceType: holdfast.PriceTypeIndex(max(priceType, 0))}, nil
}

// findOptional returns the index of the element with this name, or -1 if the name is empty.
func findOptional[T named](noun string, list []T, name string) (int, error) {
	if at := indexOf(list, name); at >= 0 || name == "" {
		return at, nil
	}
	var names []string
	for _, element := range list {
		names = append(names, element.name())
	}
	return 0, fmt.Errorf("the event has no %s %q%s", noun, name, suggest.DidYouMean(name, names))
}
