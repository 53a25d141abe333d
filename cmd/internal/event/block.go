package event

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func (a *app) eventBlock(
	verb, short string,
	op organizer.Operation[organizer.SeatsRequest, organizer.Event],
) *cobra.Command {
	return a.changeSeats(verb, short, func(cmd *cobra.Command, event string, seats []string) (organizer.Event, error) {
		return cli.Call(a.App, cmd, op, organizer.SeatsRequest{
			EventAction: organizer.EventAction{Event: event},
			Seats:       seats,
		})
	})
}

func (a *app) changeSeats(verb, short string,
	change func(cmd *cobra.Command, event string, seats []string) (organizer.Event, error)) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " EVENT SEAT...",
		Short:   short,
		Example: "  holdfast event " + verb + " harbour-arena-last-night 104/A/10 104/A/11\n  holdfast event " + verb + " harbour-arena-last-night 104/B    # a whole row",
		Args:    cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, e, err := a.ConnectEvent(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			a.Layout = e.Layout
			seats, err := cli.ParseSeats(cmd, &e, args[1:])
			if err != nil {
				return err
			}
			after, err := change(cmd, e.Name, args[1:])
			if err != nil {
				return err
			}
			return a.Print(
				blockOutput{
					Event:   e.ID.String(),
					Name:    e.Name,
					Changed: len(seats),
					Blocked: after.Total.Blocked,
					Free:    after.Total.Free,
				},
			)
		},
	}
}

func (a *app) eventAllocate() *cobra.Command {
	var to string
	cmd := a.changeSeats("allocate", "Move seats that no buyer has into another allocation: all of them or none",
		func(cmd *cobra.Command, event string, seats []string) (organizer.Event, error) {
			return cli.Call(
				a.App,
				cmd,
				organizer.AllocateSeats,
				organizer.AllocateRequest{EventAction: organizer.EventAction{Event: event}, Seats: seats, To: to},
			)
		})
	cmd.Long = cmd.Short + `.
The seats stay there even if the event's file has them on public sale, until they are moved to public. Seats that the
file has in an allocation return to it with the next "event apply".`
	cmd.Example = "  holdfast event allocate harbour-arena-last-night 104/B 104/A/10 --to sponsor"
	cmd.Flags().StringVar(&to, "to", "", "name of the allocation, or public")
	_ = cmd.MarkFlagRequired("to") // cannot fail: the flag exists
	return cmd
}

type blockOutput struct {
	Event   string `json:"event"`
	Name    string `json:"name"`
	Changed int    `json:"changed"`
	Blocked int    `json:"blocked"` // total number of blocked seats after the change
	Free    int    `json:"free"`
}

func (o blockOutput) Table(w io.Writer) {
	console.Row(w, "EVENT", "NAME", "CHANGED", "BLOCKED", "FREE")
	console.Row(w, o.Event, o.Name, o.Changed, o.Blocked, o.Free)
}
