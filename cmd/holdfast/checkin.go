package main

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func (a *app) checkinCommand() *cobra.Command {
	c := &cobra.Command{Use: "checkin", Short: "Check tickets in and out, and see who is in"}
	c.AddCommand(
		a.checkinScan(),
		a.checkinUndo(),
		a.checkinList(),
		a.checkinStatus(),
		a.checkinFind(),
		a.checkinExport(),
	)
	return c
}

func (a *app) checkinScan() *cobra.Command {
	var in organizer.ScanRequest
	var offlineAt string
	c := &cobra.Command{
		Use:   "scan EVENT TICKET",
		Short: "Check a ticket in or out",
		Long: `Check a ticket in or out.
TICKET is the text of its QR code or, for a guest without one, its name, such as K7M3QXA-2. To check the signature of a
code, an operator needs the secret of the frontends. The command fails unless the guest may pass.`,
		Example: "  holdfast checkin scan hamlet K7M3QXA-2 --door North",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			in.Event, in.ID = args[0], cmp.Or(in.ID, organizer.NewScanID().String())
			if _, err := holdfast.ParseTicketName(args[1]); err == nil {
				in.Ticket = args[1]
			} else {
				in.Code = args[1]
			}
			if offlineAt != "" {
				if in.OfflineAt, err = time.Parse(time.RFC3339, offlineAt); err != nil {
					return console.Usage(cmd, "--offline-at is a time like 2027-05-01T19:30:00+02:00")
				}
			}
			scan, err := cli.Call(a.App, cmd, organizer.ScanTicket, in)
			if holdfast.KindOf(err) == holdfast.Unknown {
				a.Progress("Repeat the command with --id %s, so that the scan counts once.", in.ID)
			}
			if err != nil {
				return err
			}
			return a.PrintCheck(scanOutput(scan), scan.Passes, "the guest may not pass: %s", describeScan(scan))
		},
	}
	c.Flags().StringVar(&in.Door, "door", "Command line", "name of the door")
	c.Flags().BoolVar(&in.Out, "out", false, "the guest leaves, and may enter again")
	c.Flags().BoolVar(&in.Vouchers, "vouchers", false, "take a voucher for an extra instead of a ticket")
	c.Flags().
		StringVar(&in.ID, "id", "", "scan_ and 32 hex digits; a scan with the same id counts once (default: random)")
	c.Flags().StringVar(&offlineAt, "offline-at", "", "the guest was already let through at this time, in RFC 3339")
	cli.AddSecretFlags(c)
	_ = c.Flags().MarkHidden("public-url")
	return c
}

func (a *app) checkinUndo() *cobra.Command {
	return &cobra.Command{
		Use:     "undo EVENT SCAN",
		Short:   "Take a scan back",
		Example: "  holdfast checkin undo hamlet scan_5f0c1e7a9b3d4c68a2e1f09b7c6d5e43",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			scan, err := cli.Call(a.App, cmd, organizer.UndoScan, organizer.ScanRef{
				EventRef: organizer.EventRef{Event: args[0]},
				Scan:     args[1],
			})
			if err != nil {
				return err
			}
			return a.Print(scanOutput(scan))
		},
	}
}

func (a *app) checkinList() *cobra.Command {
	in := organizer.ScansRequest{Limit: 10_000}
	c := &cobra.Command{
		Use:     "list EVENT",
		Short:   "List the scans, the last to arrive first",
		Example: "  holdfast checkin list hamlet --conflicts",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			all := scansOutput{Scans: []organizer.Scan{}}
			for in.Event = args[0]; ; {
				page, err := cli.Call(a.App, cmd, organizer.ListScans, in)
				if err != nil {
					return err
				}
				if all.Scans, in.After = append(all.Scans, page.Scans...), page.Next; in.After == "" {
					return a.Print(all)
				}
			}
		},
	}
	c.Flags().BoolVar(&in.Conflicts, "conflicts", false, "only second entries, and offline entries of invalid tickets")
	return c
}

func (a *app) checkinStatus() *cobra.Command {
	return &cobra.Command{
		Use:     "status EVENT",
		Short:   "Count who is in, and the scans of each door",
		Example: "  holdfast checkin status hamlet",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			counts, err := cli.Call(a.App, cmd, organizer.GetAttendance, organizer.EventRef{Event: args[0]})
			if err != nil {
				return err
			}
			return a.Print(attendanceOutput(counts))
		},
	}
}

func (a *app) checkinFind() *cobra.Command {
	c := &cobra.Command{
		Use:     "find EVENT TEXT",
		Short:   "Find tickets by a guest's name or an order code",
		Example: "  holdfast checkin find hamlet lovelace",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			found, err := cli.Call(
				a.App,
				cmd,
				organizer.FindGuests,
				organizer.GuestSearch{EventRef: organizer.EventRef{Event: args[0]}, Text: args[1]},
			)
			if err != nil {
				return err
			}
			if found.More {
				a.Progress("More guests match: give more of the name.")
			}
			return a.Print(guestsOutput(found))
		},
	}
	cli.AddMasterKeysFlag(c)
	return c
}

func (a *app) checkinExport() *cobra.Command {
	c := &cobra.Command{
		Use:     "export EVENT",
		Short:   "Print the public keys and the tickets that a scanner needs without a network",
		Example: "  holdfast checkin export hamlet -o json > door-list.json",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := cli.Call(a.App, cmd, organizer.GetDoorList, organizer.EventRef{Event: args[0]})
			if err != nil {
				return err
			}
			list, err := organizer.ReadDoorList(file)
			if err != nil {
				return err
			}
			return a.Print(doorListOutput(list))
		},
	}
	cli.AddSecretFlags(c)
	_ = c.Flags().MarkHidden("public-url")
	return c
}

type (
	scanOutput       organizer.Scan
	scansOutput      organizer.Scans
	attendanceOutput organizer.Attendance
	guestsOutput     organizer.Guests
	doorListOutput   organizer.DoorList
)

func scanTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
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
		parts = append(parts, "entered at "+s.OtherDoor+", "+scanTime(s.OtherAt))
	}
	return strings.Join(parts, "; ")
}

func (o scanOutput) Table(w io.Writer) {
	scansOutput{Scans: []organizer.Scan{organizer.Scan(o)}}.Table(w)
}

func (o scansOutput) Table(w io.Writer) {
	console.Row(w, "SCAN", "AT", "DOOR", "TICKET", "SEAT", "ANSWER")
	for _, s := range o.Scans {
		console.Row(w, s.ID, scanTime(s.At), s.Door, s.Ticket, s.Seat, describeScan(s))
	}
}

func (o attendanceOutput) Table(w io.Writer) {
	fmt.Fprintf(w, "%d of %d tickets are inside; arrived: %d; conflicts: %d\n\n", o.Inside, o.Tickets, o.Arrived,
		o.Conflicts)
	console.Row(w, "DOOR", "IN", "OUT", "REFUSED", "LAST SCAN")
	for _, d := range o.Doors {
		console.Row(w, cmp.Or(d.Name, "(others)"), d.In, d.Out, d.Refused, scanTime(d.LastAt))
	}
}

func ticketState(t organizer.DoorTicket) string {
	if t.Door != "" {
		return "inside since " + scanTime(time.Unix(t.Since, 0)) + ", " + t.Door
	}
	return cmp.Or(t.Refusal, "valid")
}

func (o guestsOutput) Table(w io.Writer) {
	console.Row(w, "TICKET", "NAME", "SEAT", "STATE")
	for _, g := range o.Guests {
		console.Row(w, g.Ticket, g.Name, g.Seat, ticketState(g.DoorTicket))
	}
}

func (o doorListOutput) Table(w io.Writer) {
	for _, key := range o.Keys {
		fmt.Fprintf(w, "public key %s\n\n", base64.StdEncoding.EncodeToString(key))
	}
	console.Row(w, "TICKET", "VERSION", "SEAT", "STATE")
	for _, t := range o.Tickets {
		console.Row(w, t.Ticket, t.Version, t.Seat, ticketState(t))
	}
}
