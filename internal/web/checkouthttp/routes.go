package checkouthttp

import (
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the checkout's part of the API, its pages, and the routes of the provider and of edge frontends.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("POST /api/v1/holds/{hold}/checkout", server.Visit, s.withHoldToPay(s.beginCheckout))
	routes.Add("POST /api/v1/holds/{hold}/confirm", server.Visit, s.withHoldToPay(s.getPaymentStatus))
	routes.Add("GET /api/v1/holds/{hold}/vouchers", server.Visit, s.withHoldToPay(s.getVouchers))
	routes.Add("POST /api/v1/holds/{hold}/vouchers", server.Visit, s.withHoldToPay(s.postVoucher))
	routes.Add("DELETE /api/v1/holds/{hold}/vouchers/{voucher}", server.Visit, s.withHoldToPay(s.deleteVoucher))
	routes.Add("POST /api/v1/orders/{order}/pay", server.Visit, s.cfg.Orders.WithOrder(s.payAgain))
	routes.Add("POST /api/v1/orders/{order}/confirm", server.Visit, s.cfg.Orders.WithOrder(s.getRepaymentStatus))

	const changes = "/api/v1/orders/{order}/changes"
	proven := s.cfg.Orders.WithProvenBuyer
	routes.Add("POST "+changes, server.Visit, proven(s.postChange))
	routes.Add("DELETE "+changes+"/{change}", server.Visit, proven(s.withChange(s.deleteChange)))
	routes.Add("POST "+changes+"/{change}/checkout", server.Visit, proven(s.withChange(s.postChangeCheckout)))
	routes.Add("POST "+changes+"/{change}/confirm", server.Visit, proven(s.withChange(s.getChangeStatus)))

	webhooks := server.NewLimits(overload.Internal, server.WebhookRate, checkout.WebhookBytesMax).ReadByHandler()
	routes.Add("POST "+accounts.WebhookPath, webhooks, s.webhook)
	routes.Add("POST "+accounts.WebhookPathOf("{organization}"), webhooks, s.webhook)
	routes.Add("POST "+checkout.ForwardingPath+"{action}", server.Forwarded, s.serveForwarded)
	routes.Add("POST "+checkout.ForwardingPath+checkout.ActionVouchers, server.Forwarded, s.changeVouchersForEdge)
	routes.Add("GET /e/{event}/checkout", server.Visit, server.Page(s.checkoutPage))
	routes.Add("POST /e/{event}/checkout", server.Visit, server.Form(s.checkoutForm))
	routes.Add("GET /e/{event}/checkout/transfer.png", server.Visit, s.transferImage)
	routes.Add("POST /e/{event}/tab", server.Visit, s.continueInTab)
	routes.Add("GET /o/{order}/pay", server.Visit, s.cfg.Orders.WithOrder(s.payAgainPage))
	routes.Add("POST /o/{order}/pay", server.Visit, s.cfg.Orders.WithOrder(s.payAgainForm))

	provenPage := s.cfg.Orders.WithProvenBuyerPage
	routes.Add("GET /o/{order}/change", server.Visit, s.cfg.Orders.WithOtherExchanges(s.changePage))
	routes.Add("POST /o/{order}/change", server.Visit, provenPage(s.changeForm))
	routes.Add("GET /o/{order}/change/{change}", server.Visit, provenPage(s.withChangePage(s.changeReviewPage)))
	routes.Add("POST /o/{order}/change/{change}", server.Visit, provenPage(s.withChangePage(s.changeReviewForm)))
	return routes
}
