package operation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"io"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/firstright"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file lets staff follow a renewal, and answer for its holders. renewalplan.go starts it.

func init() {
	handle(organizer.GetRenewal, getRenewal)
	handle(organizer.ExtendRenewal, extendRenewal)
	handle(organizer.EndRenewal, func(c *Call, _ *organizer.EventRef) (none organizer.None, _ error) {
		return none, c.send(&command.SetRenewalDeadline{EndNow: true})
	})
	handle(pagedata.NewestEvents, func(c *Call, _ *organizer.None) ([]holdfast.EventSummary, error) {
		page, err := c.eventPage(holdfast.EventFilter{NewestFirst: true, Limit: newestEventsMax})
		return page.Events, err
	})
	handle(organizer.GetWishBallot, getWishBallot)
	handle(organizer.ListRights, listRights)
	handle(organizer.FindRights, findRights)
	handle(organizer.ExportRights, exportRights)
	handle(organizer.ClaimRights, claimRights)
	handle(organizer.DeclineRights, func(c *Call, in *organizer.RightsChoice) (none organizer.None, _ error) {
		tickets, err := parseRightTickets(in.Tickets...)
		if err != nil {
			return none, err
		}
		return none, c.send(&command.DeclineRights{Tickets: tickets})
	})
	handleChange(organizer.EmailRights, emailRights, func(*Call, *organizer.RightAction) (none organizer.None, _ error) { return none, nil })
}

// newestEventsMax is how many events the dashboard offers as the source of a renewal.
const newestEventsMax = 300

var errNoRenewal = apierror.NotFound("renewal: this event has none")

func (c *Call) readRenewal() (holdfast.Renewal, error) {
	r, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Renewal, query.None{})
	if err == nil && r.State == 0 {
		err = errNoRenewal
	}
	return r, err
}

func getRenewal(c *Call, _ *organizer.EventRef) (none organizer.Renewal, _ error) {
	r, err := c.readRenewal()
	if err != nil {
		return none, err
	}
	out := organizer.Renewal{State: r.State.String(), Deadline: holdfast.WallTime(r.DeadlineMs).UTC(), Incomplete: r.IsIncomplete,
		AwaitsPublication: r.AwaitsPublication, Holders: r.Holders, Seats: r.Rights, Claimed: r.Claimed, Declined: r.Declined,
		Unanswered: r.Rights - r.Claimed - r.Declined, Unsent: r.Unsent,
		Wishes: r.Wishes.String(), Entries: r.Entries, Winners: r.Winners, Digest: hex.EncodeToString(r.Digest)}
	if r.RemindMs != 0 {
		out.RemindAt = new(holdfast.WallTime(r.RemindMs).UTC())
	}
	for _, source := range r.Sources {
		out.From = append(out.From, source.String())
	}
	return out, nil
}

func getWishBallot(c *Call, _ *organizer.EventRef) (organizer.File, error) {
	pages, err := conn.AllPages(c, c.Client, c.Event.EventRef, query.WishBallot, query.None{})
	return organizer.File{Name: c.Event.Name + "-wishes.json", ContentType: "application/json", Write: func(w io.Writer) error {
		_, err := w.Write(bytes.Join(pages, nil))
		return err
	}}, err
}

func (c *Call) parseRenewalDeadline(text string) (unixMs int64, _ error) {
	t, err := timezone.Parse(text, c.Event.Spec.TimeZone.Name)
	if err != nil {
		return 0, apierror.Invalid("deadline", "%v; nothing was changed", err)
	}
	return t.UnixMs, nil
}

func extendRenewal(c *Call, in *organizer.RenewalDeadline) (none organizer.Renewal, _ error) {
	deadlineMs, err := c.parseRenewalDeadline(in.Deadline)
	if err == nil {
		err = c.send(&command.SetRenewalDeadline{DeadlineMs: deadlineMs})
	}
	if err != nil {
		return none, err
	}
	out, err := getRenewal(c, &in.EventRef)
	return out, recordedButUnread(organizer.ExtendRenewal.Row, err)
}

func parseRightTickets(texts ...string) (tickets []holdfast.TicketID, _ error) {
	if len(texts) == 0 || len(texts) > holdfast.UnitsPerOrderMax {
		return nil, apierror.Invalid("tickets", "choose 1 to %d seats; nothing was changed", holdfast.UnitsPerOrderMax)
	}
	for _, text := range texts {
		ticket, err := holdfast.ParseTicketID(text)
		if err != nil {
			return nil, apierror.Invalid("tickets", "give the ids of tickets, as the list of rights shows them; nothing was changed")
		}
		tickets = append(tickets, ticket)
	}
	return tickets, nil
}

func claimRights(c *Call, in *organizer.RightsAction) (none organizer.Hold, _ error) {
	tickets, err := parseRightTickets(in.Tickets...)
	if err != nil {
		return none, err
	}
	head := conn.BuyerHeader(holdfast.CommandID{}, c.key(in.IdempotencyKey), command.KindFor[command.ClaimRights](),
		holdfast.BuyerID{}, holdfast.HoldID{})
	result, err := conn.Of(c.Client).Submit(c, c.Event.EventRef, &command.ClaimRights{Header: head, Tickets: tickets})
	if err != nil {
		return none, err
	}
	return c.showHold(c.Client.GetHold(c, c.Event.EventRef, result.Hold))
}

func emailRights(c *Call, in *organizer.RightAction) error {
	tickets, err := parseRightTickets(in.Ticket)
	if err != nil {
		return err
	}
	return c.send(&command.EmailRights{Ticket: tickets[0]})
}

// rightsEmailTimeMax keeps a shard that is down from delaying the correction of an address.
const rightsEmailTimeMax = 2 * time.Second

// emailRightsOf sends the buyer of an order, whose address is new, the links to their open first rights. It ignores failures, because
// the correction is made, and the reminder and My tickets have the new address in any case.
func (c *Call) emailRightsOf(o *holdfast.Order) {
	ctx, cancel := context.WithTimeout(c, rightsEmailTimeMax)
	defer cancel()
	var tickets []holdfast.TicketID
	for _, t := range o.Tickets {
		if t.Holder.IsZero() && firstright.Entitles(t) {
			tickets = append(tickets, o.TicketID(t))
		}
	}
	renewals, _ := firstright.OpenRenewals(ctx, c.DataClient, c.Event.Spec.Organization)
	for _, r := range renewals {
		if !slices.Contains(r.Sources, o.ID.Event()) {
			continue
		}
		rights, _ := firstright.OfTickets(ctx, c.Client, r.Event, tickets)
		if at := slices.IndexFunc(rights, holdfast.Right.CanBeAnswered); at >= 0 {
			_ = conn.Of(c.Client).Send(ctx, holdfast.EventRef{ID: r.Event}, &command.EmailRights{Ticket: rights[at].Ticket})
		}
	}
}

// A listedRight is a right with its cursor.
type listedRight struct {
	holdfast.Right
	number uint32 // its position, from 1
}

// rightsFrom yields the rights of the call's event from a position on.
func (c *Call) rightsFrom(position uint32) iter.Seq2[listedRight, error] {
	return func(yield func(listedRight, error) bool) {
		for {
			rights, err := conn.Ask(c, c.Client, c.Event.EventRef, query.AllRights, query.Range{From: position})
			if err != nil {
				yield(listedRight{}, err)
				return
			}
			for _, right := range rights {
				position++
				if !yield(listedRight{right, position}, nil) {
					return
				}
			}
			if len(rights) < holdfast.RightsPerReadMax {
				return
			}
		}
	}
}

func (c *Call) rightsByTicket() (map[holdfast.TicketID]holdfast.Right, error) {
	all := map[holdfast.TicketID]holdfast.Right{}
	for right, err := range c.rightsFrom(0) {
		if err != nil {
			return nil, err
		}
		all[right.Ticket] = right.Right
	}
	return all, nil
}

func listRights(c *Call, in *organizer.RightsRequest) (out organizer.RightList, _ error) {
	states := holdfast.RightStateNames()
	if in.State != "" && !slices.Contains(states, in.State) {
		return out, apierror.Invalid("state", "use one of %s", strings.Join(states, ", "))
	}
	from, err := parseNumberCursor(in.Cursor)
	if err != nil {
		return out, err
	}
	matching := func(yield func(listedRight, error) bool) {
		for right, err := range c.rightsFrom(from) {
			if (err != nil || in.State == "" || right.State.String() == in.State) && !yield(right, err) {
				return
			}
		}
	}
	page, paging, err := pageOf(matching, in.Cursor, in.Limit, numberCursor, func(r listedRight) string { return formatNumberCursor(r.number) })
	if err != nil {
		return out, err
	}
	var rights []holdfast.Right
	for _, right := range page {
		rights = append(rights, right.Right)
	}
	out.Paging = paging
	out.Items, err = c.describeRights(rights)
	return out, err
}

func findRights(c *Call, in *organizer.RightSearch) (out organizer.RightList, _ error) {
	if strings.TrimSpace(in.Query) == "" {
		return out, apierror.Invalid("query", "give a name, an email address, an order's code or a seat")
	}
	r, err := c.readRenewal()
	if err != nil {
		return out, err
	}
	var tickets []holdfast.TicketID
	for _, source := range r.Sources {
		search := *c
		search.Event = nil
		found, err := findOrders(&search, &organizer.FindRequest{Query: in.Query, Event: source.String()})
		if err != nil {
			return out, err
		}
		for _, item := range found.Items {
			id, err := holdfast.ParseOrderID(item.Order.Order)
			if err != nil {
				return out, err
			}
			o, err := c.Client.GetOrder(c, holdfast.EventRef{ID: source}, id)
			if err != nil {
				return out, err
			}
			for _, t := range o.Tickets {
				tickets = append(tickets, o.TicketID(t))
			}
		}
	}
	rights, err := firstright.OfTickets(c, c.Client, c.Event.ID, tickets)
	if err != nil {
		return out, err
	}
	out.Items, err = c.describeRights(rights)
	return out, err
}

func (c *Call) describeRights(rights []holdfast.Right) ([]organizer.Right, error) {
	var tickets []holdfast.TicketID
	for _, right := range rights {
		tickets = append(tickets, right.Ticket)
	}
	holders, err := c.holdersOfTickets(tickets)
	if err != nil {
		return nil, err
	}
	all := []organizer.Right{}
	for i, right := range rights {
		all = append(all, c.describeRight(holders[i], right))
	}
	return all, nil
}

func (c *Call) describeRight(holder organizer.Holder, right holdfast.Right) organizer.Right {
	out := organizer.Right{Holder: holder, Seat: c.Event.Layout.Label(right.Seat), State: right.State.String(), Wish: right.WishState.String()}
	if right.Order != 0 {
		out.Order = right.Order.String()
	}
	return out
}

// holdersOfTickets returns the present holder of each of a few hundred tickets of the call's organization.
func (c *Call) holdersOfTickets(tickets []holdfast.TicketID) ([]organizer.Holder, error) {
	if c.Vault == nil && len(tickets) > 0 {
		return nil, errNoVault
	}
	holders := make([]organizer.Holder, len(tickets))
	const ticketsAtOnce = 50
	for first := 0; first < len(tickets); first += ticketsAtOnce {
		err := parallel.Each(min(ticketsAtOnce, len(tickets)-first), func(i int) (err error) {
			holders[first+i], err = c.holderOfTicket(tickets[first+i])
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return holders, nil
}

func (c *Call) holderOfTicket(id holdfast.TicketID) (none organizer.Holder, _ error) {
	o, err := c.Client.GetOrder(c, holdfast.EventRef{ID: id.Order.Event()}, id.Order)
	if err != nil {
		return none, err
	}
	if id.Number == 0 || int(id.Number) > len(o.Tickets) {
		return none, apierror.NotFound("ticket")
	}
	t := o.Tickets[id.Number-1]
	_, record := firstright.HolderOf(&o, t)
	holder, _, err := c.Vault.Lookup(c, person.StoreOf(c.DataClient), o.Event, record)
	return describeHolder(&o, t, holder), err
}

func describeHolder(o *holdfast.Order, t holdfast.Ticket, holder person.Person) organizer.Holder {
	return organizer.Holder{Ticket: o.TicketID(t).String(), From: o.ID.Event().String(), FromOrder: o.PurchaseCode().String(),
		Name: holder.Name, Email: holder.Email.String(), IsVoid: !firstright.Entitles(t)}
}

func exportRights(c *Call, in *organizer.RightsExport) (file organizer.File, _ error) {
	format := cmp.Or(in.Format, sheet.JSON)
	switch {
	case sheet.ContentTypes[format] == "":
		return file, apierror.Invalid("format", "use csv, xlsx or json")
	case c.Vault == nil:
		return file, errNoVault
	}
	r, err := c.readRenewal()
	if err == nil {
		err = c.beginExport()
	}
	if err != nil {
		return file, err
	}
	rights, err := c.rightsByTicket()
	if err != nil {
		return file, err
	}
	rows := func(yield func([]any, error) bool) {
		for _, source := range r.Sources {
			for x, err := range c.holdersWithRights(source, rights) {
				if !yield([]any{x.Name, x.Email, x.Seat, x.State, x.Order, x.FromOrder, x.Ticket, x.Wish}, err) || err != nil {
					return
				}
			}
		}
	}
	return TableFile(c.Event.Name+"-renewal", format, sheet.Table{Name: "Renewal", Rows: rows,
		Columns: []string{"name", "email", "seat", "state", "order", "earlier_order", "ticket", "wish"}}), nil
}

// holdersWithRights yields each ticket of a source that has a right, or is entitled to one.
func (c *Call) holdersWithRights(id holdfast.EventID, rights map[holdfast.TicketID]holdfast.Right) iter.Seq2[organizer.Right, error] {
	return func(yield func(organizer.Right, error) bool) {
		source, err := c.eventNamed(id.String())
		if err != nil {
			yield(organizer.Right{}, err)
			return
		}
		for page, err := range conn.Pages(c, c.DataClient, source.EventRef, query.ReportWithPersons, query.Range{}) {
			var buyers []person.Person
			var friends map[holdfast.TransferID]person.Person
			if err == nil {
				buyers, err = c.Vault.DecryptPage(c, c.DataClient, page)
			}
			if err == nil {
				friends, err = c.Vault.DecryptHolders(c, c.DataClient, page)
			}
			if err != nil {
				yield(organizer.Right{}, err)
				return
			}
			for i := range page.Orders {
				o := &page.Orders[i]
				for _, t := range o.Tickets {
					holder := buyers[i]
					if !t.Holder.IsZero() {
						holder = friends[t.Holder]
					}
					row := organizer.Right{Holder: describeHolder(o, t, holder), Seat: source.Layout.Label(t.Seat), State: "none"}
					right, hasRight := rights[o.TicketID(t)]
					if hasRight {
						row = c.describeRight(row.Holder, right)
					}
					if (hasRight || !row.IsVoid) && !yield(row, nil) {
						return
					}
				}
			}
		}
	}
}
