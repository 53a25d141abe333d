package orders

import (
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// Routes lists the part of the API and the pages that open an order.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /api/v1/orders/{order}", server.Visit, s.orStaffLink(s.getOrder, s.withBuyersLink(s.getOrder)))
	routes.Add("GET /api/v1/orders/{order}/purchase", server.Visit, s.withBuyersLink(s.getPurchase))
	routes.Add("GET /api/v1/orders/{order}/tickets", server.Visit, s.withTickets(s.getTickets))
	routes.Add("GET /api/v1/orders/{order}/tickets.pdf", server.Visit, s.withTickets(s.ticketsPDF))
	routes.Add("GET /api/v1/orders/{order}/receipts.pdf", server.Visit, s.WithOrder(s.receiptsPDF))
	routes.Add("POST /api/v1/orders/{order}/tickets/{number}/transfer", server.Visit, s.ticketChange(s.postTransfer))
	routes.Add("DELETE /api/v1/orders/{order}/tickets/{number}/transfer", server.Visit, s.ticketChange(s.cancelTransfer))
	routes.Add("POST /api/v1/orders/{order}/tickets/{number}/return", server.Visit, s.ticketChange(s.returnTicket))
	routes.Add("DELETE /api/v1/orders/{order}/tickets/{number}/return", server.Visit, s.ticketChange(s.withdrawReturn))
	routes.Add("POST /api/v1/orders/{order}/credit", server.Visit, s.WithProvenBuyer(s.postCredit))
	routes.Add("DELETE /api/v1/orders/{order}/credit", server.Visit, s.WithProvenBuyer(s.deleteCredit))
	routes.Add("POST /api/v1/orders/{order}/verification", server.Visit, s.withTickets(s.postVerification))
	routes.Add("POST /api/v1/orders/{order}/accept", server.Visit, s.withTransfer(s.postAccept))
	routes.Add("GET /api/v1/my-tickets", server.Visit, s.withCustomer(s.getMyTickets))
	routes.Add("POST /api/v1/my-tickets/sign-in", server.Join, s.postCustomerSignIn)
	routes.Add("POST /api/v1/my-tickets/sign-in/code", server.Visit, s.postCustomerCode)

	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionTickets, server.Forwarded, s.signTickets)
	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionSubscribe, server.Forwarded, s.consentForEdge(s.subscribe))
	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionUnsubscribe, server.Forwarded, s.consentForEdge(s.unsubscribe))
	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionLeaveList, server.Forwarded, s.leaveListForEdge)
	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionIsInvoice, server.Forwarded, s.isInvoiceForEdge)
	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionChangeEmail, server.Forwarded, s.changeEmailForEdge)
	routes.Add("GET /o/{order}", server.Visit, sharingReads(s.orStaffLink(s.orderPage, s.withTickets(s.ticketsPage))))
	routes.Add("GET /o/{order}/tickets/{number}", server.Visit, s.withHeldTicket(s.changeTicketPage, verifyFirst))
	routes.Add("POST /o/{order}/tickets/{number}", server.Visit, s.withHeldTicket(s.changeTicketForm, verifyFirst))
	routes.Add("GET /o/{order}/verify", server.Visit, s.withTickets(s.verifyPage))
	routes.Add("POST /o/{order}/verify", server.Visit, s.withTickets(s.verifyForm))
	routes.Add("GET /o/{order}/accept", server.Visit, s.withTransfer(s.acceptPage))
	routes.Add("POST /o/{order}/accept", server.Visit, s.withTransfer(s.acceptForm))
	routes.Add("GET /o/{order}/tickets.pdf", server.Visit, s.withTickets(s.ticketsPDF))
	routes.Add("GET /o/{order}/receipts.pdf", server.Visit, s.WithOrder(s.receiptsPDF))
	routes.Add("GET /o/{order}/pass", server.Visit, s.withTickets(s.walletPass))
	routes.Add("GET /o/offline.js", server.Visit, s.offlineWorker)
	routes.Add("POST /o/{order}/email", server.Visit, s.WithOrder(s.emailOrderForm))
	routes.Add("GET /e/{event}/balance", server.Visit, s.balancePage)
	routes.Add("POST /e/{event}/balance", server.Visit, server.Form(s.balanceForm))
	routes.Add("GET /unsubscribe", server.Visit, s.leaveListPage)
	routes.Add("POST /unsubscribe", server.Visit, server.Form(s.leaveListForm))
	routes.Add("GET /e/{event}/subscribe", server.Visit, s.subscribePage)
	routes.Add("POST /e/{event}/subscribe", server.Visit, server.Form(s.subscribeForm))
	routes.Add("GET /e/{event}/unsubscribe", server.Visit, s.unsubscribePage)
	routes.Add("POST /e/{event}/unsubscribe", server.Visit, server.Form(s.unsubscribeForm))
	routes.Add("POST /o/{order}/credit", server.Visit, s.withBuyersLink(s.creditForm))
	routes.Add("POST /o/{order}/return", server.Visit, s.withBuyersLink(s.returnOrderForm))
	routes.Add("GET "+myTicketsPath, server.Visit, sharingReads(server.Page(s.findPage)))
	routes.Add("POST "+myTicketsPath, server.Join, server.Form(s.findForm))
	routes.Add("GET "+signin.CustomerLinkPath, server.Visit, server.Page(s.linkPage))
	routes.Add("POST "+signin.CustomerLinkPath, server.Visit, server.Form(s.linkPage))
	routes.Add("POST "+myTicketsPath+"/sign-out", server.Visit, server.Form(s.signOutForm))
	routes.Add("POST /webhooks/bounces", server.NewLimits(overload.Waiter, server.VisitorRate, bounceBytesMax).ReadByHandler(), s.postBounce)
	return routes
}
