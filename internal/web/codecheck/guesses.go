package codecheck

import (
	"net/netip"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// WrongCodesPerHour is how many invalid access or promotion codes one IP address may try per hour. Each paid order
// and each valid presale code earns the address a few more tries (overload.CreditTokens).
const WrongCodesPerHour = 60

// UseCode rate-limits the guessing of access and promotion codes. It calls f to redeem the code, unless the visitor's
// IP network has already tried too many invalid codes. The callback "wrong" reports whether an error from f means that
// the code was invalid.
func (c *Checker) UseCode(r *server.Request, code string, wrong func(error) bool, f func() error) error {
	done, err := c.TryCode(r, code)
	if err != nil {
		return err
	}
	err = f()
	done(wrong(err))
	return err
}

// TryCode applies the rate limit on guessing access and promotion codes. It returns an error if the visitor's IP
// network has tried too many invalid codes. Otherwise the caller must look the code up, and call done as soon as it
// knows the result. Further calls of done are ignored.
func (c *Checker) TryCode(r *server.Request, code string) (done func(wrong bool), err error) {
	if code == "" {
		return func(bool) {}, nil
	}
	// Count the try before the code is looked up, so that parallel guesses cannot exceed the limit. Do not count a
	// presale code that was recently found valid. Once the limit is reached, refuse even such a code; otherwise the
	// answers would still tell valid codes from invalid ones.
	admit := c.WrongCodes.Check
	counted := !c.ValidCodes.IsRecent(eventspec.AccessCodeOf(code))
	if counted {
		admit = c.WrongCodes.Take
	}
	if wait, ok := admit(r.Address); !ok {
		return nil, r.LimitExceeded(wait, "too_many_wrong_codes",
			"too many wrong codes were entered; nothing was changed, and your seats stay held")
	}
	var once sync.Once
	return func(wrong bool) {
		once.Do(func() {
			if counted && !wrong {
				c.WrongCodes.Credit(r.Address, 1)
			} else if wrong && !counted {
				c.WrongCodes.Take(r.Address)
			}
		})
	}, nil
}

// OrderPaid gives the network of a buyer who has paid a few more guesses.
func (c *Checker) OrderPaid(buyer netip.Addr) { c.WrongCodes.Credit(buyer, overload.CreditTokens) }
