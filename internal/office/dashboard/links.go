package dashboard

import (
	"errors"
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file has the read-only links: see staff.ReadOnlyLink. A link's URL contains the address of its user, and a MAC.

var (
	linkName = regexp.MustCompile(`^[a-z0-9-]{1,40}$`)
	errLink  = apierror.NotFound("link, or it was revoked: ask the organizer for a new one")
)

type link struct {
	staff.ReadOnlyLink // zero if the address belongs to a real user rather than a link
	Address, URL       string
}

func (d *Dashboard) linkOf(address string) link {
	return link{staff.ParseReadOnlyLink(address), address,
		d.PublicURL + Path + "/shared/" + d.sign(hashdomain.ReadOnlyLink, []byte(address))}
}

// linksOf returns the read-only dashboard links of the request's event.
func (d *Dashboard) linksOf(req *request) (links []link, err error) {
	users, err := req.ownUsers()
	for _, u := range users {
		if l := d.linkOf(u.Email); l.Event == req.Event.ID {
			links = append(links, l)
		}
	}
	return links, err
}

func (d *Dashboard) createLink(req *request) (string, error) {
	name := strings.Join(strings.Fields(strings.ToLower(req.PostFormValue("name"))), "-")
	if !linkName.MatchString(name) {
		return "", apierror.Invalid("name", "use 1 to 40 letters from a to z, digits and spaces; no link was made")
	}
	address := staff.ReadOnlyLink{Name: name, Revenue: req.PostFormValue("revenue") != "", Event: req.Event.ID}.NewAddress()
	return "The link is ready. Copy it below.",
		call(req, organizer.PutUser, organizer.UserRequest{Email: address, Role: holdfast.RoleViewer})
}

func (d *Dashboard) revokeLink(req *request) (string, error) {
	l := d.linkOf(req.PostFormValue("address"))
	if l.Event != req.Event.ID {
		return "", errLink
	}
	return "The link is revoked.", call(req, organizer.RemoveUser, organizer.UserRef{Email: l.Address})
}

// openLink verifies the read-only link in the request's URL, and sets req.Event to the event that it opens. The request
// then acts as the link's user.
func (d *Dashboard) openLink(req *request) (page overview, err error) {
	address, ok := d.verify(hashdomain.ReadOnlyLink, req.PathValue("link"))
	l := d.linkOf(string(address))
	if !ok || l.Event == 0 {
		return page, errLink
	}
	req.users, err = d.Staff.RolesOfAddress(req.Context(), l.Address)
	if err == nil {
		err = req.loadEvent(l.Event.String())
	}
	if errors.Is(err, holdfast.NotFound) {
		err = errLink
	}
	if err != nil {
		return page, err
	}
	req.User = holdfast.User{} // nobody is signed in, so the page has no sidebar
	return overview{Money: l.Revenue}, nil
}

func (d *Dashboard) sharedPage(req *request) error {
	page, err := d.openLink(req)
	if err != nil {
		return err
	}
	return d.showOverview(req, page)
}

func (d *Dashboard) sharedStream(req *request) error {
	page, err := d.openLink(req)
	if err != nil {
		return err
	}
	viewer := budget.Party{Organization: req.Event.Spec.Organization, Visitors: true}
	return d.stream(req, viewer, page, func() error {
		_, err := d.openLink(req)
		return err
	})
}
