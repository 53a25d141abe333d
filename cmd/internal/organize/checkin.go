package organize

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func init() {
	screen(func(w io.Writer, s organizer.Scan) { drawScans(w, organizer.ScanList{Items: []organizer.Scan{s}}) })
	screen(drawScans)
	screen(drawAttendance)
	screen(drawGuests)
	screen(drawDoorList)
}

func checkinScan(a *cli.App) *command {
	c, in := fromRow(a, organizer.ScanTicket)
	c.run = func() error {
		if _, err := holdfast.ParseTicketName(in.Ticket); err != nil {
			in.Code = in.Ticket
			in.Ticket = ""
		}
		if in.ID == "" && in.IdempotencyKey == "" {
			in.ID = organizer.NewScanID().String()
		}
		scan, err := call(c, organizer.ScanTicket, *in)
		if holdfast.KindOf(err) == holdfast.Unknown && in.ID != "" {
			a.Progress("Repeat the command with --id %s, so that the scan counts once.", in.ID)
		}
		if err != nil {
			return err
		}
		return c.printCheck(scan, scan.Passes, "the guest may not pass: %s", describeScan(scan))
	}
	return c
}

func checkinExport(a *cli.App) *command {
	c, in := fromRow(a, organizer.GetDoorList)
	c.Short = "Print the public keys and the tickets that a scanner needs to work offline"
	c.run = func() error {
		file, err := call(c, organizer.GetDoorList, *in)
		if err != nil {
			return err
		}
		list, err := organizer.ReadDoorList(file)
		if err != nil {
			return err
		}
		return c.print(list)
	}
	return c
}

func describeScan(s organizer.Scan) string {
	parts := []string{strings.ToLower(s.Message)}
	if s.Offline {
		parts = append(parts, "offline")
	}
	if s.Undone {
		parts = append(parts, "undone")
	}
	if s.Conflict {
		parts = append(parts, "conflict")
	}
	if s.OtherDoor != "" {
		parts = append(parts, "entered at "+s.OtherDoor+", "+formatTime(s.OtherAt))
	}
	return strings.Join(parts, "; ")
}

func drawScans(w io.Writer, o organizer.ScanList) {
	console.Row(w, "SCAN", "AT", "DOOR", "TICKET", "SEAT", "ANSWER", "BY")
	for _, s := range o.Items {
		console.Row(w, s.ID, formatTime(s.At), s.Door, s.Ticket, s.Seat, describeScan(s), s.Author)
	}
}

func drawAttendance(w io.Writer, o organizer.Attendance) {
	fmt.Fprintf(w, "%d of %d tickets are inside; arrived: %d; conflicts: %d\n\n", o.Inside, o.Tickets, o.Arrived,
		o.Conflicts)
	for _, day := range o.Days {
		fmt.Fprintf(w, "%s: %d of %d came\n", day.Name, day.Arrived, day.Tickets)
	}
	if len(o.Days) > 0 {
		fmt.Fprintln(w)
	}
	console.Row(w, "DOOR", "IN", "OUT", "REFUSED", "LAST SCAN")
	for _, d := range o.Doors {
		console.Row(w, cmp.Or(d.Name, "(others)"), d.In, d.Out, d.Refused, formatTime(d.LastAt))
	}
}

func ticketState(t organizer.DoorTicket) string {
	if t.Door != "" {
		return "inside since " + formatTime(time.Unix(t.Since, 0)) + ", " + t.Door
	}
	return cmp.Or(t.Refusal, "valid")
}

func drawGuests(w io.Writer, o organizer.Guests) {
	console.Row(w, "TICKET", "NAME", "SEAT", "STATE")
	for _, g := range o.Guests {
		console.Row(w, g.Ticket, g.Name, g.Seat, ticketState(g.DoorTicket))
	}
	if o.More {
		console.Row(w, "More guests match: give more of the name.")
	}
}

func drawDoorList(w io.Writer, o organizer.DoorList) {
	for _, key := range o.Keys {
		fmt.Fprintf(w, "public key %s\n\n", base64.StdEncoding.EncodeToString(key))
	}
	console.Row(w, "TICKET", "VERSION", "SEAT", "STATE")
	for _, t := range o.Tickets {
		console.Row(w, t.Ticket, t.Version, t.Seat, ticketState(t))
	}
}
