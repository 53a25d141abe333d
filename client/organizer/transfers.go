package organizer

// RecallTicket gives a ticket that was transferred back to the order's buyer, with a new code, and emails both. It changes
// nothing if the buyer has the ticket.
var RecallTicket = define[RecallRequest, Order](Row{Name: "recallTicket",
	Route: "POST /events/{event}/orders/{order}/recall", Roles: OrderEditors, Command: "order recall",
	Summary: "Give a ticket that was transferred back to its buyer",
	Needs:   MasterKeys,
	Help:    "The ticket gets a new code, and both people get an email.",
	Example: "holdfast order recall hamlet K7M3QXA --ticket 2",
})

// RecallRequest names one ticket of an order.
type RecallRequest struct {
	OrderAction
	Ticket int `json:"ticket" cli:",required" help:"the ticket's number in the order, from 1"`
}
