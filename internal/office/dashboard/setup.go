package dashboard

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"net/http"
	"strings"
	"sync"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

// Setup is the page on which the first owner of a new shop names the organization. Its address is a secret, and works
// only while the cluster has no user.
type Setup struct {
	operator *client.Client
	account  func(context.Context) (string, error)
	secret   string
	mu       sync.Mutex // lets only one of two simultaneous forms find the cluster without users
}

// NewSetup returns a setup page with a new address. operator is a client with an operator's rights. account returns the
// shop's account at the payment provider, which the organization may then use, or "" if there is none.
func NewSetup(operator *client.Client, account func(context.Context) (string, error)) *Setup {
	return &Setup{operator: operator, account: account, secret: rand.Text()}
}

// Path returns the secret path of the page.
func (s *Setup) Path() string { return Path + "/setup/" + s.secret }

var errSetup = apierror.New(http.StatusForbidden, "sign_in_failed",
	"this link has been used, or is from before the last start; sign in, or use the link that the last start printed")

// check returns an error unless the link is right and still usable. s may be nil.
func (s *Setup) check(ctx context.Context, link string) error {
	if s == nil || subtle.ConstantTimeCompare([]byte(link), []byte(s.secret)) != 1 {
		return errSetup
	}
	users, err := s.operator.Users(ctx, "")
	if err == nil && len(users) > 0 {
		return errSetup
	}
	return err
}

// addOwner adds the first user of the cluster.
func (s *Setup) addOwner(ctx context.Context, link string, owner holdfast.User) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.check(ctx, link); err != nil {
		return err
	}
	account, err := s.account(ctx)
	if err == nil && account != "" {
		err = s.operator.PutOrganization(
			ctx,
			holdfast.Organization{Name: owner.Organization, PaymentAccounts: []string{account}},
		)
	}
	if err != nil {
		return err
	}
	return s.operator.PutUser(ctx, owner) // last, because it uses up the link
}

type setupForm struct{ Organization, Mail string }

func (d *Dashboard) setupPage(req *request) error {
	if err := d.Setup.check(req.Context(), req.PathValue("link")); err != nil {
		return req.signInFailed(err)
	}
	return req.render("setup", setupForm{})
}

func (d *Dashboard) setUp(req *request) error {
	ctx, link := req.Context(), req.PathValue("link")
	if err := d.Setup.check(ctx, link); err != nil {
		return req.signInFailed(err)
	}
	form := setupForm{Organization: req.PostFormValue("organization"), Mail: req.PostFormValue("mail")}
	to, err := person.Clean(person.Person{Mail: form.Mail})
	owner := holdfast.User{
		Organization: eventform.ShortName(form.Organization),
		Mail:         strings.ToLower(to.Mail),
		Role:         holdfast.RoleOwner,
	}
	if err == nil && owner.Organization == "" {
		err = apierror.Invalid("organization", "the name needs some Latin letters or digits")
	}
	if err == nil {
		err = d.Setup.addOwner(ctx, link, owner)
	}
	if err != nil {
		e := req.explain(err)
		req.Notice = notice{Text: sentence(e), Failed: true}
		return req.renderStatus(e.Status, "setup", form)
	}
	// Ignore the error: the owner can enter the name again under Organization.
	_, _ = organizer.UpdateProfile.Call(ctx, d.Operations.As([]holdfast.User{owner}, ""),
		organizer.ProfileUpdate{Name: &form.Organization})
	return req.startSession(d.Staff.NewSession(ctx, owner.Mail))
}
