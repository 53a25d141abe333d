package officehttp

import (
	"cmp"
	"context"
	"fmt"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
)

// emailInvitation tells a person of an invitation. It returns why it could not, or "".
func (s *Service) emailInvitation(ctx context.Context, organization string, i organizer.Invitation) string {
	if !s.cfg.Mailer.CanSend() {
		return "this shop has no email server"
	}
	to, err := email.Parse(i.Email)
	if err != nil {
		return "the address is invalid"
	}
	if _, ok := s.cfg.Mailer.AllowInvitation(organization, to); !ok {
		return "too many invitations were just sent"
	}
	b, _ := s.cfg.Brands.Of(ctx, organization) // the email does not fail without it
	name := cmp.Or(b.Profile.Name, organization)
	token, err := s.staff.InvitationLink(organization, to, i.ExpiresAt)
	letter := s.staffLetter(b)
	letter.Organization = organization
	letter.Subject = "You are invited to work for " + name
	letter.Paragraphs = []string{
		fmt.Sprintf("%s invites you to the ticket shop of %s.", cmp.Or(i.InvitedBy, "An owner"), name),
		fmt.Sprintf("Your role is %s. You can accept until %s, and need no password.",
			dashboard.DescribeRole(i.Role), i.ExpiresAt.Format("2 January 2006")),
	}
	letter.Buttons = []brand.Link{
		{Text: "See the invitation", URL: s.cfg.PublicURL + dashboard.Path + "/invitations/" + token},
	}
	letter.Footnote = "The link answers this invitation, once. If you did not expect this email, ignore it."
	if err == nil {
		err = s.cfg.Mailer.Send(ctx, to, translated(letter))
	}
	if err != nil {
		s.cfg.Log.WarnContext(ctx, "an email could not be sent", "err", err)
		return "the email server did not take it"
	}
	return ""
}
