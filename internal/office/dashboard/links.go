package dashboard

import (
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// A read-only link shows the overview of one event without a sign-in.
//
// Each link is stored as a pseudo-user with the viewer role. That way every frontend can check it, the audit log
// records who created it, and removing the user revokes it.
//
// The user's mail address is NAME.RANDOM@SCOPE.EVENT.invalid, which cannot receive mail (RFC 2606). SCOPE is "revenue"
// if the page includes amounts of money, and "seats" otherwise. The link's URL contains this address and its MAC.

const (
	linksMax    = 20               // maximum number of read-only links per event
	linkPurpose = "read-only link" // MAC purpose: see Dashboard.sign
)

var (
	linkName    = regexp.MustCompile(`^[a-z0-9-]{1,40}$`)
	linkAddress = regexp.MustCompile(`^([a-z0-9-]+)\.[a-z0-9]+@(seats|revenue)\.(\d+)\.invalid$`)
	errLink     = apierror.NotFound("link, or it was revoked: ask the organizer for a new one")
)

type link struct {
	Name, Address, URL string
	Revenue            bool
	event              holdfast.EventID // 0 if the address belongs to a real user rather than a link
}

func (d *Dashboard) linkOf(address string) link {
	parts := linkAddress.FindStringSubmatch(address)
	if parts == nil {
		return link{}
	}
	event, _ := holdfast.ParseEventID("evt_" + parts[3])
	return link{Name: parts[1], Address: address, Revenue: parts[2] == "revenue", event: event,
		URL: d.PublicURL + Path + "/shared/" + d.sign(linkPurpose, []byte(address))}
}

// linksOf returns the read-only dashboard links of the request's event.
func (d *Dashboard) linksOf(req *request) (links []link, err error) {
	users, err := req.ownUsers()
	for _, u := range users {
		if l := d.linkOf(u.Mail); l.event == req.Event.ID {
			links = append(links, l)
		}
	}
	return links, err
}

func (d *Dashboard) createLink(req *request) (string, error) {
	name, scope := strings.Join(strings.Fields(strings.ToLower(req.PostFormValue("name"))), "-"), "seats"
	if !linkName.MatchString(name) {
		return "", apierror.Invalid("name", "use 1 to 40 letters from a to z, digits and spaces; no link was made")
	}
	if req.PostFormValue("revenue") != "" {
		scope = "revenue"
	}
	if links, err := d.linksOf(req); err != nil {
		return "", err
	} else if len(links) >= linksMax {
		return "", apierror.Invalid("links", "an event has at most %d; revoke one first", linksMax)
	}
	address := fmt.Sprintf("%s.%s@%s.%d.invalid", name, strings.ToLower(rand.Text()[:12]), scope, req.Event.ID)
	return "The link is ready. Copy it below.",
		call(req, organizer.PutUser, organizer.UserRequest{Mail: address, Role: holdfast.RoleViewer})
}

func (d *Dashboard) revokeLink(req *request) (string, error) {
	l := d.linkOf(req.PostFormValue("address"))
	if l.event != req.Event.ID {
		return "", errLink
	}
	return "The link is revoked.", call(req, organizer.RemoveUser, organizer.UserRef{Mail: l.Address})
}

// openLink verifies the read-only link in the request's URL, and sets req.Event to the event that it opens. The request
// then acts as the link's user.
func (d *Dashboard) openLink(req *request) (page overview, err error) {
	address, ok := d.verify(linkPurpose, req.PathValue("link"))
	l := d.linkOf(string(address))
	if !ok || l.event == 0 {
		return page, errLink
	}
	req.users, err = d.Staff.RolesOfAddress(req.Context(), l.Address)
	if err == nil {
		err = req.loadEvent(l.event.String())
	}
	if errors.Is(err, holdfast.NotFound) {
		err = errLink
	}
	if err != nil {
		return page, err
	}
	req.User = holdfast.User{} // nobody is signed in, so the page has no tabs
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
	return d.stream(req, d.sharedStreams, page, func() error {
		_, err := d.openLink(req)
		return err
	})
}
