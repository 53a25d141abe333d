package orders

import (
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file gives buyers their receipts and credit notes. A friend who holds a ticket does not get them.

// receiptLinks returns a link for each document. Those of a locked order ask for the proof of being the buyer.
func (p *purchasePage) receiptLinks() (links []page.Link) {
	for _, entry := range p.purchase.Receipts() {
		part := &p.parts[entry.OrderIndex]
		text := receipt.Heading(entry.Kind, entry.Receipt, receipt.IsInvoice(part.order.SaleKind, p.buyer), p.request.Locale)
		switch {
		case !part.isLocked:
			links = append(links, page.Link{Text: text, URL: part.receiptPath(entry.Receipt)})
		case p.canEmailTickets():
			links = append(links, page.Link{Text: text, URL: p.link.verifyPath(0)})
		}
	}
	return links
}

func (l ticketLink) receiptPath(number string) string {
	return "/o/" + l.order.ID.String() + "/receipts.pdf?number=" + number + "&t=" + l.token
}

func (s *Service) receiptsPDF(r *server.Request, order holdfast.Order) error {
	all, err := s.cfg.Client.OrderReceipts(r.Context(), r.Event.Ref, order.ID)
	if err != nil {
		return err
	}
	buyer := s.personOf(r, order.ID.Hold())
	var file receipt.File
	if err := r.InTurn(budget.PDF, func() (err error) {
		file, err = s.cfg.Printer.Receipts(all, r.FormValue("number"), buyer, r.Language())
		return err
	}); err != nil {
		return err
	}
	r.Writer.Header().Set("Content-Disposition", `attachment; filename="`+file.Name+`"`)
	return r.Bytes(http.StatusOK, ticket.PDFType, file.Content)
}
