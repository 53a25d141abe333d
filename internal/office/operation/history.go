package operation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

func init() { handle(organizer.GetOrderHistory, getOrderHistory) }

// purchaseEntry is an entry of the history of one of a purchase's orders.
type purchaseEntry struct {
	holdfast.HistoryEntry
	order *ordersummary.Summary
}

func (c *Call) historyOf(event holdfast.EventRef, order holdfast.OrderID) ([]holdfast.HistoryEntry, error) {
	return conn.Ask(c, c.Client, event, query.OrderHistory, query.OrderRequest{Order: order})
}

// purchaseHistory merges the histories of a purchase's orders, oldest first. What several of them record appears once.
func (c *Call) purchaseHistory(p *ordersummary.Purchase) (all []purchaseEntry, _ error) {
	histories := make([][]holdfast.HistoryEntry, len(p.Orders))
	err := parallel.Each(len(p.Orders), func(i int) (err error) {
		histories[i], err = c.historyOf(p.Orders[i].Event, p.Orders[i].ID)
		return err
	})
	if err != nil {
		return nil, err
	}
	for i, entries := range histories {
		for _, x := range entries {
			repeatsSale := x.Kind == holdfast.HistoryGameDetached && p.Orders[i].SeasonTicket.Number != 0
			if !isToldElsewhere(&x, i == 0) && !repeatsSale {
				all = append(all, purchaseEntry{x, &p.Summaries[i]})
			}
		}
	}
	// The first sale stays first, whatever the clock of an offline door says.
	slices.SortStableFunc(all[1:], func(a, b purchaseEntry) int { return a.At.Compare(b.At) })
	return withEachBanLiftedOnce(all), nil
}

// isToldElsewhere reports whether another entry is the purchase's line for the same action. A change of the buyer is
// recorded with every order, and the first order has seen all of them.
func isToldElsewhere(x *holdfast.HistoryEntry, isOfFirstOrder bool) bool {
	switch x.Kind {
	case holdfast.HistoryReplaces, holdfast.HistoryAddOnsBought, holdfast.HistoryLinkedDispute:
		return true
	case holdfast.HistoryAddressChanged, holdfast.HistoryDetailsChanged, holdfast.HistoryMetadataChanged:
		return !isOfFirstOrder
	case holdfast.HistoryErased: // that of a friend names their ticket
		return !isOfFirstOrder && len(x.Tickets) == 0
	}
	return false
}

// withEachBanLiftedOnce keeps one line for the end of a ban, which is recorded with each order that the ban has cancelled.
func withEachBanLiftedOnce(all []purchaseEntry) (kept []purchaseEntry) {
	isLifted := false
	for _, x := range all {
		if x.Kind != holdfast.HistoryBanLifted || !isLifted {
			kept = append(kept, x)
		}
		if x.Kind == holdfast.HistoryBanned || x.Kind == holdfast.HistoryBanLifted {
			isLifted = x.Kind == holdfast.HistoryBanLifted
		}
	}
	return kept
}

func getOrderHistory(c *Call, in *organizer.OrderRef) (out organizer.History, err error) {
	if id, err := holdfast.ParseOrderID(in.Order); err == nil {
		readscope.Ahead(c, func() { _, _ = c.historyOf(c.Event.EventRef, id) })
		readscope.Ahead(c, func() { c.readProblemsAhead(id) })
	}
	p, err := c.openPurchase(c.finder(), in.Order)
	if err != nil {
		return out, err
	}
	var problems purchaseProblems
	var entries []purchaseEntry
	err = parallel.Do(
		func() error { return problems.read(c, &p.Purchase.Purchase) },
		func() (err error) {
			entries, err = c.purchaseHistory(&p.Purchase)
			return err
		})
	for i, x := range entries {
		o := x.order.Order
		layout := x.order.Layout
		origin := o.LinkTo(holdfast.Origin)
		entry := organizer.HistoryEntry{
			At:     x.At.UTC(),
			Kind:   x.Kind.String(),
			Door:   x.Door,
			Author: apikey.AuthorLabel(x.Author),
		}
		if x.Kind == holdfast.HistoryBooked {
			entry.Kind = x.Ledger.String()
		}
		if x.Kind == holdfast.HistoryEmailSent && x.Email.StopsAfterComplaint() && problems.hadComplained(x.At) {
			entry.Kind = "email_suppressed"
		}
		entry.Text = cmp.Or(historyTexts[entry.Kind], strings.ReplaceAll(entry.Kind, "_", " "))
		if o.SaleKind == holdfast.SoldByTransfer {
			entry.Text = cmp.Or(transferHistoryTexts[entry.Kind], entry.Text)
		}
		if x.Kind == holdfast.HistoryEmailBounced {
			entry.Address = addressBefore(entries[i:], p.Named.Person)
			entry.Text = fmt.Sprintf("Email to %s bounced", cmp.Or(entry.Address, "the buyer"))
		}
		switch {
		case x.Email != 0:
			entry.Email = x.Email.String()
			entry.Text += ": " + cmp.Or(emailTexts[x.Email], strings.ReplaceAll(entry.Email, "_", " "))
		case x.Kind == holdfast.HistoryReseated, x.Kind == holdfast.HistoryMoved:
			entry.From = layout.Label(x.From)
			entry.To = layout.Label(x.To)
			entry.Text = fmt.Sprintf("Reseated from %s to %s", entry.From, entry.To)
		case x.Door != "":
			entry.Text += " at " + x.Door
		case x.Kind == holdfast.HistoryExchanged, x.Kind == holdfast.HistoryGameDetached: // its amount stays in the purchase
		case x.Ledger == holdfast.LedgerSale && o.SeasonTicket.Number != 0:
			entry.Text = "Separate ticket issued for " + x.order.Title
		case x.Ledger == holdfast.LedgerSale && o.SaleKind == holdfast.SoldElsewhere:
			entry.Text = "Imported"
		case x.Ledger == holdfast.LedgerSale && origin != nil && len(origin.Tickets) > 0:
			entry.Text = "Issued in exchange"
			if o.Balance.PaidMinor > 0 {
				entry.Text += ", difference paid"
				entry.Amount = new(x.order.Money(o.Balance.PaidMinor))
			}
		case x.AmountMinor != 0:
			entry.Amount = &holdfast.Money{AmountMinor: x.AmountMinor, Currency: o.Amount.Currency}
		}
		for _, number := range x.Tickets {
			entry.Tickets = append(entry.Tickets, ordersummary.TicketName(o.Code, number))
		}
		out.Items = append(out.Items, entry)
	}
	problems.addTo(&out, &p.Purchase)
	return out, err
}

// addressBefore returns the address that a buyer had before the latest entries of a history, or "" if it is not stored.
func addressBefore(latest []purchaseEntry, buyer person.Person) string {
	addresses := []string{buyer.Email.String(), buyer.PreviousEmail.String(), ""}
	for _, x := range latest {
		if x.Kind == holdfast.HistoryAddressChanged && len(addresses) > 1 {
			addresses = addresses[1:]
		}
	}
	return addresses[0]
}

// historyTexts has the words for each organizer.HistoryEntry.Kind.
var historyTexts = map[string]string{
	"sale":                 "Sold",
	"captured":             "Payment received",
	"capture_failed":       "The payment failed",
	"refund":               "Refund granted",
	"refund_paid":          "Refund paid out",
	"refund_failed":        "The refund failed",
	"refund_retried":       "Refund retried",
	"provider_refund":      "Refunded at the payment provider",
	"dispute_opened":       "The payment is disputed",
	"dispute_inquiry":      "Dispute inquiry: respond at the payment provider",
	"chargeback_reversed":  "Dispute won after all: the bank returned the money",
	"dispute_won":          "Dispute won",
	"chargeback":           "Dispute lost: the bank took the money back",
	"payment_recorded":     "Payment for the invoice",
	"payment_corrected":    "Payment method corrected",
	"invoice_cancelled":    "Invoice cancelled",
	"cancelled":            "Cancelled before it was paid",
	"banned":               "Cancelled with its group, after a review",
	"code_changed":         "The seller changed the code",
	"suspended":            "Blocked or unpaid at the seller",
	"reinstated":           "No longer cancelled at the seller",
	"resumed":              "Valid again at the seller",
	"ban_lifted":           "Ban lifted: the buyer may buy again",
	"email_requested":      "Tickets requested again",
	"email_sent":           "Email to the buyer",
	"email_failed":         "Email could not be delivered",
	"email_complaint":      "The buyer reported an email as spam",
	"email_suppressed":     "Not sent after a spam complaint",
	"friend_email_bounced": "Email to a friend bounced",
	"friend_emailed":       "Email to a friend",
	"address_changed":      "Email address changed",
	"details_changed":      "Buyer's details changed",
	"metadata_changed":     "Metadata changed",
	"erased":               "Personal data erased",
	"game_detached":        "A game was taken off the season ticket",
	"game_cancelled":       "A game was cancelled",
	"transfer_started":     "Transfer started",
	"transfer_cancelled":   "Transfer cancelled",
	"transferred":          "Accepted by a friend",
	"recalled":             "Given back to the buyer",
	"given_out":            "Tickets printed or read by staff",
	"returned":             "Returned for resale",
	"return_withdrawn":     "Return withdrawn",
	"exchanged":            "Exchanged",
	"scanned_in":           "Entered",
	"scanned_out":          "Left",
	"scan_refused":         "Turned away",
	"scan_undone":          "Scanned by mistake",
}

// transferHistoryTexts replaces historyTexts for a bank transfer from the checkout, which has no invoice.
var transferHistoryTexts = map[string]string{
	"payment_recorded":  "Bank transfer received",
	"invoice_cancelled": "Order cancelled",
}

// emailTexts says what an email was about, where the name of its reason does not.
var emailTexts = map[holdfast.NotificationReason]string{
	holdfast.NotificationPaid:           "tickets",
	holdfast.NotificationInvoiced:       "tickets and invoice",
	holdfast.NotificationRefunded:       "refund",
	holdfast.NotificationUnpaid:         "payment failed",
	holdfast.NotificationCancelled:      "order cancelled",
	holdfast.NotificationBanned:         "order cancelled after a review",
	holdfast.NotificationReseated:       "new seats",
	holdfast.NotificationExchanged:      "exchanged tickets",
	holdfast.NotificationMessage:        "your email to all holders",
	holdfast.NotificationPostponed:      "new date",
	holdfast.NotificationAddressChanged: "notice to the previous address",
	holdfast.NotificationRecalled:       "ticket is back with the buyer",
}
