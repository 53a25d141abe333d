package orderjson

import (
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
)

// TicketGame returns a game of a season ticket, with the actions that it allows at the time now. spec is the game's.
func TicketGame(g *holdfast.TicketGame, spec *eventspec.Spec, now time.Time) organizer.TicketGame {
	out := organizer.TicketGame{Event: spec.Name, EventID: g.Event.String(), Title: eventinfo.Title(spec),
		StartsAtMs: spec.Details.Starts.UnixMs, State: g.State.String(), ShareMinor: g.ShareMinor, ResaleMinor: g.ResaleMinor}
	if g.Ticket.Number != 0 {
		out.Ticket = g.Ticket.String()
	}
	offer := func(action holdfast.GameAction, isAllowed bool) {
		if isAllowed {
			out.Actions = append(out.Actions, action.String())
		}
	}
	offer(holdfast.TransferGame, g.Allows(holdfast.MayTransfer, now))
	offer(holdfast.ReturnGame, g.Allows(holdfast.MayResell, now))
	offer(holdfast.TakeBackGame, g.State == holdfast.GameTransferPending || g.Allows(holdfast.MayWithdrawResale, now))
	offer(holdfast.DetachGame, g.Ticket.Number == 0 && g.Allows(holdfast.StaffMayReseat, now))
	offer(holdfast.RefundGame, g.Allows(holdfast.StaffMayRefund, now))
	return out
}
