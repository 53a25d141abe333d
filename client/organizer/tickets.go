package organizer

// GetTickets reads the codes of an order's tickets. A ticket that is not valid, or that the buyer has transferred, is
// left out. The order's history and the audit log record who has read them.
var GetTickets = define[OrderRef, Tickets](Row{Name: "getOrderTickets",
	Route: "GET /events/{event}/orders/{order}/tickets", Roles: OrderEditors, Command: "order tickets",
	Summary: "Give out the codes of an order's valid tickets, which its history records",
	Needs:   MasterKeys | Secret,
	Help: `--pdf also writes the tickets into a file, one to a page. Everyone who has a code or the file has the tickets.
Staff need only "holdfast login". An operator needs the secret of the frontends, and the master keys for the name.`,
	Example: "holdfast order tickets hamlet K7M3QXA --pdf tickets.pdf",
})

// PrintTickets returns the tickets of GetTickets as a PDF. Without any it fails with the code no_valid_ticket.
var PrintTickets = define[TicketsPrintRequest, File](Row{Name: "printOrderTickets",
	Route: "GET /events/{event}/orders/{order}/tickets.pdf", Roles: OrderEditors, Command: "order tickets",
	Summary: "Download an order's valid tickets as a PDF, one to a page, which its history records"})

// TicketsPrintRequest says how an order's tickets are printed.
type TicketsPrintRequest struct {
	PrintRequest
	Paper    string `json:"-" query:"paper"` // a4, which is the default, or stock: 5.5 by 2 inches in pure black
	Purchase bool   `json:"-" query:"purchase" help:"also the tickets of the other orders of its purchase: exchanges and add-ons"`
}

// PrintRequest names the order whose tickets or receipts are printed.
type PrintRequest struct {
	OrderRef
	Language string `json:"-" query:"language"` // such as de; by default the buyer's, or else the shop's
}

// Tickets gives access to an event. Treat it like a password.
type Tickets struct {
	Order   string       `json:"order"`
	URL     string       `json:"url"` // as in Order, but it also shows the codes
	Tickets []TicketCode `json:"tickets"`
}

// TicketCode is a valid ticket.
type TicketCode struct {
	Ticket
	Code string `json:"code"` // the text of the QR code
}
