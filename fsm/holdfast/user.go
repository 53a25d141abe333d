package holdfast

import (
	"fmt"
	"slices"
	"strings"
)

// User is a staff member of an organization, as opposed to a buyer.
type User struct {
	Organization string   `cbor:"1,keyasint,omitzero" json:"organization"` // the organization's name, made of a-z, 0-9 and -
	Email        string   `cbor:"2,keyasint,omitzero" json:"email"`        // email address in lower case; identifies the user
	Role         UserRole `cbor:"3,keyasint,omitzero" json:"role"`
}

// UserRole says what a user may do with the events of the organization. docs/operating/security.md has the details.
type UserRole uint8

// The roles of staff users. The numbers are stored on disk, so they must never change.
const (
	NoRole        UserRole = 0 // not a user
	RoleOwner     UserRole = 1 // may do everything
	RoleBoxOffice UserRole = 2 // may sell, block and release seats, and refund orders
	RoleCheckIn   UserRole = 3 // may check tickets at the entrance
	RoleViewer    UserRole = 4 // may read sales figures
	RoleSupport   UserRole = 5 // may read orders, refund them, and erase personal data
	RoleAuditor   UserRole = 6 // may read everything, including payments and the audit log
)

var userRoleNames = []string{"", "owner", "box-office", "check-in", "viewer", "support", "auditor"}

func (r UserRole) String() string { return enumName(userRoleNames, "user_role_", uint8(r)) }

// ParseUserRole reads the name of a role.
func ParseUserRole(text string) (UserRole, error) {
	if i := slices.Index(userRoleNames, text); i > 0 {
		return UserRole(i), nil
	}
	return 0, fmt.Errorf("%q is not a role: use %s", text, strings.Join(userRoleNames[1:], ", "))
}

// MarshalText returns the name of the role.
func (r UserRole) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText reads the name of a role.
func (r *UserRole) UnmarshalText(text []byte) (err error) {
	*r, err = ParseUserRole(string(text))
	return err
}

const (
	// UsersMax limits the number of staff users across all organizations.
	UsersMax = 10_000
	// EmailBytesMax is the maximum length of an email address, from RFC 5321.
	EmailBytesMax = 254
)
