// Package codecheck checks the access codes that visitors enter, keeps them in a cookie, and limits how often a network
// may guess an access or promotion code. The waiting room, the shop and the checkout share one Checker.
package codecheck

import (
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// Checker checks codes. It is safe for concurrent use.
type Checker struct {
	client *client.Client
	signIn *signin.Service
	vault  *person.Vault // nil on a site without personal data

	attendance cache.Cache[query.AttendeeRequest, bool]

	// WrongCodes limits the wrong guesses of each client network.
	WrongCodes *overload.NetworkBuckets
	// ValidCodes gives a network more guesses for each valid access code.
	ValidCodes *overload.Credits
}

// New returns a Checker. frontends is how many frontends share the limit on guesses.
func New(c *client.Client, signIn *signin.Service, vault *person.Vault, frontends int) *Checker {
	wrongCodes := overload.NewNetworkShare(WrongCodesPerHour/3600.0, WrongCodesPerHour, frontends)
	checker := &Checker{client: c, signIn: signIn, vault: vault, WrongCodes: wrongCodes, ValidCodes: overload.NewCredits(wrongCodes)}
	checker.attendance.Max = attendeesCached
	return checker
}
