package main

import (
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
)

func (a *app) auditCommand() *cobra.Command {
	c := &cobra.Command{Use: "audit", Short: "Show who changed an event, its sale, its queue and its orders"}
	c.AddCommand(a.auditList(), a.auditExport())
	return c
}

type auditOutput organizer.AuditRecord

type auditListOutput struct {
	Items []auditOutput `json:"items"`

	layout *eventspec.Layout // used to name seats; nil when listing changes to users
}

func (l auditListOutput) Table(w io.Writer) {
	console.Row(w, "TIME", "AUTHOR", "ACTION", "OUTCOME", "CHANGE")
	for _, r := range l.Items {
		console.Row(w, r.Time.Format(time.DateTime), r.Author, r.Action, r.Outcome, r.summary(l.layout))
	}
}

// summary describes the changed fields with their old and new values. For long values it gives only the field's name.
func (r auditOutput) summary(layout *eventspec.Layout) string {
	const valueMax = 40
	long := func(v any) bool {
		kind := reflect.ValueOf(v).Kind()
		return kind == reflect.Map || kind == reflect.Slice || len(fmt.Sprint(v)) > valueMax
	}
	var changes []string
	for _, key := range slices.Sorted(maps.Keys(r.After)) {
		after, before := r.After[key], r.Before[key]
		switch seats, isSeats := after.([]holdfast.SeatIndex); {
		case isSeats && len(seats) == 0:
		case isSeats && layout != nil:
			changes = append(changes, key+": "+firstSeats(layout, seats))
		case reflect.DeepEqual(before, after):
		case long(before) || long(after):
			changes = append(changes, key)
		case before == nil:
			changes = append(changes, fmt.Sprintf("%s: %v", key, after))
		default:
			changes = append(changes, fmt.Sprintf("%s: %v → %v", key, before, after))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(r.Before)) {
		if _, kept := r.After[key]; !kept {
			changes = append(changes, key+" removed")
		}
	}
	return strings.Join(changes, ", ")
}

// firstSeats returns the labels of the first four seats, followed by the number of remaining seats.
func firstSeats(layout *eventspec.Layout, seats []holdfast.SeatIndex) string {
	const namedMax = 4
	var names []string
	for _, seat := range seats[:min(len(seats), namedMax)] {
		names = append(names, layout.Label(seat))
	}
	if len(seats) > namedMax {
		names = append(names, fmt.Sprint(len(seats)-namedMax, " more"))
	}
	return "[" + strings.Join(names, "; ") + "]"
}

func (a *app) auditList() *cobra.Command {
	return &cobra.Command{
		Use:   "list [EVENT]",
		Short: "List the latest changes by organizers and operators",
		Long: `List the latest changes by organizers and operators, refused ones included: of an event, or without one those of users
and quotas. A shard keeps up to 10,000 changes of each organization; "holdfast archive verify" replays older ones.`,
		Example: "  holdfast audit list concert",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			list := auditListOutput{Items: []auditOutput{}}
			err := a.eachAuditRecord(cmd, args, func(r auditOutput) error {
				list.Items = append(list.Items, r)
				return nil
			})
			if err != nil {
				return err
			}
			if len(args) > 0 {
				_, e, err := a.ConnectEvent(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				list.layout = e.Layout
			}
			return a.Print(list)
		},
	}
}

func (a *app) auditExport() *cobra.Command {
	return &cobra.Command{
		Use:     "export [EVENT]",
		Short:   "Print the latest changes as JSON, one per line, with everything before and after",
		Example: "  holdfast audit export concert > audit.jsonl",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.eachAuditRecord(cmd, args, func(r auditOutput) error { return console.PrintLine(a.Out, r) })
		},
	}
}

// eachAuditRecord calls the callback for every record in the audit log of the event named by args[0], oldest first. If
// args is empty, it reads the audit log of changes to users' roles instead.
func (a *app) eachAuditRecord(cmd *cobra.Command, args []string, each func(auditOutput) error) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	var event holdfast.EventRef
	if len(args) > 0 {
		event = cli.ParseEventRef(args[0])
	}
	for r, err := range operation.ReadAudit(cmd.Context(), c, event) {
		if err != nil {
			return err
		}
		out, err := operation.NewAuditRecord(r)
		if err != nil {
			return err
		}
		if err := each(auditOutput(out)); err != nil {
			return err
		}
	}
	return nil
}
