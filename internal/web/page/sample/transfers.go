package sample

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// transfers returns the pages on which a ticket is transferred or returned.
func transfers() []State {
	const deadline = "Friday, 12 March 2027, 17:30"
	change := variants("change-ticket-", (*page.Pages).ChangeTicket, func() page.ChangeTicketView {
		return page.ChangeTicketView{
			Frame:         frame(),
			Event:         Head(),
			Seat:          seats()[0],
			Action:        "/o/evt_7-12/tickets/1?t=x",
			Tickets:       "/o/evt_7-12?t=x",
			CanTransfer:   true,
			TransferUntil: deadline,
			CanReturn:     true,
			ReturnUntil:   deadline,
			Refund:        euros(8900),
			Kept:          euros(200),
		}
	})
	holder := page.HolderView{Frame: frame(), TicketList: Order().Dates[0].TicketList}
	holder.Tickets = holder.Tickets[:1]
	held := &holder.Tickets[0]
	held.OneOf = ""
	held.Price = holdfast.Money{}
	held.Change = &page.Link{
		Text: "Transfer",
		URL:  "/o/evt_7-12-1/tickets/1?t=x",
	}
	verify := variants("verify-", (*page.Pages).Verify, func() page.VerifyView {
		return page.VerifyView{Frame: frame(), Event: Head(), Action: "/o/evt_7-12/verify?t=x", Tickets: "/o/evt_7-12?t=x"}
	})
	return []State{
		verify("address", func(*page.VerifyView) {}),
		verify("code", func(v *page.VerifyView) {
			v.Sent = true
			v.Email = "ann@example.org"
		}),
		change("both", func(*page.ChangeTicketView) {}),
		change("pending", func(v *page.ChangeTicketView) {
			v.PendingUntil = deadline
			v.PendingTo = "bob@example.org"
		}),
		change("returned", func(v *page.ChangeTicketView) {
			v.CanTransfer = false
			v.CanReturn = false
			v.Returned = true
		}),
		state("accept", (*page.Pages).Accept, page.AcceptView{Frame: frame(), Event: Head(), Seat: seats()[0],
			Action: "/o/evt_7-12/accept?t=x", Until: deadline}),
		state("holder", (*page.Pages).Holder, holder),
	}
}
