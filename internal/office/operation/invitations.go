package operation

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the operations on invitations. Package staff lets the invited person answer.

const (
	invitationDaysDefault = 7
	invitationDaysMax     = 30
)

func init() {
	handleOrganization(organizer.Invite, invite)
	handleOrganization(organizer.ListInvitations, listInvitations)
	handleOrganization(organizer.RevokeInvitation, func(c *Call, in *organizer.UserRef) (organizer.None, error) {
		all, err := conn.AskDirectory(c, c.Client, query.Invitations, query.UsersRequest{Organization: c.User.Organization})
		if err != nil {
			return organizer.None{}, err
		}
		isStored := slices.ContainsFunc(all, func(i organization.Invitation) bool { return i.User.Email == in.Email })
		user := holdfast.User{Organization: c.User.Organization, Email: addressToRemove(in.Email, isStored)}
		return organizer.None{}, conn.Of(c.Client).SubmitToDirectory(c, &command.PutInvitation{User: user})
	})
}

func listInvitations(c *Call, _ *organizer.None) (organizer.InvitationList, error) {
	all, err := conn.AskDirectory(c, c.Client, query.Invitations, query.UsersRequest{Organization: c.User.Organization})
	if err != nil {
		return organizer.InvitationList{}, err
	}
	addresses := make([]email.Address, len(all))
	for i := range all {
		addresses[i], _ = email.Parse(all[i].User.Email) // the zero address has no problem
	}
	problems, err := c.emailProblemsOf(c.User.Organization, addresses)
	list := organizer.InvitationList{Items: []organizer.Invitation{}}
	for i := range all {
		invitation := c.invitationOf(all[i])
		invitation.EmailProblem = problems[i]
		list.Items = append(list.Items, invitation)
	}
	return list, err
}

func (c *Call) invitationOf(i organization.Invitation) organizer.Invitation {
	expires := time.UnixMilli(i.ExpiresMs).UTC()
	return organizer.Invitation{
		Email:     i.User.Email,
		Role:      i.User.Role,
		ExpiresAt: expires,
		Expired:   !expires.After(c.now()),
		InvitedBy: c.authorLabel(i.Author),
	}
}

func invite(c *Call, in *organizer.InvitationRequest) (out organizer.Invitation, err error) {
	users, err := c.users()
	if err != nil {
		return out, err
	}
	var m mistakes
	user := holdfast.User{
		Organization: c.User.Organization,
		Email:        m.mail("email", in.Email),
		Role:         in.Role,
	}
	if !organization.IsPerson(user.Email) {
		m.add("email", "this address cannot receive email")
	} else if slices.ContainsFunc(users, func(u holdfast.User) bool { return u.Email == user.Email }) {
		m.add("email", "this address already belongs to a team member")
	}
	if in.Role == holdfast.NoRole {
		m.add("role", "choose a role")
	}
	if in.Days < 0 || in.Days > invitationDaysMax {
		m.add("days", "an invitation lasts 1 to %d days", invitationDaysMax)
	}
	invitation := organization.Invitation{User: user, Author: c.author(),
		ExpiresMs: c.now().AddDate(0, 0, cmp.Or(in.Days, invitationDaysDefault)).UnixMilli()}
	if err = m.err(); err == nil {
		err = conn.Of(c.Client).SubmitToDirectory(c, &command.PutInvitation{User: user, ExpiresMs: invitation.ExpiresMs})
	}
	if err != nil {
		return out, err
	}
	out = c.invitationOf(invitation)
	out.NotEmailed = c.emailInvitation(out)
	return out, nil
}

// invitationsPerHour limits the invitations that one organization emails through one frontend.
const invitationsPerHour = 100

// emailInvitation returns why it could not email an invitation, or "".
func (c *Call) emailInvitation(i organizer.Invitation) string {
	if c.EmailInvitation == nil {
		return "no email server is configured"
	}
	if _, ok := c.invitations.Take(c.User.Organization); !ok {
		return "too many invitations were just sent"
	}
	return c.EmailInvitation(c, c.User.Organization, i)
}
