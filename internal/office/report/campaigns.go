package report

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// RevenueMinor returns what the order's ledger adds up to.
func (o *Order) RevenueMinor() (minor int64) {
	for _, entry := range o.Entries {
		minor += entry.Amounts().Total()
	}
	return minor
}

// campaignTable has a row for each set of UTM parameters, the highest revenue first, and one for all other orders. So its revenue
// adds up to the event's. An exchange counts for the campaign of its purchase, and not as another order. Imported orders are left out.
func campaignTable(e *view.Event, orders iter.Seq2[Order, error]) sheet.Table {
	type sum struct {
		campaign        person.Campaign
		orders, tickets int
		revenueMinor    int64
	}
	rows := func(yield func([]any, error) bool) {
		sums := map[person.Campaign]sum{}
		for o, err := range orders {
			if err != nil {
				yield(nil, err)
				return
			}
			if o.SaleKind == holdfast.SoldElsewhere {
				continue
			}
			s := sums[o.Person.Campaign]
			s.campaign = o.Person.Campaign
			s.revenueMinor += o.RevenueMinor()
			if person.BuyerOf(&o.Order).Hold == o.ID.Hold() {
				s.orders++
			}
			for _, t := range o.Tickets {
				if !t.Ended && !t.AddOn {
					s.tickets++
				}
			}
			sums[s.campaign] = s
		}
		for _, s := range slices.SortedFunc(maps.Values(sums), func(a, b sum) int {
			return cmp.Or(cmp.Compare(b.revenueMinor, a.revenueMinor), cmp.Compare(a.campaign.Query(), b.campaign.Query()))
		}) {
			v := s.campaign.Values()
			if s.campaign == (person.Campaign{}) {
				v[0] = "(none)"
			}
			if !yield(appendMoney([]any{v[0], v[1], v[2], v[3], v[4], s.orders, s.tickets, string(e.Spec.Currency)}, e, s.revenueMinor), nil) {
				return
			}
		}
	}
	return sheet.Table{Name: "Campaigns", Rows: rows,
		Columns: append(slices.Clone(person.CampaignFields[:]), "orders", "tickets", "currency", "revenue")}
}
