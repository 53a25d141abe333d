package dashboard

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the page on which staff change the single games of a season ticket for its holder.

var gameStateTexts = map[string]string{"covered": "On the season ticket", "played": "Played", "cancelled": "Cancelled",
	"own_ticket": "Separate ticket", "transfer_pending": "Transfer pending", "transferred": "Transferred",
	"returned": "Returned for resale", "refunded": "Refunded", "exchanged": "Exchanged"}

var gameResultTexts = map[string]string{
	"transfer":  "The friend gets an email. Until they accept, the holder has a separate ticket for the game.",
	"return":    "The seat is returned for that game. The buyer is refunded when it is sold.",
	"detach":    "The game has a separate ticket. Choose its new seat.",
	"take_back": "The holder has the game again, on its separate ticket.",
	"refund":    "The game's share is refunded, and its seat is on sale. If staff took the payment, pay it out on the order's page.",
}

// gameRow is one game in games.html.
type gameRow struct{ organizer.TicketGame }

// StateText returns the game's state in words.
func (g gameRow) StateText() string { return gameStateTexts[g.State] }

// Allows reports whether staff can take an action now.
func (g gameRow) Allows(action string) bool { return slices.Contains(g.Actions, action) }

// OrderPath returns the page of the order with the game's own ticket, or "" if it has none.
func (g gameRow) OrderPath() string {
	id, err := holdfast.ParseTicketID(g.Ticket)
	if err != nil {
		return ""
	}
	return "/dashboard/events/" + g.Event + "/orders/" + id.Order.String()
}

func (d *Dashboard) gamesPage(req *request) error {
	number, err := strconv.Atoi(cmp.Or(req.FormValue("ticket"), "1"))
	if err != nil || number < 1 {
		return apierror.NotFound("ticket")
	}
	if !req.Event.Spec.IsSeason() {
		return req.redirect("/orders/"+url.PathEscape(req.PathValue("order")), notice{Text: "Only a season ticket has single games.", Failed: true})
	}
	var order pagedata.LinkedOrder
	var games organizer.TicketGameList
	named := organizer.OrderRef{Event: req.Event.Name, Order: req.PathValue("order")}
	readAhead(req, pagedata.VoucherShop, req.eventRef())
	err = parallel.Do(
		into(&order, req, pagedata.Order, named),
		into(&games, req, organizer.ListTicketGames, organizer.TicketGamesRequest{OrderRef: named, Ticket: number}),
	)
	if err != nil {
		return err
	}
	page := struct {
		orderView
		Ticket  holdfast.Ticket
		Games   []gameRow
		CanEdit bool
	}{orderView: req.orderView(order), Ticket: order.Tickets[number-1], CanEdit: req.hasRole(orderEditors)}
	for _, game := range games.Items {
		page.Games = append(page.Games, gameRow{game})
	}
	return req.render("games", page)
}

func (d *Dashboard) changeGame(req *request) error {
	id, err := holdfast.ParseOrderID(req.PathValue("order"))
	if err != nil || req.ParseForm() != nil {
		return apierror.NotFound("order")
	}
	change := organizer.GameChange{OrderAction: req.orderAction(id), Game: req.PostFormValue("game"), Action: req.PostFormValue("action")}
	if change.Ticket, err = strconv.Atoi(cmp.Or(req.PostFormValue("ticket"), "1")); err != nil {
		return apierror.NotFound("ticket")
	}
	switch change.Action {
	case "transfer":
		change.Email = req.PostFormValue("email")
	case "return", "refund":
		change.AsCredit = req.PostForm.Has("as_credit")
	}
	back := "/orders/" + id.String() + "/games?ticket=" + strconv.Itoa(change.Ticket)
	games, err := organizer.ChangeGame.Call(req.Context(), req.caller(), change)
	if err != nil {
		return req.redirectWithError(back, err)
	}
	for _, game := range games.Items {
		if change.Action == "detach" && game.EventID == change.Game {
			return req.redirectTo(gameRow{game}.OrderPath()+"/reseat", notice{Text: gameResultTexts[change.Action]})
		}
	}
	return req.redirectWithSuccess(back, gameResultTexts[change.Action])
}
