package dashboard

import (
	"net/url"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the list "Needs attention" on the dashboard's first page.

// eventProblems is an event on that list, or the bank.
type eventProblems struct {
	organizer.EventAttention
	Base     string // the path of its pages
	Problems []problemLink
}

type problemLink struct{ Text, Path string }

// readAttention returns the events of a user's organization that need attention.
func (req *request) readAttention(user holdfast.User) (all []eventProblems, _ error) {
	list, err := organizer.ListAttention.Call(req.Context(), req.callerFor(user.Organization), organizer.None{})
	l := req.Locale()
	if n := list.OpenBankEntries; n > 0 {
		path := Path + bankPath + "?organization=" + url.QueryEscape(user.Organization)
		link := problemLink{l.Plural(int64(n), "entry to check", "entries to check"), path}
		all = append(all, eventProblems{EventAttention: organizer.EventAttention{Title: req.translate("Bank")}, Base: path, Problems: []problemLink{link}})
	}
	for _, e := range list.Items {
		row := eventProblems{EventAttention: e, Base: Path + "/events/" + e.Name}
		add := func(n int, text, ordersState string) {
			link := problemLink{text, row.Base}
			if ordersState != "" && slices.Contains(orderReaders, user.Role) {
				link.Path += "/orders?state=" + ordersState
			}
			if n > 0 {
				row.Problems = append(row.Problems, link)
			}
		}
		if e.AccountMissing {
			row.Problems = append(row.Problems, problemLink{req.translate("No payment account"), row.Base})
		}
		if e.TurnstileCodesNeeded {
			link := problemLink{req.translate("Upload new turnstile codes: a restore has set the old ones aside"), row.Base}
			if user.Role == holdfast.RoleOwner {
				link.Path += "/turnstiles"
			}
			row.Problems = append(row.Problems, link)
		}
		if e.ReceiptsIncomplete {
			row.Problems = append(row.Problems, problemLink{req.translate("No tax rate or seller"), row.Base})
		}
		add(e.StuckRefunds, l.Plural(int64(e.StuckRefunds), "stuck refund", "stuck refunds"), "")
		add(e.RefundsDue, l.Plural(int64(e.RefundsDue), "refund to pay out", "refunds to pay out"), "refund_due")
		add(e.UnassignedRefunds, l.Plural(int64(e.UnassignedRefunds), "partial refund in Stripe", "partial refunds in Stripe"), "refund_unassigned")
		add(e.Disputes, l.Plural(int64(e.Disputes), "dispute", "disputes"), "")
		add(e.OverdueInvoices, l.Plural(int64(e.OverdueInvoices), "overdue invoice", "overdue invoices"), "invoice_open")
		add(e.UndeliveredEmails, l.Plural(int64(e.UndeliveredEmails), "undelivered email", "undelivered emails"), "")
		add(e.FailedAddresses, l.Plural(int64(e.FailedAddresses), "failed email address", "failed email addresses"), "email_failed")
		all = append(all, row)
	}
	return all, err
}
