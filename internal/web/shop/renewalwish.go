package shop

import (
	"encoding/hex"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the part of the renewal page in which a holder wishes for a better place. One wish is for all their rights.

// placeWish returns nil unless the holder can make a wish, or has one in the ballot.
func placeWish(spec *eventspec.Spec, own ownRights) *page.PlaceWish {
	var v page.PlaceWish
	for _, right := range own.rights {
		if right.WishState != 0 {
			v.Entries = append(v.Entries, page.PlaceWishEntry{ID: strconv.FormatUint(draw.WishID(right.Ticket), 10), State: right.WishState.String()})
			v.Digest = hex.EncodeToString(own.renewal.Digest)
		}
	}
	mayWish := func(right holdfast.Right) bool {
		return right.State != holdfast.RightDeclined && right.State != holdfast.RightExpired
	}
	at := slices.IndexFunc(own.rights, mayWish)
	switch {
	case len(v.Entries) > 0:
		return &v
	case at < 0 || own.renewal.Wishes == holdfast.NoWishes || own.renewal.State != holdfast.RenewalOpen:
		return nil
	}
	v.Chosen = own.rights[at].Wish[:]
	add := func(options *[]page.PlaceOption, place holdfast.Place) {
		if name := spec.PlaceName(place); name != "" {
			*options = append(*options, page.PlaceOption{Place: place, Name: name})
		}
	}
	for i := range spec.Tiers {
		add(&v.Tiers, holdfast.TierPlace(holdfast.TierIndex(i)))
	}
	for i := range spec.Sections {
		add(&v.Sections, holdfast.SectionPlace(holdfast.SectionIndex(i)))
	}
	return &v
}

// saveWish stores the form's places, if it has any that are new.
func (s *Service) saveWish(p *server.PageRequest, rights []holdfast.Right) error {
	texts, hasWish := p.PostForm["place"]
	var places holdfast.Places
	for i, text := range texts {
		number, err := strconv.ParseUint(text, 10, 16)
		if err != nil || i >= len(places) {
			return &holdfast.Refusal{Outcome: holdfast.SelectionInvalid}
		}
		places[i] = holdfast.Place(number)
	}
	var tickets []holdfast.TicketID
	for _, right := range rights {
		if hasWish && right.Wish != places {
			tickets = append(tickets, right.Ticket)
		}
	}
	for some := range slices.Chunk(tickets, holdfast.UnitsPerOrderMax) {
		if err := conn.Of(s.cfg.Client).Send(p.Context(), p.Event.Ref, &command.PutWish{Tickets: some, Places: places}); err != nil {
			return err
		}
	}
	return nil
}
