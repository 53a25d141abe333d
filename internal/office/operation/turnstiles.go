package operation

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/client/ticket"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/soldtickets"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// This file serves a venue's own turnstiles: it lists codes for them, takes their codes for tickets, and imports their scans.

func init() {
	handle(organizer.ListTurnstileCodes, listTurnstileCodes)
	handle(organizer.ExportTurnstileCodes, exportTurnstileCodes)
	handle(organizer.AddToCodePool, addToCodePool)
	handle(organizer.GetCodePool, getCodePool)
	handle(organizer.ImportScans, importScans)
}

func listTurnstileCodes(c *Call, in *organizer.EventListRequest) (none organizer.TurnstileCodeList, _ error) {
	list, err := c.turnstilePage(in)
	if err = cmp.Or(err, c.recordCodesGivenOut(len(list.Items))); err != nil {
		return none, err
	}
	return list, nil
}

// recordCodesGivenOut adds the caller to the audit log, unless they get no codes.
func (c *Call) recordCodesGivenOut(count int) error {
	if count == 0 {
		return nil
	}
	return c.send(&command.GiveOutTickets{ToTurnstiles: true})
}

// turnstileCursor has the number of the latest change that was read, for the event's own orders under 0, and for each of its
// seasons. So a season that joins the game later is read from its beginning. Its text is like 123_17-456.
type turnstileCursor map[holdfast.EventID]uint64

func parseTurnstileCursor(text string) (turnstileCursor, error) {
	cursor := turnstileCursor{}
	for i, part := range strings.Split(cmp.Or(text, "0"), "_") {
		seasonText, changeText, _ := strings.Cut(part, "-")
		if i == 0 {
			seasonText = "0"
			changeText = part
		}
		season, seasonErr := strconv.ParseUint(seasonText, 10, 32)
		change, err := strconv.ParseUint(changeText, 10, 64)
		if seasonErr != nil || err != nil {
			return nil, errCursor
		}
		cursor[holdfast.EventID(season)] = change
	}
	return cursor, nil
}

func (cursor turnstileCursor) String() string {
	text := strconv.FormatUint(cursor[0], 10)
	for _, season := range slices.Sorted(maps.Keys(cursor)) {
		if season != 0 {
			text += fmt.Sprintf("_%d-%d", uint32(season), cursor[season])
		}
	}
	return text
}

// turnstilePage returns the codes of the next orders that have changed, of the event and then of its seasons.
func (c *Call) turnstilePage(in *organizer.EventListRequest) (list organizer.TurnstileCodeList, _ error) {
	limit, err := pageLimit(in.Limit)
	if err = cmp.Or(err, c.checkHasDoor()); err != nil {
		return list, err
	}
	cursor, err := parseTurnstileCursor(in.Cursor)
	if err != nil {
		return list, err
	}
	signer, err := c.TicketSigner()
	if err != nil {
		return list, err
	}
	list.Items = []organizer.TurnstileCode{}
	for _, season := range append([]holdfast.EventRef{{}}, c.Event.SeasonsAtDoor()...) {
		page, err := conn.Ask(c, c.DataClient, c.Event.EventRef, query.OrderFeed,
			query.FeedRequest{ByChange: true, AfterChange: cursor[season.ID], Limit: uint32(limit), Season: season.ID})
		if err != nil {
			return list, err
		}
		if slices.ContainsFunc(page.Orders, func(o holdfast.Order) bool { return o.EventVersion > c.Event.Version }) {
			if *c.Event, err = c.DataClient.Event(c, c.Event.EventRef); err != nil { // it may have got seats
				return list, err
			}
		}
		for i := range page.Orders {
			o := &page.Orders[i]
			o.Event = cmp.Or(season, c.Event.EventRef)
			for _, t := range o.Tickets {
				list.Items = append(list.Items, turnstileCodes(c.Event, signer, o, t)...)
			}
			cursor[season.ID] = page.Changes[i]
		}
		limit -= len(page.Orders)
		if list.HasMore = page.More; list.HasMore {
			break
		}
	}
	list.NextCursor = cursor.String()
	return list, nil
}

// turnstileCodes returns each code with which a ticket was issued.
func turnstileCodes(e *view.Event, signer *ticketcode.Signer, o *holdfast.Order, t holdfast.Ticket) (codes []organizer.TurnstileCode) {
	ref := o.TicketRef(t)
	item := organizer.TurnstileCode{Ticket: ref.String(), Seat: e.Layout.Label(t.Seat), Category: e.Spec.Tiers[t.Tier].Name,
		AddOn: t.AddOn, Days: slices.Collect(t.Days.All())}
	for ref.Version = 0; ref.Version <= t.Version; ref.Version++ {
		item.Valid = ref.Version == t.Version && t.Valid()
		switch {
		case item.Valid:
			item.Reason = ""
		case t.Valid():
			item.Reason = "replaced"
		default:
			item.Reason = t.Status.String()
		}
		hasExternal := false
		wasSigned := true
		for _, external := range o.ExternalCodes[t.Number] {
			if external.Version == ref.Version {
				item.Code = external.Code
				codes = append(codes, item)
				hasExternal = true
				wasSigned = external.IsLate
			}
		}
		// Turnstiles with a pool may refuse a whitelist that has long codes. One that they have got must still be revoked.
		if !hasExternal || wasSigned && !item.Valid {
			item.Code = signer.Code(ticketcode.Ticket{TicketRef: ref, AddOn: t.AddOn})
			codes = append(codes, item)
		}
	}
	return codes
}

func exportTurnstileCodes(c *Call, in *organizer.TurnstileExport) (file organizer.File, _ error) {
	days := len(c.Event.Spec.Days)
	if in.Day < 0 || in.Day > days || in.Day == 0 && days > 1 && !in.Revoked && !in.AddOns {
		return file, apierror.Invalid("day", "the event has %d days, and a whitelist is for one of them: give its number", days)
	}
	if err := c.beginExport(); err != nil {
		return file, err
	}
	var codes []string
	isValid := map[string]bool{} // an order that changes during the export comes twice
	page := organizer.TurnstileCodeList{Paging: organizer.Paging{HasMore: true, NextCursor: in.Cursor}}
	for page.HasMore {
		var err error
		if page, err = c.turnstilePage(&organizer.EventListRequest{Cursor: page.NextCursor, Limit: query.FeedOrdersMax}); err != nil {
			return file, err
		}
		for _, item := range page.Items {
			isForOtherDay := in.Day > 0 && len(item.Days) > 0 && !slices.Contains(item.Days, in.Day-1)
			if !in.Revoked && (item.AddOn != in.AddOns || isForOtherDay) {
				continue
			}
			if _, isListed := isValid[item.Code]; !isListed {
				codes = append(codes, item.Code)
			}
			isValid[item.Code] = item.Valid
		}
	}
	if err := c.recordCodesGivenOut(len(codes)); err != nil {
		return file, err
	}
	kind := "-valid-"
	if in.Revoked {
		kind = "-revoked-"
	}
	return organizer.File{Name: c.Event.Name + kind + page.NextCursor + ".txt", ContentType: "text/plain; charset=utf-8",
		Write: func(w io.Writer) error {
			lines := bufio.NewWriter(w)
			for _, code := range codes {
				if isValid[code] != in.Revoked {
					_, _ = lines.WriteString(code + "\n") // Flush reports an error
				}
			}
			return lines.Flush()
		}}, nil
}

func addToCodePool(c *Call, in *organizer.CodePoolUpload) (pool organizer.CodePool, _ error) {
	data, err := c.unpackUpload(in.Data, 0)
	if err != nil {
		return pool, err
	}
	codes, err := soldtickets.ReadCodes(data, in.Encoding)
	if err != nil {
		return pool, apierror.Invalid("data", "%v; nothing was changed", err)
	}
	c.returnTurn()
	for some := range slices.Chunk(codes, command.PoolCodesPerCommandMax) {
		if err := c.send(&command.AddToCodePool{Codes: some}); err != nil {
			return pool, err
		}
	}
	pool, err = getCodePool(c, nil)
	pool.Warnings = soldtickets.SpoiledCodes(codes)
	return pool, err
}

func getCodePool(c *Call, _ *organizer.EventRef) (organizer.CodePool, error) {
	pool, err := conn.Ask(c, c.Client, c.Event.EventRef, query.CodePool, query.None{}, conn.MemberTimeout(conn.TimeoutDefault))
	return organizer.CodePool{Available: pool.Available, Waiting: pool.Waiting}, err
}

func importScans(c *Call, in *organizer.ScanUpload) (out organizer.ScanImport, _ error) {
	data, err := c.unpackUpload(in.Data, 0)
	if err = cmp.Or(err, c.checkHasDoor()); err != nil {
		return out, err
	}
	lines, err := soldtickets.ReadScans(data, soldtickets.ScanOptions{Encoding: in.Encoding, Zone: c.Event.Spec.TimeZone.Name,
		Starts: time.UnixMilli(c.Event.Spec.Details.Starts.UnixMs), Now: c.now()})
	if err != nil {
		return out, apierror.Invalid("data", "%v; nothing was changed", err)
	}
	resolve, err := c.codeResolver()
	if err != nil {
		return out, err
	}
	var scans []command.Command
	for _, line := range lines {
		t, ok := resolve(line.Code)
		if !ok || t.Event != c.Event.ID && !isOfSeason(c.Event, t.TicketRef) {
			out.Unknown++
			continue
		}
		id := hashdomain.ScanID.Sum(fmt.Append(nil, t.TicketRef, " ", t.Version, " ", line.AtMs, " ", line.Out))
		scans = append(scans, &command.Scan{Scan: holdfast.ScanID(id[:]), Ticket: t.TicketRef, Door: cmp.Or(line.Door, "Turnstiles"),
			Out: line.Out, AddOns: t.AddOn, OfflineMs: line.AtMs})
	}
	c.returnTurn()
	err = c.submitAll(c.Event.EventRef, scans, importBatch, func(_ int, result *conn.Result) {
		if result.Outcome != holdfast.OK || result.Scan == nil {
			out.Dropped++
			return
		}
		out.Recorded++
		if result.Scan.Conflict {
			out.Conflicts++
		}
	})
	return out, err
}

// codeResolver returns a function that is like ticketOfCode, for many codes of the call's event.
func (c *Call) codeResolver() (func(code string) (ticketcode.Ticket, bool), error) {
	verifier, err := c.verifier()
	if err != nil {
		return nil, err
	}
	external := map[string]ticketcode.Ticket{}
	for t, err := range c.externalTicketsAtDoor(c) {
		if err != nil {
			return nil, err
		}
		for _, code := range t.Codes {
			t.Ref.Version = code.Version
			external[code.Code] = ticketcode.Ticket{TicketRef: t.Ref, AddOn: t.AddOn}
		}
	}
	return func(code string) (ticketcode.Ticket, bool) {
		for _, reading := range ticketcode.ExternalReadings(code) {
			if t, ok := external[reading]; ok {
				return t, true
			}
		}
		t, err := verifier.Verify(code)
		return ticketcode.Ticket{TicketRef: t.TicketRef, AddOn: t.AddOn}, err == nil || errors.Is(err, ticket.ErrAddOn)
	}, nil
}
