package dashboard

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
)

// A read-only link shows the overview of one event without a sign-in. The directory stores it as a viewer with the
// address NAME.RANDOM@SHOWS.EVENT.invalid, which can receive no mail (RFC 2606). That way every frontend can check it,
// the audit log says who made it, and removing the user revokes it. The link is this address with a MAC. SHOWS is
// "seats" or "revenue", and says whether the page includes amounts of money.

const (
	linksMax = 20 // per event
	forLinks = "read-only link"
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
		URL: d.PublicURL + Path + "/shared/" + d.seal(forLinks, []byte(address))}
}

// linksOf returns the links of the request's event.
func (d *Dashboard) linksOf(q *request) (links []link, err error) {
	users, err := q.Client.Users(q.Context(), q.User.Organization)
	for _, u := range users {
		if l := d.linkOf(u.Mail); l.event == q.Event.ID {
			links = append(links, l)
		}
	}
	return links, err
}

func (d *Dashboard) createLink(q *request) (string, error) {
	name, shows := strings.Join(strings.Fields(strings.ToLower(q.PostFormValue("name"))), "-"), "seats"
	if !linkName.MatchString(name) {
		return "", apierror.Invalid("name", "use 1 to 40 letters from a to z, digits and spaces; no link was made")
	}
	if q.PostFormValue("revenue") != "" {
		shows = "revenue"
	}
	if links, err := d.linksOf(q); err != nil {
		return "", err
	} else if len(links) >= linksMax {
		return "", apierror.Invalid("links", "an event has at most %d; revoke one first", linksMax)
	}
	address := fmt.Sprintf("%s.%s@%s.%d.invalid", name, strings.ToLower(rand.Text()[:12]), shows, q.Event.ID)
	viewer := holdfast.User{Organization: q.User.Organization, Mail: address, Role: holdfast.RoleViewer}
	return "The link is ready. Copy it below.", q.Client.PutUser(q.Context(), viewer)
}

func (d *Dashboard) revokeLink(q *request) (string, error) {
	l := d.linkOf(q.PostFormValue("address"))
	if l.event != q.Event.ID {
		return "", errLink
	}
	removed := holdfast.User{Organization: q.User.Organization, Mail: l.Address}
	return "The link is revoked.", q.Client.PutUser(q.Context(), removed)
}

// openLink checks the link of a request, and sets the request's event.
func (d *Dashboard) openLink(q *request) (page overview, err error) {
	address, ok := d.open(forLinks, q.PathValue("link"))
	if !ok {
		return page, errLink
	}
	l := d.linkOf(string(address))
	users, err := d.Client.UsersByMail(q.Context(), l.Address)
	if err != nil {
		return page, err
	}
	e, err := d.Client.Event(q.Context(), client.EventRef{ID: l.event})
	if err != nil {
		return page, err
	}
	if !slices.ContainsFunc(users, func(u holdfast.User) bool { return u.Organization == e.Spec.Organization }) {
		return page, errLink
	}
	q.Event = &e
	return overview{Money: l.Revenue}, nil
}

func (d *Dashboard) sharedPage(q *request) error {
	page, err := d.openLink(q)
	if err != nil {
		return err
	}
	return d.showOverview(q, page)
}

func (d *Dashboard) sharedStream(q *request) error {
	page, err := d.openLink(q)
	if err != nil {
		return err
	}
	return d.stream(q, d.sharedStreams, page, func() error {
		_, err := d.openLink(q)
		return err
	})
}
