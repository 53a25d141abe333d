package organizer

// GetOrder reads an order.
var GetOrder = define[OrderRef, Order](Row{Name: "getEventOrder", Route: "GET /events/{event}/orders/{order}",
	Roles: OrderReaders, Command: "order show", Summary: "Read an order with its buyer, its tickets and its ledger"})

// OrderRef names an order.
type OrderRef struct {
	Event string `json:"-" path:"event"`
	Order string `json:"-" path:"order"` // its id, or its short code such as K7M3QXA
}
