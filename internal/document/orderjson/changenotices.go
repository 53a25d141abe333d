package orderjson

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// ChangeNotices returns the notices of a change, with texts in the language l. layout is that of the order that changes.
func ChangeNotices(q *holdfast.ChangeQuote, layout *eventspec.Layout, l *locale.Locale) (all []organizer.ChangeNotice) {
	for _, n := range q.Notices {
		all = append(all, organizer.ChangeNotice{Kind: n.Kind.String(), Seat: n.Seat, Text: ordersummary.ChangeNotice(n, layout, l)})
	}
	return all
}
