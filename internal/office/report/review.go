package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// IsWorthReviewing reports whether an event has or expects more demand than it has tickets, and so touts.
func IsWorthReviewing(e *view.Event) bool {
	return e.Spec.HasDraw() || e.Spec.HasLimitPerPerson() || e.Spec.LimitsTiers() || e.Waitlisted > 0
}

var traitWords = [holdfast.GroupKindCount]string{
	holdfast.Mailbox: "one mailbox",
	holdfast.Network: "one network",
	holdfast.Domain:  "one email domain",
	holdfast.Card:    "one card",
	holdfast.Name:    "one name",
}

// Suspicion returns an alert about the first suspicious group of a review, or nil. It names no person.
func Suspicion(review *holdfast.Review) []organizer.Alert {
	at := slices.IndexFunc(review.Groups, func(g holdfast.ReviewedGroup) bool { return g.Suspicious })
	if at < 0 {
		return nil
	}
	g := &review.Groups[at]
	var has []string
	add := func(n, all int, noun string) {
		if n > 0 {
			has = append(has, fmt.Sprintf("%s of %s %s", locale.English.Count(int64(n)), locale.English.Count(int64(all)), noun))
		}
	}
	add(g.Tickets, review.Tickets, "tickets")
	add(g.HeldTickets, review.HeldTickets, "tickets in baskets")
	add(g.Waitlisted, review.Waitlisted, "waitlist entries")
	add(g.Entries, review.Entries, "entries")
	return []organizer.Alert{{
		Title: "Possible tout activity",
		Text:  fmt.Sprintf("Buyers with %s have %s. Review them, and allow or ban them.", traitWords[g.Kind], strings.Join(has, " and ")),
		Group: g.Group.String(),
	}}
}
