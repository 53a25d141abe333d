package orders

import (
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/process/budget"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file gives buyers their receipts and credit notes. A friend who holds a ticket does not get them.

// receiptLinks returns a link for each document of an order. token is that of the order's link.
func receiptLinks(order holdfast.Order, buyer person.Person, token string, l *locale.Locale) (links []page.Link) {
	isInvoice := receipt.IsInvoice(order.SaleKind, buyer)
	for _, entry := range order.Entries {
		if entry.Receipt != "" {
			links = append(links, page.Link{Text: receipt.Heading(entry.Kind, entry.Receipt, isInvoice, l),
				URL: "/o/" + order.ID.String() + "/receipts.pdf?number=" + entry.Receipt + "&t=" + token})
		}
	}
	return links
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
