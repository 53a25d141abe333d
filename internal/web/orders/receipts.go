package orders

import (
	"context"
	"errors"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file gives buyers their receipts and credit notes. A friend who holds a ticket does not get them.

// receiptLinks returns a link for each document. Those of a locked order ask for the proof of being the buyer, and those that
// this frontend cannot print have no URL.
func (p *purchasePage) receiptLinks() (links []page.Link) {
	entries := p.purchase.Receipts()
	addressee := p.buyer
	if len(entries) > 0 && addressee == (person.Person{}) && !p.isEdge() { // if this fails, so does the link
		addressee, _ = p.addresseeOf(p.request.Request, &p.parts[0].order)
	}
	for _, entry := range entries {
		part := &p.parts[entry.OrderIndex]
		text := receipt.Heading(entry.Kind, entry.Receipt, person.IsInvoice(part.order.SaleKind, addressee), p.request.Locale)
		switch {
		case part.isLocked && p.canEmailTickets():
			links = append(links, page.Link{Text: text, URL: p.link.verifyPath(0)})
		case part.isLocked:
		case p.mayPrintReceipts(&part.order):
			links = append(links, page.Link{Text: text, URL: part.receiptPath(entry.Receipt)})
		default:
			links = append(links, page.Link{Text: text})
		}
	}
	return links
}

// mayPrintReceipts is false if the order alone shows that addresseeOf would refuse.
func (s *Service) mayPrintReceipts(o *holdfast.Order) bool {
	return !s.isEdge() || !person.IsInvoice(o.SaleKind, person.Person{})
}

func (l ticketLink) receiptPath(number string) string {
	return "/o/" + l.order.ID.String() + "/receipts.pdf?number=" + number + "&t=" + l.token
}

func (s *Service) receiptsPDF(r *server.Request, order holdfast.Order) error {
	all, err := s.cfg.Client.OrderReceipts(r.Context(), r.Event.Ref, order.ID)
	if err != nil {
		return err
	}
	buyer, err := s.addresseeOf(r, &order)
	if err != nil {
		return err
	}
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

var errInvoiceAtEdge = apierror.New(http.StatusForbidden, "invoice_by_email",
	"an invoice cannot be downloaded here; it is attached to the email with your order, or ask the organizer for it")

// addresseeOf returns the person to whom the documents of an order are addressed. An edge frontend may not learn names, so it
// prints only receipts, which have none.
func (s *Service) addresseeOf(r *server.Request, order *holdfast.Order) (none person.Person, _ error) {
	if !s.isEdge() {
		return person.Invoices{Client: s.cfg.Client, Vault: s.cfg.Persons}.Addressee(r.Context(), order)
	}
	isInvoice := false
	err := s.Calls.Do(r.Context(), func(ctx context.Context) (err error) {
		isInvoice, err = s.cfg.PaymentFrontends.IsInvoice(ctx, r.Event.Ref.ID, order.ID)
		return err
	})
	switch {
	case err != nil:
		s.cfg.Log.WarnContext(r.Context(), "no payment frontend has said whether an order has an invoice", "order", order.ID.String(), "err", err)
		return none, &holdfast.Error{Kind: holdfast.Unavailable, Message: "the receipt cannot be shown right now; try again"}
	case isInvoice:
		return none, errInvoiceAtEdge
	}
	return none, nil
}

// isInvoiceForEdge also calls a document an invoice if its addressee is gone, so that it is not printed.
func (s *Service) isInvoiceForEdge(r *server.Request) error {
	asked, err := s.readForwarded(r)
	if err != nil {
		return err
	}
	order, err := s.cfg.Client.GetOrder(r.Context(), r.Event.Ref, asked.Order)
	if err != nil {
		return err
	}
	addressee, err := s.addresseeOf(r, &order)
	if err != nil && !errors.Is(err, holdfast.NotFound) {
		return err
	}
	return r.JSON(http.StatusOK, checkout.ForwardedResponse{IsInvoice: err != nil || person.IsInvoice(order.SaleKind, addressee)})
}
