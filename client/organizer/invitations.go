package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Invite invites a person to a role, by email. A repeat replaces the invitation and sends the email again.
var Invite = define[InvitationRequest, Invitation](Row{Name: "invite", Route: "PUT /invitations/{email}",
	Roles: Owners, Command: "invitation create",
	Summary: "Invite a colleague by email",
	Args:    "ORGANIZATION EMAIL ROLE",
	Help: `The role is one of "user set". The person accepts in the dashboard. The site sends the email, so there is one only
after "holdfast login" or with an API key. A repeat sends it again.`,
	Example: "holdfast invitation create acme anna@example.org box-office",
})

// InvitationRequest describes an invitation.
type InvitationRequest struct {
	Email string            `json:"-" path:"email"`
	Role  holdfast.UserRole `json:"role"`
	Days  int               `json:"days,omitempty" help:"how long it can be accepted: 1 to 30, by default 7"`
}

// Invitation is a role that waits to be accepted. The person accepts with the link in the email, or in the dashboard
// after signing in.
type Invitation struct {
	Email     string            `json:"email"`
	Role      holdfast.UserRole `json:"role"`
	ExpiresAt time.Time         `json:"expires_at"`
	Expired   bool              `json:"expired"`
	InvitedBy string            `json:"invited_by"`
	// "bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.
	EmailProblem string `json:"email_problem,omitempty"`
	// Only in the response to an invitation: why no email was sent. The invitation stands.
	NotEmailed string `json:"not_emailed,omitempty"`
}

// ListInvitations lists the invitations that have not been answered.
var ListInvitations = define[None, InvitationList](Row{Name: "listInvitations", Route: "GET /invitations",
	Roles: Owners, Command: "invitation list",
	Summary: "List the invitations that have not been answered",
	Args:    "ORGANIZATION",
	Columns: "email role expires_at:until expired",
})

// InvitationList has all invitations, at most 100, ordered by address.
type InvitationList struct {
	Items []Invitation `json:"items"`
}

// RevokeInvitation withdraws an invitation. It is safe to repeat.
var RevokeInvitation = define[UserRef, None](Row{Name: "revokeInvitation", Route: "DELETE /invitations/{email}",
	Roles: Owners, Command: "invitation revoke",
	Summary: "Withdraw an invitation",
	Args:    "ORGANIZATION EMAIL",
	Then:    ListInvitations.Row,
})
