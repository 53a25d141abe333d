package officehttp

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
)

// emailTest sends a test email to a user. It returns why it could not, or "".
func (s *Service) emailTest(ctx context.Context, user holdfast.User) string {
	if !s.cfg.Mailer.CanSend() {
		return "this shop has no email server"
	}
	to, err := email.Parse(user.Email)
	if err != nil {
		return "your address is invalid"
	}
	if _, ok := s.cfg.Mailer.AllowTo(mailer.Test, to); !ok {
		return "too many were just sent; try again in ten minutes"
	}
	b, _ := s.cfg.Brands.Of(ctx, user.Organization) // the email does not fail without it
	letter := s.staffLetter(b)
	letter.HasSecret = false // replies go where those to tickets go
	letter.Subject = "Your ticket shop can send email"
	letter.Paragraphs = []string{
		"Buyers get their tickets from the same sender.",
		"Open this email's source. Its header Authentication-Results should say spf=pass, dkim=pass and dmarc=pass. " +
			"If it does not, tickets may end up as spam: tell the operator of your shop.",
	}
	letter.Footnote = "You are receiving this email because you asked for a test."
	err = s.cfg.Mailer.Send(ctx, to, translated(letter))
	if failure, ok := errors.AsType[*payment.Error](err); ok {
		return fmt.Sprintf("%s (%s)", failure.Message, failure.Code)
	} else if err != nil {
		return "the email server is busy; try again in a minute"
	}
	return ""
}
