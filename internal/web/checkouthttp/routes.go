package checkouthttp

import (
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the checkout's part of the API, its pages, and the routes of the provider and of edge frontends.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("POST /api/v1/holds/{hold}/checkout", overload.Buyer, s.cfg.Shop.WithHold(s.beginCheckout))
	routes.Add("POST /api/v1/holds/{hold}/confirm", overload.Buyer, s.cfg.Shop.WithHold(s.getPaymentStatus))
	routes.Add("POST /api/v1/orders/{order}/pay", overload.Buyer, s.cfg.Orders.WithOrder(s.payAgain))
	routes.Add("POST /api/v1/orders/{order}/confirm", overload.Buyer, s.cfg.Orders.WithOrder(s.getRepaymentStatus))

	routes.Add("POST "+accounts.WebhookPath, overload.Internal, s.webhook)
	routes.Add("POST "+accounts.WebhookPathOf("{organization}"), overload.Internal, s.webhook)
	routes.Add("POST "+checkout.SettlementPath+"{action}", overload.Internal, s.serveSettlement)
	routes.Add("GET /e/{event}/checkout", overload.Buyer, server.Page(s.checkoutPage))
	routes.Add("POST /e/{event}/checkout", overload.Buyer, server.Form(s.checkoutForm))
	routes.Add("POST /e/{event}/tab", overload.Buyer, s.continueInTab)
	routes.Add("GET /o/{order}/pay", overload.Buyer, s.cfg.Orders.WithOrder(s.payAgainPage))
	routes.Add("POST /o/{order}/pay", overload.Buyer, s.cfg.Orders.WithOrder(s.payAgainForm))
	return routes
}
