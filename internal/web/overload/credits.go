package overload

import (
	"net/netip"
	"time"
)

const (
	// CreditTokens is how many extra tries an IP address earns for a valid code or a paid order.
	CreditTokens = 3
	// creditInterval limits how often the same code can earn an IP address extra tries: once per interval.
	creditInterval = time.Hour
)

// Credits rewards successes with more tries under a rate limit. It is safe for concurrent use.
type Credits struct {
	limit  *NetworkBuckets
	recent *Buckets[[16]byte]
}

// NewCredits returns the credits for a limit.
func NewCredits(limit *NetworkBuckets) *Credits {
	return &Credits{limit: limit, recent: NewBuckets[[16]byte](1/creditInterval.Seconds(), 1)}
}

// Grant rewards a success, such as a valid code, with CreditTokens more tries for the visitor's network. The key
// identifies the code. A recently used key earns nothing, so that a bot cannot gain tries by repeating one
// success.
func (c *Credits) Grant(from netip.Addr, key [16]byte) {
	if _, first := c.recent.Take(key); first {
		c.limit.Credit(from, CreditTokens)
	}
}

// IsRecent reports whether the key has earned a credit within the last hour.
func (c *Credits) IsRecent(key [16]byte) bool {
	_, unused := c.recent.Check(key)
	return !unused
}
