package officehttp

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
)

// emailAboutAccount is operation.Config.EmailAboutAccount.
func (s *Service) emailAboutAccount(ctx context.Context, owner holdfast.User, account organizer.PaymentAccount) {
	to, err := email.Parse(owner.Email)
	if err != nil || !s.cfg.Mailer.CanSend() {
		return
	}
	b, _ := s.cfg.Brands.Of(ctx, owner.Organization) // the email does not fail without it
	letter := s.staffLetter(b)
	letter.Subject = "Does this Stripe account belong to " + cmp.Or(b.Profile.Name, owner.Organization) + "?"
	letter.Paragraphs = []string{
		fmt.Sprintf("%s is no longer an owner, and had connected the Stripe account %s. Events that use it still pay into it.",
			account.FormerOwner, account.Account),
		"Check at Stripe that it pays out to your bank, and who has access to it. Then keep it, or connect another account. " +
			"Until you do, no new event can use it.",
	}
	page := s.cfg.PublicURL + dashboard.Path + "/organization/payments?organization=" + url.QueryEscape(owner.Organization)
	letter.Buttons = []brand.Link{{Text: "Decide now", URL: page}}
	if !s.cfg.Mailer.SendLater(to, translated(letter)) {
		s.cfg.Log.WarnContext(ctx, "too many emails wait to be sent; one about the payment account of a former owner was dropped")
	}
}
