package staff

import (
	"context"
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/organization"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// An invited person signs in like any other, and gets a session without a role, with which to accept. The invitation's
// mail has a link that signs in for a day. That link goes nowhere else: with it, the inviter would be the invited person
// in every organization.

const purposeInvitation = "staff invitation"

// InvitationLink returns the token of the link in an invitation's mail.
func (s *Service) InvitationLink(mail string) (string, error) {
	return s.sign(purposeInvitation, identity.StaffTokenLife, signedState{Mail: mail})
}

var (
	errInvitationLink = apierror.New(http.StatusForbidden, "sign_in_failed",
		"this link works for one day; to answer the invitation, sign in with the address that it was sent to")
	errNoInvitation = apierror.New(http.StatusForbidden, "sign_in_failed",
		"this invitation was answered or withdrawn, or has expired; if you have accepted it, sign in")
)

// FinishInvitationLink verifies such a token, and returns a session while the address has an open invitation.
func (s *Service) FinishInvitationLink(ctx context.Context, link string) (Session, error) {
	state, ok := s.verify(purposeInvitation, link)
	if !ok {
		return Session{}, errInvitationLink
	}
	if open, err := s.invitationsOf(ctx, state.Mail); err != nil {
		return Session{}, err
	} else if len(open) == 0 {
		return Session{}, errNoInvitation
	}
	return s.NewSession(ctx, state.Mail)
}

// Invitations returns the open invitations of a session's person.
func (s *Service) Invitations(ctx context.Context, session string) ([]organization.Invitation, error) {
	state, ok := s.verify(purposeSession, session)
	if !ok {
		return nil, errSession
	}
	return s.invitationsOf(ctx, state.Mail)
}

func (s *Service) invitationsOf(ctx context.Context, mail string) ([]organization.Invitation, error) {
	if mail == "" { // which would match all
		return nil, nil
	}
	all, err := conn.AskDirectory(ctx, s.Client, query.Invitations, query.UsersRequest{Mail: mail})
	now := s.Now().UnixMilli()
	return slices.DeleteFunc(all, func(i organization.Invitation) bool { return i.ExpiresMs <= now }), err
}

// mayEnter reports whether an address with this many roles may have a session. The empty address, which
// matches all users, may not.
func (s *Service) mayEnter(ctx context.Context, mail string, roles int) (bool, error) {
	open, err := s.invitationsOf(ctx, mail) // also with roles, so that the time does not tell staff from strangers
	return mail != "" && roles+len(open) > 0, err
}

// Answer accepts or declines the invitation of a session's person to an organization.
func (s *Service) Answer(ctx context.Context, session, name string, accept bool) error {
	open, err := s.Invitations(ctx, session)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(open, func(i organization.Invitation) bool { return i.User.Organization == name })
	if at < 0 {
		return errNoInvitation
	}
	return conn.Of(s.Client).SubmitToDirectory(ctx, &command.AnswerInvitation{Organization: name, Mail: open[at].User.Mail, Accept: accept})
}
