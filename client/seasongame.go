package client

import (
	"cmp"
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lists and changes the single games of a season ticket. As in transfer.go, the caller checks that the person who
// asks holds the season ticket.

// TicketGames returns the games of a season ticket, the earliest first. season is the ticket's event. The list is empty for
// any other ticket.
func (c *Client) TicketGames(ctx context.Context, season holdfast.EventRef, ticket holdfast.TicketID) ([]holdfast.TicketGame, error) {
	return conn.Ask(ctx, c, season, query.TicketGames, ticket)
}

// GameRequest changes one game of a season ticket.
type GameRequest struct {
	TicketRequest // names the season ticket
	Game          holdfast.EventID
	Action        holdfast.GameAction // TransferGame, ReturnGame or TakeBackGame
	AsCredit      bool                // for ReturnGame: see ReturnTicketForCredit

	// Transfer, EmailHash and Person are those of a TransferRequest, for TransferGame. The id is one of Game.
	Transfer  holdfast.TransferID
	EmailHash holdfast.EmailHash
	Person    []byte

	// Holder and HolderPerson are optional, and matter only if a friend holds the season ticket. They are the new transfer of
	// Game by which that friend holds the game's ticket, and their data encrypted for it. With that, holdfast emails them.
	Holder       holdfast.TransferID
	HolderPerson []byte
}

// ChangeGame transfers one game of a season ticket, returns it for resale, or takes it back. It returns the game's own ticket,
// which has replaced the season ticket for that game; the ticket's order has the transfer that AcceptTransfer needs. It is
// refused like StartTransfer and ReturnTicket, by the game's rules, and with holdfast.GameNotCovered or
// holdfast.SeasonTicketUnpaid. A refused request changes nothing.
func (c *Client) ChangeGame(ctx context.Context, req GameRequest) (holdfast.TicketID, error) {
	cmd := &command.ChangeGame{Header: req.header(command.KindFor[command.ChangeGame]()), Order: req.Ticket.Order,
		Ticket: req.Ticket.Number, Version: req.Version, Game: req.Game, Action: req.Action, AsCredit: req.AsCredit,
		Transfer: cmp.Or(req.Transfer, NewTransferID(req.Game)), EmailHash: req.EmailHash, Person: req.Person,
		Holder: cmp.Or(req.Holder, NewTransferID(req.Game)), HolderPerson: req.HolderPerson}
	result, err := c.conn().Submit(ctx, req.Event, cmd)
	if err != nil || result.Hold.IsZero() {
		return holdfast.TicketID{}, err
	}
	return holdfast.TicketID{Order: result.Hold.Order(), Number: 1}, nil
}
