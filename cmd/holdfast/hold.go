package main

import (
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
)

func (a *app) holdCommand() *cobra.Command {
	c := &cobra.Command{Use: "hold", Short: "Hold seats for a buyer, show and release holds"}
	c.AddCommand(a.holdCreate(), a.holdShow(), a.holdPrice(), a.holdRelease())
	return c
}

func (a *app) holdCreate() *cobra.Command {
	var buyer, id string
	var want organizer.Selection
	c := &cobra.Command{
		Use:   "create EVENT",
		Short: "Hold seats for a buyer: all of them or none",
		Example: `  holdfast hold create harbour-arena-last-night --buyer ada --best 2 --tier "Lower bowl"
  holdfast hold create evt_1 --buyer ada --seat 105/C/7 --seat 105/C/8
  holdfast hold create evt_1 --buyer ada --general 2 --section Floor`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			commandID, err := cli.ParseCommandID(cmd, id)
			if err != nil {
				return err
			}
			c, e, err := a.ConnectEvent(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			a.Layout = e.Layout
			if err := cli.CheckSelection(cmd, &want); err != nil {
				return err
			}
			h, err := c.Hold(
				cmd.Context(),
				client.HoldRequest{
					CommandID:  commandID,
					Event:      e.EventRef,
					Buyer:      cli.ParseBuyer(buyer),
					Allocation: want.Allocation,
					Selections: operation.Selections(&want),
				},
			)
			if err != nil {
				return err
			}
			return a.Print(newHoldOutput(h, e.Layout))
		},
	}
	c.Flags().StringVar(&buyer, "buyer", "", "the buyer: buyer_… or any text, which is hashed; random when not given")
	cli.AddSelectionFlags(c, &want)
	cli.AddCommandIDFlag(c, &id)
	return c
}

func (a *app) holdShow() *cobra.Command {
	return &cobra.Command{
		Use:     "show EVENT HOLD",
		Short:   "Show a hold",
		Example: `  holdfast hold show evt_1 hold_0000018b0a5e4f1c9d2a6b3c8e7f0011`,
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := holdfast.ParseHoldID(args[1])
			if err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			h, err := c.GetHold(cmd.Context(), cli.ParseEventRef(args[0]), id)
			if err != nil {
				return err
			}
			return a.Print(newHoldOutput(h, cli.FetchLayout(cmd.Context(), c, h.Event)))
		},
	}
}

func (a *app) holdPrice() *cobra.Command {
	var buyer, id string
	var seats []string
	c := &cobra.Command{
		Use:   "price EVENT HOLD TYPE --buyer BUYER",
		Short: "Choose the price type of seats, such as child",
		Long: `Choose the price type of seats, such as child. New seats have the event's first price type. Without --seat all seats of
the hold change.`,
		Example: `  holdfast hold price hamlet hold_0000018b0a5e4f1c9d2a6b3c8e7f0011 child --buyer ada --seat Stalls/C/7`,
		Args:    cobra.ExactArgs(3),
		RunE: func(cmd *cobra.Command, args []string) error {
			if buyer == "" {
				return console.Usage(cmd, "give --buyer with the same value as for hold create")
			}
			hold, err := holdfast.ParseHoldID(args[1])
			if err != nil {
				return err
			}
			commandID, err := cli.ParseCommandID(cmd, id)
			if err != nil {
				return err
			}
			c, e, err := a.ConnectEvent(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			req := client.PriceTypesRequest{
				CommandID: commandID,
				Event:     e.EventRef,
				Buyer:     cli.ParseBuyer(buyer),
				Hold:      hold,
				Types:     map[holdfast.SeatIndex]string{},
			}
			h, err := c.GetHold(cmd.Context(), e.EventRef, hold)
			if err != nil {
				return err
			}
			chosen := h.Seats
			if len(seats) > 0 {
				if chosen, err = e.Layout.PickSeats(seats, heldAs(e.Layout, &h)); err != nil {
					return console.Usage(cmd, "--seat: %v", err)
				}
			}
			for _, seat := range chosen {
				req.Types[seat] = args[2]
			}
			if _, err := c.SetPriceTypes(cmd.Context(), req); err != nil {
				return err
			}
			if h, err = c.GetHold(cmd.Context(), e.EventRef, hold); err != nil {
				return err
			}
			return a.Print(newHoldOutput(h, e.Layout))
		},
	}
	c.Flags().StringVar(&buyer, "buyer", "", "the buyer, as given to hold create")
	c.Flags().StringArrayVar(&seats, "seat", nil, "a seat as SECTION/ROW/NUMBER; can be repeated")
	cli.AddCommandIDFlag(c, &id)
	return c
}

func (a *app) holdRelease() *cobra.Command {
	var buyer, id string
	var cancel bool
	c := &cobra.Command{
		Use:   "release EVENT HOLD --buyer BUYER",
		Short: "Release a hold, so that its seats are on sale again",
		Long: `Release a hold, so that its seats are on sale again. "hold show" prints the buyer. A hold in payment is released only with
--cancel-payment. Money that still arrives for the payment is refunded.`,
		Example: `  holdfast hold release evt_1 hold_0000018b0a5e4f1c9d2a6b3c8e7f0011 --buyer ada
  holdfast hold release evt_1 hold_0000018b0a5e4f1c9d2a6b3c8e7f0011 --buyer ada --cancel-payment`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if buyer == "" {
				return console.Usage(cmd, "give --buyer with the same value as for hold create")
			}
			hold, err := holdfast.ParseHoldID(args[1])
			if err != nil {
				return err
			}
			commandID, err := cli.ParseCommandID(cmd, id)
			if err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			ref := client.HoldRef{Event: cli.ParseEventRef(args[0]), Buyer: cli.ParseBuyer(buyer), Hold: hold}
			if cancel {
				if _, err := c.CancelPayment(cmd.Context(), ref); err != nil {
					return err
				}
			}
			ref.CommandID = commandID
			if err := c.Release(cmd.Context(), ref); err != nil {
				return err
			}
			return a.Print(releasedOutput{Hold: hold.String(), State: "released"})
		},
	}
	c.Flags().StringVar(&buyer, "buyer", "", "the buyer, as given to hold create")
	c.Flags().BoolVar(&cancel, "cancel-payment", false, "also if the buyer is paying")
	cli.AddCommandIDFlag(c, &id)
	return c
}

type releasedOutput struct {
	Hold  string `json:"hold"`
	State string `json:"state"`
}

func (o releasedOutput) Table(w io.Writer) { console.Row(w, o.Hold, o.State) }

type holdOutput struct {
	Hold           string           `json:"hold"`
	Event          string           `json:"event"`
	Buyer          string           `json:"buyer"`
	State          string           `json:"state"`
	Seats          []console.Seat   `json:"seats"`
	Amount         holdfast.Money   `json:"amount"`
	RemainingMs    int64            `json:"remaining_ms"`
	Attempt        holdfast.Attempt `json:"attempt,omitempty"`
	Extended       bool             `json:"extended,omitempty"`
	RemainingLimit int              `json:"remaining_limit,omitempty"`
	Repeated       bool             `json:"repeated,omitempty"`
	Shard          holdfast.ShardID `json:"shard"`
	Index          uint64           `json:"index"`
}

func newHoldOutput(h holdfast.Hold, layout *eventspec.Layout) holdOutput {
	seats := console.SeatsOf(layout, h.Seats)
	if len(h.Tickets) > 0 { // only GetHold knows the price types
		seats = operation.TicketSeats(layout, h.Tickets)
	}
	return holdOutput{
		Hold:           h.ID.String(),
		Event:          h.Event.ID.String(),
		Buyer:          h.Buyer.String(),
		State:          h.State.String(),
		Seats:          seats,
		Amount:         h.Amount,
		RemainingMs:    h.Remaining.Milliseconds(),
		Attempt:        h.Attempt,
		Extended:       h.Extended,
		RemainingLimit: h.RemainingLimit,
		Repeated:       h.Repeated,
		Shard:          h.LogPosition.Shard,
		Index:          h.LogPosition.Index,
	}
}

func (o holdOutput) Table(w io.Writer) {
	console.Row(w, "hold", o.Hold)
	console.Row(w, "event", o.Event)
	console.Row(w, "buyer", o.Buyer)
	console.Row(w, "state", o.State)
	console.Row(w, "amount", console.Money(o.Amount))
	console.Row(w, "remaining", (time.Duration(o.RemainingMs) * time.Millisecond).Round(time.Second))
	if o.Repeated {
		console.Row(w, "repeated", "yes: the command had been executed before")
	}
	for _, s := range o.Seats {
		console.Row(w, "seat", s)
	}
}

// heldAs returns a test for Layout.PickSeats that accepts the places of a hold.
func heldAs(layout *eventspec.Layout, h *holdfast.Hold) func(holdfast.SeatIndex, string) bool {
	return func(place holdfast.SeatIndex, priceType string) bool {
		i := slices.Index(h.Seats, place)
		return i >= 0 && (priceType == "" || priceType == layout.PriceType(h.Prices[i].Type))
	}
}
