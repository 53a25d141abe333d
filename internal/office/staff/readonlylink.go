package staff

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A read-only link shows the overview of one event without a sign-in.
//
// Each link is stored as a pseudo-user with the viewer role. That way every frontend can check it, the audit log
// records who created it, and removing the user revokes it.
//
// The user's email address is NAME.RANDOM@SCOPE.EVENT.invalid, which cannot receive email (RFC 2606). SCOPE is "revenue"
// if the page includes amounts of money, and "seats" otherwise.

// ReadOnlyLink is what the address of a link's user says.
type ReadOnlyLink struct {
	Name    string // lower-case letters, digits and dashes
	Revenue bool
	Event   holdfast.EventID
}

var readOnlyAddress = regexp.MustCompile(`^([a-z0-9-]+)\.[a-z0-9]+@(seats|revenue)\.(\d+)\.invalid$`)

// ParseReadOnlyLink returns the link of a user's address. It is zero for the address of a person or an API key.
func ParseReadOnlyLink(address string) ReadOnlyLink {
	parts := readOnlyAddress.FindStringSubmatch(address)
	if parts == nil {
		return ReadOnlyLink{}
	}
	event, _ := holdfast.ParseEventID("evt_" + parts[3])
	return ReadOnlyLink{Name: parts[1], Revenue: parts[2] == "revenue", Event: event}
}

// NewAddress returns a new random address for the link's user.
func (l ReadOnlyLink) NewAddress() string {
	scope := "seats"
	if l.Revenue {
		scope = "revenue"
	}
	return fmt.Sprintf("%s.%s@%s.%d.invalid", l.Name, strings.ToLower(rand.Text()[:12]), scope, l.Event)
}
