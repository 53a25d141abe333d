package operation

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// This file makes the list with which a scanner goes on without a network.

// doorListReuse says for how many times as long as it took to make a list it is handed out again. However many doors
// ask, an event's list then takes at most a tenth of a CPU, and that of a small event is always fresh.
const doorListReuse = 10

func getDoorList(c *Call, _ *organizer.EventRef) (organizer.File, error) {
	signer, err := c.TicketSigner()
	if err = cmp.Or(err, c.checkHasDoor()); err != nil {
		return organizer.File{}, err
	}
	data, err := c.doorLists.Load(c, c.Event.ID, func() ([]byte, time.Duration, error) {
		began := time.Now()
		list := organizer.DoorList{At: began.UTC(), Keys: [][]byte{signer.Public()}, Personalized: c.Event.Spec.Personalized}
		var tickets []holdfast.DoorTicket
		// Other doors wait for this list too, so it goes on if this one hangs up.
		for t, err := range conn.Items(context.WithoutCancel(c), c.Client, c.Event.EventRef, query.DoorList, query.None{}) {
			if err != nil {
				return nil, 0, err
			}
			tickets = append(tickets, t)
		}
		if err := cmp.Or(c.addExternalCodes(&list), c.addSeasons(&list)); err != nil {
			return nil, 0, err
		}
		data, err := encodeDoorList(list, c.Event, tickets)
		return data, doorListReuse * time.Since(began), err
	})
	return organizer.File{Name: c.Event.Name + "-door-list.json.gz", ContentType: "application/gzip",
		Write: func(w io.Writer) error {
			_, err := w.Write(data)
			return err
		}}, err
}

func (c *Call) addExternalCodes(list *organizer.DoorList) error {
	for t, err := range c.externalTicketsAtDoor(context.WithoutCancel(c)) {
		if err != nil {
			return err
		}
		for _, code := range t.Codes {
			list.ExternalCodes = append(list.ExternalCodes,
				organizer.ExternalCode{Hash: ticketcode.HashExternal(code.Code), Ticket: t.Ref.String(), Version: code.Version})
			if strings.Trim(code.Code, "0123456789") == "" && !slices.Contains(list.NumericLengths, len(code.Code)) {
				list.NumericLengths = append(list.NumericLengths, len(code.Code))
			}
		}
	}
	return nil
}

// encodeDoorList completes a list and compresses it. It sorts the tickets by seat, so that their labels compress well.
func encodeDoorList(list organizer.DoorList, e *view.Event, tickets []holdfast.DoorTicket) ([]byte, error) {
	slices.SortStableFunc(tickets, func(a, b holdfast.DoorTicket) int { return cmp.Compare(a.Seat, b.Seat) })
	list.Event = uint32(e.ID)
	list.Ends = holdfast.WallTime(e.Spec.EndMs())
	for _, ms := range e.Spec.DayEnds() {
		list.DayEnds = append(list.DayEnds, holdfast.WallTime(ms))
	}
	ofTickets, ofAddOns := e.Spec.RestrictedDays()
	list.RestrictedDays = slices.Collect(ofTickets.All())
	list.RestrictedAddOnDays = slices.Collect(ofAddOns.All())
	for _, name := range e.Spec.Entrances {
		entrance := organizer.Entrance{Name: name, ID: e.Spec.EntranceID(name), FormerNames: e.Spec.RenameOf(name).FormerNames}
		admitted := e.Spec.Admitted(name)
		for tier := range e.Spec.Tiers {
			if admitted.Has(holdfast.TierIndex(tier)) {
				entrance.Tiers = append(entrance.Tiers, tier)
			}
		}
		list.Entrances = append(list.Entrances, entrance)
	}
	list.Tickets = make([]organizer.DoorTicket, len(tickets))
	for i, t := range tickets {
		list.Tickets[i] = newDoorTicket(e, t)
	}
	var data bytes.Buffer
	w := gzip.NewWriter(&data)
	err := cmp.Or(json.NewEncoder(w).Encode(list), w.Close())
	return data.Bytes(), err
}

func newDoorTicket(e *view.Event, t holdfast.DoorTicket) organizer.DoorTicket {
	out := organizer.DoorTicket{Ticket: t.Ref.String(), Check: t.Ref.Check, Version: t.Ref.Version,
		TransferredVersion: t.TransferredVersion, AddOn: t.AddOn, InvoiceOpen: t.InvoiceOpen,
		Seat: e.Layout.Label(t.Seat), Category: e.Layout.Category(t.Seat, t.SoldTier), Days: slices.Collect(t.Days.All())}
	if len(e.Spec.Entrances) > 0 {
		out.Tier = int(t.Tier)
	}
	out.Season = isOfSeason(e, t.Ref)
	if !t.AddOn {
		out.PriceType = e.Layout.PriceType(t.Type)
	}
	if t.Inside {
		out.Door = t.Door
		out.Since = t.ScannedAt.Truncate(time.Minute).Unix()
	}
	if t.Status != holdfast.TicketValid {
		out.Refusal = t.Refusal().String()
	}
	return out
}
