package operation

import (
	"errors"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/client/ticket"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

func init() {
	handle(organizer.ScanTicket, scanTicket)
	handle(organizer.UndoScan, undoScan)
	handle(organizer.ListScans, listScans)
	handle(organizer.GetAttendance, getAttendance)
	handle(organizer.FindGuests, findGuests)
	handle(organizer.GetDoorList, getDoorList)
}

// VerdictText is a verdict in words, and what staff should do about it.
type VerdictText struct{ Title, Advice string }

// VerdictTexts has the words for each verdict. Do not modify it.
var VerdictTexts = map[holdfast.Verdict]VerdictText{
	holdfast.ScanWelcome:     {"Welcome", ""},
	holdfast.ScanGoodbye:     {"Goodbye", "The ticket is valid for re-entry."},
	holdfast.ScanAlreadyIn:   {"Already in", ""},
	holdfast.ScanNotIn:       {"Not inside", "This ticket has not been checked in today, or is already checked out."},
	holdfast.ScanUnknown:     {"Unknown ticket", "Send the guest to the box office."},
	holdfast.ScanWrongEvent:  {"Wrong date or event", "Check the date on the ticket."},
	holdfast.ScanEventOver:   {"The event is over", "Check that this scanner is on today's event."},
	holdfast.ScanAddOn:       {"Add-on, not valid for entry", "Ask for the ticket."},
	holdfast.ScanNotAddOn:    {"Ticket, not an add-on", "This scanner is set to add-ons."},
	holdfast.ScanTransferred: {"Transferred", "Someone else has this ticket now."},
	holdfast.ScanReplaced:    {"Replaced", "Ask for the newest ticket, from the latest email."},
	holdfast.ScanRefunded:    {"Refunded", "This ticket is no longer valid."},
	holdfast.ScanUnpaid:      {"Not paid", "Send the guest to the box office."},
	holdfast.ScanDisputed:    {"Payment disputed", "Send the guest to the box office."},
	holdfast.ScanCancelled:   {"Event cancelled", ""},
	holdfast.ScanOnResale:    {"Returned", "The buyer returned this ticket."},
	holdfast.ScanWrongDay:    {"Not for today", "Check the days on the ticket."},
	holdfast.ScanWrongDoor:   {"Not for this door", "This door takes other tickets or add-ons."},
	holdfast.ScanUnknownDoor: {"Choose your entrance", "The event has no entrance with this name. Reload the scanner and choose one."},
	holdfast.ScanExchanged:   {"Exchanged", "The guest has received a new ticket by email. It may be for another date."},
	holdfast.ScanNotCovered:  {"Season ticket, not for this game", "The guest needs a ticket for this game."},
	holdfast.ScanDetached:    {"This game has its own ticket", "It was transferred, returned or reseated. Ask for the ticket from the email."},
	holdfast.ScanInvalid:     {"Not a valid code", "It is not a ticket from this shop."},
}

// EnteredThenEnded is the message of a scan whose ticket stopped being valid afterwards.
const EnteredThenEnded = "Checked in, then refunded, returned, exchanged or transferred"

func scanTicket(c *Call, in *organizer.ScanRequest) (out organizer.Scan, err error) {
	if err := c.checkHasDoor(); err != nil {
		return out, err
	}
	cmd := &command.Scan{Door: strings.TrimSpace(in.Door), Out: in.Out, AddOns: in.AddOns,
		OfflineMs: holdfast.WallMs(in.OfflineAt)}
	if at := c.Event.Spec.FindEntrance(in.Entrance, cmd.Door); at >= 0 && !strings.EqualFold(cmd.Door, c.Event.Spec.Entrances[at]) {
		cmd.Door = c.Event.Spec.Entrances[at] // it was renamed
	}
	if in.ID != "" {
		if cmd.Scan, err = holdfast.ParseScanID(in.ID); err != nil {
			return out, apierror.Invalid("id", "write scan_ and 32 random hex digits")
		}
	} else if in.IdempotencyKey != "" {
		hash := hashdomain.ScanID.Sum([]byte(c.key(in.IdempotencyKey)))
		cmd.Scan = holdfast.ScanID(hash[:])
	}
	if cmd.Scan == (holdfast.ScanID{}) {
		cmd.Scan = organizer.NewScanID()
	}
	switch {
	case (in.Code == "") == (in.Ticket == ""):
		return out, apierror.Invalid("code", "give either a code or the name of a ticket")
	case in.Ticket != "":
		if cmd.Ticket, err = holdfast.ParseTicketName(in.Ticket); err != nil {
			return out, apierror.Invalid("ticket", "%v", err)
		}
	default:
		var valid bool
		if cmd.Ticket, valid, err = c.ticketOfCode(in.Code, in.Alternative); err != nil {
			return out, err
		} else if !valid {
			v := holdfast.ScanInvalid
			return organizer.Scan{Verdict: v.String(), Message: VerdictTexts[v].Title, Door: cmd.Door, Out: in.Out}, nil
		}
	}
	out, err = c.sendScan(cmd.Scan, cmd)
	if out.Verdict == holdfast.ScanReplaced.String() {
		c.explainReplaced(&out)
	}
	out.CheckID = c.Event.Spec.Personalized && out.Verdict == holdfast.ScanWelcome.String() && !in.AddOns
	if out.CheckID && cmd.OfflineMs == 0 { // the guest of an uploaded scan has long gone in
		out.Holder = c.nameOnTicket(out.Ticket)
	}
	return out, err
}

// explainReplaced answers an older code of a ticket that is no longer valid with the reason, because no newer code would enter
// either. The shard's record keeps its verdict, which a replay of the log must reach again.
func (c *Call) explainReplaced(scan *organizer.Scan) {
	for guest, err := range c.finder().FindGuests(c, scan.Ticket) {
		if err == nil && guest.Ticket.Status != holdfast.TicketValid {
			refusal := guest.Ticket.Refusal()
			scan.Verdict = refusal.String()
			scan.Message = VerdictTexts[refusal].Title
		}
		return
	}
}

// nameOnTicket returns "" if the name cannot be read. The scan is recorded by then, so the door must get its verdict.
func (c *Call) nameOnTicket(ticket string) string {
	for guest := range c.finder().FindGuests(c, ticket) {
		return guest.Name
	}
	return ""
}

// sendScan sends a command about a scan, and returns the scan's record. With an error, the result has only the id.
func (c *Call) sendScan(id holdfast.ScanID, cmd command.Command) (organizer.Scan, error) {
	result, err := conn.Of(c.Client).Submit(c, c.Event.EventRef, cmd)
	if errors.Is(err, holdfast.ScansFull) && result.Scan != nil { // a refusal needs no record
		err = nil
	}
	if err != nil || result.Scan == nil {
		return newScan(c.Event, holdfast.Scan{ID: id}), err
	}
	return newScan(c.Event, *result.Scan), nil
}

// ticketOfCode returns the ticket of the first code that has a valid signature, or else is an external code of the show.
func (c *Call) ticketOfCode(codes ...string) (_ holdfast.TicketRef, valid bool, _ error) {
	verifier, err := c.verifier()
	if err != nil {
		return holdfast.TicketRef{}, false, err
	}
	for _, code := range codes {
		if t, err := verifier.Verify(code); err == nil || errors.Is(err, ticket.ErrAddOn) {
			return t.TicketRef, true, nil
		}
	}
	ref, err := c.finder().TicketOfExternalCode(c, codes...)
	return ref, ref.Number != 0, err
}

func (c *Call) verifier() (*ticket.Verifier, error) {
	signer, err := c.TicketSigner()
	if err != nil {
		return nil, err
	}
	return ticket.NewVerifier(signer.Public())
}

func newScan(e *view.Event, s holdfast.Scan) organizer.Scan {
	out := organizer.Scan{ID: s.ID.String(), Verdict: s.Verdict.String(), Passes: s.Verdict.Passes() && !s.Undone,
		Message: VerdictTexts[s.Verdict].Title, Ticket: s.Ticket.String(), Door: s.Door, Out: s.Out, At: s.At,
		Offline: s.Offline, Undone: s.Undone, Conflict: s.Conflict, OtherDoor: s.OtherDoor, OtherAt: s.OtherAt}
	out.Author = apikey.AuthorLabel(s.Author)
	out.Earlier = s.Earlier
	out.InvoiceOpen = s.InvoiceOpen
	switch {
	case s.GivenUp:
		out.Message = EnteredThenEnded
	case s.InvoiceOpen && s.Verdict == holdfast.ScanWelcome:
		out.Message = "Welcome, but the order is not paid yet"
	}
	if s.Known {
		out.Season = isOfSeason(e, s.Ticket)
		out.Seat = e.Layout.Label(s.Seat)
		out.Category = e.Layout.Category(s.Seat, s.Tier)
		if !e.Layout.IsAddOn(s.Seat) {
			out.PriceType = e.Layout.PriceType(s.Type)
		}
	}
	return out
}

func undoScan(c *Call, in *organizer.ScanRef) (organizer.Scan, error) {
	id, err := holdfast.ParseScanID(in.Scan)
	if err != nil {
		return organizer.Scan{}, apierror.Invalid("scan", "write scan_ and 32 hex digits")
	}
	return c.sendScan(id, &command.UndoScan{Scan: id})
}

func listScans(c *Call, in *organizer.ScansRequest) (list organizer.ScanList, _ error) {
	limit, err := pageLimit(in.Limit)
	if err != nil {
		return list, err
	}
	request := query.ScansRequest{OnlyConflicts: in.Conflicts, Limit: uint8(limit)}
	if request.Before, err = parseNumberCursor(in.Cursor); err != nil {
		return list, err
	}
	page, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Scans, request)
	list.Items = []organizer.Scan{}
	for _, scan := range page.Scans {
		list.Items = append(list.Items, newScan(c.Event, scan))
	}
	if page.Next != 0 {
		list.Paging = organizer.Paging{HasMore: true, NextCursor: formatNumberCursor(page.Next)}
	}
	return list, err
}

func getAttendance(c *Call, _ *organizer.EventRef) (organizer.Attendance, error) {
	a, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Attendance, query.None{})
	out := organizer.Attendance{Tickets: a.Tickets, Arrived: a.Arrived, Inside: a.Inside, Conflicts: a.Conflicts,
		Doors: []organizer.DoorCount{}, SeasonTickets: a.SeasonTickets, SeasonArrived: a.SeasonArrived}
	for i, name := range eventinfo.DayNames(&c.Event.Spec, locale.English) {
		if i < len(a.Days) { // the days may have changed between the two reads
			out.Days = append(out.Days, organizer.DayCount{Name: name, Today: i == a.Today, Tickets: a.Days[i].Tickets,
				Arrived: a.Days[i].Arrived})
		}
	}
	for _, d := range a.Doors {
		out.Doors = append(out.Doors, organizer.DoorCount(d))
	}
	return out, err
}

// guestsMax is the most tickets that a search returns. One order always fits.
const guestsMax = holdfast.UnitsPerOrderMax

func findGuests(c *Call, in *organizer.GuestSearch) (out organizer.Guests, _ error) {
	free, err := c.begin(budget.Search, 0)
	if err != nil {
		return out, err
	}
	defer free()
	out.Guests = []organizer.Guest{}
	finder := c.finder()
	finder.OpenIndex = c.openIndex
	for guest, err := range finder.FindGuests(c, in.Text) {
		out.More = len(out.Guests) == guestsMax
		if out.More || err != nil {
			return out, err
		}
		out.Guests = append(out.Guests, organizer.Guest{
			Name:       guest.Name,
			DoorTicket: newDoorTicket(c.Event, guest.Ticket),
		})
	}
	return out, nil
}
