package operation

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file lets staff look at the entrants of a ballot.

func init() {
	handle(organizer.ListWinners, func(c *Call, in *organizer.WinnersRequest) (organizer.EntrantList, error) {
		from, err := strconv.ParseUint(cmp.Or(in.Cursor, "0"), 10, 32)
		if err != nil {
			return organizer.EntrantList{}, errCursor
		}
		return c.entrants(&in.BallotRequest, query.EntrantsRequest{From: uint32(from)})
	})
	handle(organizer.FindEntrant, func(c *Call, in *organizer.EntrantSearch) (organizer.EntrantList, error) {
		address, err := email.Parse(in.Email)
		if err != nil {
			return organizer.EntrantList{}, err
		}
		if c.Vault == nil {
			return organizer.EntrantList{}, errNoVault
		}
		mailbox := c.traitsOf(person.Person{Email: address})[holdfast.Mailbox]
		return c.entrants(&in.BallotRequest, query.EntrantsRequest{Mailbox: mailbox})
	})
	handle(organizer.RemindWinners, func(c *Call, _ *organizer.EventRef) (organizer.Ballot, error) {
		err := c.send(&command.RemindWinners{})
		if errors.Is(err, holdfast.BallotNotOpen) {
			err = &holdfast.Refusal{Op: "ballot remind", Outcome: holdfast.BallotNotOpen, Reason: "no ballot has winners who can still pay"}
		}
		if err != nil {
			return organizer.Ballot{}, err
		}
		return getBallot(c, &organizer.BallotRequest{})
	})
}

func (c *Call) entrants(in *organizer.BallotRequest, request query.EntrantsRequest) (list organizer.EntrantList, _ error) {
	_, ballot, err := c.ballotPhase(in)
	if err != nil {
		return list, err
	}
	request.Phase = ballot.Phase
	page, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Entrants, request)
	if err != nil {
		return list, err
	}
	if page.Next != 0 {
		list.Paging = organizer.Paging{HasMore: true, NextCursor: fmt.Sprint(page.Next)}
	}
	var ids []holdfast.HoldID
	for _, e := range page.Entrants {
		ids = append(ids, e.ID)
	}
	persons, problems, err := c.recipientsOf(ids)
	if err != nil {
		return list, err
	}
	list.Items = []organizer.Entrant{}
	for i := range page.Entrants {
		entrant := describeEntrant(&page.Entrants[i], persons[i].Email)
		entrant.EmailProblem = problems[i]
		list.Items = append(list.Items, entrant)
	}
	return list, err
}

func describeEntrant(e *holdfast.Entrant, address email.Address) organizer.Entrant {
	out := organizer.Entrant{
		Email:    address.String(),
		State:    e.State.String(),
		Tickets:  int(e.Wish.Count),
		Position: e.Position,
		Group:    groupID(&e.Traits, holdfast.Mailbox),
	}
	if e.Offer != (holdfast.HoldID{}) {
		out.Date = e.Date.Name
	}
	for _, kind := range e.Wish.Tickets {
		out.Tickets += int(kind.Count)
	}
	if e.Obstacle != 0 {
		out.Obstacle = e.Obstacle.String()
	}
	if e.State == holdfast.BallotOffered {
		out.PayBy = new(e.OfferEnds.UTC())
	}
	if e.Order != 0 {
		out.Order = e.Order.String()
		out.OrderID = e.Offer.Order().String()
	}
	return out
}
