package main

import (
	"io"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/command"
)

func (a *app) holdCommand() *cobra.Command {
	c := &cobra.Command{Use: "hold", Short: "Hold seats for a buyer, show and release holds"}
	c.AddCommand(a.holdCreate(), a.holdShow(), a.holdPrice(), a.holdRelease())
	return c
}

// selectionFlags say which seats to hold.
type selectionFlags struct {
	seats      []string
	best       uint8
	wheelchair uint8
	general    uint8
	section    string
	tier       string
	allowApart bool
	allocation string
	extras     map[string]int
}

func (f *selectionFlags) add(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.seats, "seat", nil, "a seat as SECTION/ROW/SEAT; can be repeated")
	c.Flags().Uint8Var(&f.best, "best", 0, "hold this many of the best free adjacent seats")
	c.Flags().Uint8Var(&f.wheelchair, "wheelchair", 0, "hold a wheelchair space and the seats beside it for companions, this many in all")
	c.Flags().BoolVar(&f.allowApart, "allow-apart", false, "with --best: the seats need not be adjacent")
	c.Flags().Uint8Var(&f.general, "general", 0, "hold this many general-admission tickets; needs --section")
	c.Flags().StringVar(&f.section, "section", "", "with --best, --wheelchair and --general: only in this section")
	c.Flags().StringVar(&f.tier, "tier", "", "with --best and --wheelchair: only in this price tier")
	c.Flags().StringToIntVar(&f.extras, "extra", nil, "also hold an extra, as NAME=COUNT; can be repeated")
	c.Flags().StringVar(&f.allocation, "allocation", "", "take the seats from this allocation instead of the public ones")
}

// selections returns the seats that the flags ask for, and the allocation (a pool of seats, such as "press") to take
// them from. The flags give names of sections, tiers and allocations, which it looks up in e.
func (f *selectionFlags) selections(cmd *cobra.Command, e *view.Event) (wants []command.SeatSelection, allocation holdfast.AllocationIndex, err error) {
	section, tier := holdfast.AnySection, holdfast.AnyTier
	if f.section != "" {
		i, err := cli.FindName(cmd, "section", f.section, len(e.Spec.Sections), func(i int) string { return e.Spec.Sections[i].Name })
		if err != nil {
			return nil, 0, err
		}
		section = holdfast.SectionIndex(i)
	}
	if f.tier != "" {
		i, err := cli.FindName(cmd, "tier", f.tier, len(e.Spec.Tiers), func(i int) string { return e.Spec.Tiers[i].Name })
		if err != nil {
			return nil, 0, err
		}
		tier = holdfast.TierIndex(i)
	}
	if f.allocation != "" {
		i, err := cli.FindName(cmd, "allocation", f.allocation, len(e.Spec.Allocations), func(i int) string { return e.Spec.Allocations[i].Name })
		if err != nil {
			return nil, 0, err
		}
		allocation = holdfast.AllocationIndex(i + 1)
	}
	if len(f.seats) > 0 {
		want := command.SeatSelection{Kind: command.SelectSeats}
		for _, text := range f.seats {
			seat, err := e.Layout.FindSeat(text)
			if err != nil {
				return nil, 0, console.Usage(cmd, "--seat: %v", err)
			}
			want.Seats = append(want.Seats, seat)
		}
		wants = append(wants, want)
	}
	if f.best > 0 {
		wants = append(wants, command.SeatSelection{Kind: command.SelectBest, Section: section, Tier: tier, Count: f.best, Adjacent: !f.allowApart})
	}
	if f.wheelchair > 0 {
		if allocation = e.Spec.Accessible.Allocation; allocation == holdfast.Public {
			return nil, 0, console.Usage(cmd, "--wheelchair: the event has no wheelchair spaces")
		}
		wants = append(wants, command.SeatSelection{Kind: command.SelectWheelchair, Section: section, Tier: tier, Count: f.wheelchair})
	}
	if f.general > 0 {
		if section == holdfast.AnySection {
			return nil, 0, console.Usage(cmd, "--general needs --section")
		}
		wants = append(wants, command.SeatSelection{Kind: command.SelectGeneral, Section: section, Count: f.general})
	}
	if len(wants) == 0 {
		return nil, 0, console.Usage(cmd, "no seats selected: give --seat, --best, --wheelchair or --general")
	}
	for _, name := range slices.Sorted(maps.Keys(f.extras)) {
		extra, err := e.SelectExtra(name, f.extras[name])
		if err != nil {
			return nil, 0, err
		}
		wants = append(wants, extra)
	}
	return wants, allocation, nil
}

func (a *app) holdCreate() *cobra.Command {
	var buyer, id string
	var want selectionFlags
	c := &cobra.Command{
		Use:   "create EVENT",
		Short: "Hold seats for a buyer: all of them or none",
		Example: `  holdfast hold create harbour-arena-last-night --buyer ada --best 2 --tier "lower bowl"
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
			selections, allocation, err := want.selections(cmd, &e)
			if err != nil {
				return err
			}
			h, err := c.Hold(cmd.Context(), client.HoldRequest{CommandID: commandID, Event: e.EventRef, Buyer: cli.ParseBuyer(buyer), Allocation: allocation, Selections: selections})
			if err != nil {
				return err
			}
			return a.Print(newHoldOutput(h, e.Layout))
		},
	}
	c.Flags().StringVar(&buyer, "buyer", "", "the buyer: buyer_… or any text, which is hashed; random when not given")
	want.add(c)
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
			types := e.Spec.Prices.Types
			priceType, err := cli.FindName(cmd, "price type", args[2], len(types), func(i int) string { return types[i].Name })
			if err != nil {
				return err
			}
			req := client.PriceTypesRequest{CommandID: commandID, Event: e.EventRef, Buyer: cli.ParseBuyer(buyer), Hold: hold}
			for _, text := range seats {
				seat, err := e.Layout.FindSeat(text)
				if err != nil {
					return console.Usage(cmd, "--seat: %v", err)
				}
				req.Seats = append(req.Seats, command.SeatPriceType{Seat: seat, Type: holdfast.PriceTypeIndex(priceType)})
			}
			if len(seats) == 0 {
				h, err := c.GetHold(cmd.Context(), e.EventRef, hold)
				if err != nil {
					return err
				}
				for _, seat := range h.Seats {
					req.Seats = append(req.Seats, command.SeatPriceType{Seat: seat, Type: holdfast.PriceTypeIndex(priceType)})
				}
			}
			if _, err := c.SetPriceTypes(cmd.Context(), req); err != nil {
				return err
			}
			h, err := c.GetHold(cmd.Context(), e.EventRef, hold)
			if err != nil {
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
	return holdOutput{Hold: h.ID.String(), Event: h.Event.ID.String(), Buyer: h.Buyer.String(), State: h.State.String(), Seats: console.PricedSeatsOf(layout, h.Seats, h.Prices),
		Amount: h.Amount, RemainingMs: h.Remaining.Milliseconds(), Attempt: h.Attempt, Extended: h.Extended, RemainingLimit: h.RemainingLimit,
		Repeated: h.Repeated, Shard: h.LogPosition.Shard, Index: h.LogPosition.Index}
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
