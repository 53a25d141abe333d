// Package ticket says which tickets of an order a holder sees, makes their codes, and draws them as QR codes and PDFs.
package ticket

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
)

// Code returns the code that is printed on a ticket or voucher of an order, or "" if the ticket is not valid.
func Code(s *ticketcode.Signer, o *holdfast.Order, t holdfast.Ticket) string {
	if !t.Valid() {
		return ""
	}
	if t.Voucher != nil {
		return voucher.CodeOf(s, o, t).Text()
	}
	if t.ExternalCode != "" {
		return t.ExternalCode
	}
	return s.Code(ticketcode.Ticket{TicketRef: o.TicketRef(t), AddOn: t.AddOn})
}
