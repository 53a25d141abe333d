package orders

import (
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the part of the API and the pages that open an order.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /api/v1/orders/{order}", server.Buyer, s.orStaffLink(s.getOrder, s.withBuyersLink(s.getOrder)))
	routes.Add("GET /api/v1/orders/{order}/tickets", server.Buyer, s.withTickets(s.getTickets))
	routes.Add("GET /api/v1/orders/{order}/tickets.pdf", server.Viewer, s.withTickets(s.ticketsPDF))
	routes.Add("GET /api/v1/orders/{order}/receipts.pdf", server.Viewer, s.WithOrder(s.receiptsPDF))
	routes.Add("POST /api/v1/orders/{order}/tickets/{number}/transfer", server.Viewer, s.ticketChange(s.postTransfer))
	routes.Add("DELETE /api/v1/orders/{order}/tickets/{number}/transfer", server.Viewer, s.ticketChange(s.cancelTransfer))
	routes.Add("POST /api/v1/orders/{order}/tickets/{number}/return", server.Viewer, s.ticketChange(s.returnTicket))
	routes.Add("DELETE /api/v1/orders/{order}/tickets/{number}/return", server.Viewer, s.ticketChange(s.withdrawReturn))
	routes.Add("POST /api/v1/orders/{order}/verification", server.Viewer, s.withTickets(s.postVerification))
	routes.Add("POST /api/v1/orders/{order}/accept", server.Viewer, s.withTransfer(s.postAccept))

	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionTickets, server.Forwarded, s.signTickets)
	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionCopyBuyer, server.Forwarded, s.copyBuyerForEdge)
	routes.Add("GET /o/{order}", server.Buyer, s.orStaffLink(s.orderPage, s.withTickets(s.ticketsPage)))
	routes.Add("GET /o/{order}/tickets/{number}", server.Viewer, s.withHeldTicket(s.changeTicketPage, verifyFirst))
	routes.Add("POST /o/{order}/tickets/{number}", server.Viewer, s.withHeldTicket(s.changeTicketForm, verifyFirst))
	routes.Add("GET /o/{order}/linked/{linked}", server.Buyer, s.WithProvenBuyerPage(s.openLinkedOrder))
	routes.Add("GET /o/{order}/verify", server.Viewer, s.withTickets(s.verifyPage))
	routes.Add("POST /o/{order}/verify", server.Viewer, s.withTickets(s.verifyForm))
	routes.Add("GET /o/{order}/accept", server.Viewer, s.withTransfer(s.acceptPage))
	routes.Add("POST /o/{order}/accept", server.Viewer, s.withTransfer(s.acceptForm))
	routes.Add("GET /o/{order}/tickets.pdf", server.Viewer, s.withTickets(s.ticketsPDF))
	routes.Add("GET /o/{order}/receipts.pdf", server.Viewer, s.WithOrder(s.receiptsPDF))
	routes.Add("GET /o/{order}/pass", server.Viewer, s.withTickets(s.walletPass))
	routes.Add("GET /o/offline.js", server.Buyer, s.offlineWorker)
	routes.Add("POST /o/{order}/email", server.Buyer, s.WithOrder(s.emailOrderForm))
	routes.Add("POST /o/{order}/return", server.Buyer, s.withBuyersLink(s.returnOrderForm))
	routes.Add("GET /find", server.Viewer, server.Page(s.findPage))
	routes.Add("POST /find", server.Viewer, server.Form(s.findForm))
	routes.Add("POST /webhooks/bounces", server.NewLimits(overload.Viewer, server.VisitorRate, bounceBytesMax).ReadByHandler(), s.postBounce)
	return routes
}
