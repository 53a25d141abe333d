// Package commandtest generates valid commands for tests. It works from the commands' declarations and structs,
// so a new command needs no change here, unless random values rarely pass its Validate.
package commandtest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/testkit/spectest"
)

// Of returns a valid command of the given kind. It sets the fields at random until the command decodes. The same seed
// gives the same command.
func Of(kind command.Kind, seed uint64) command.Command { return generate(kind, seed, nil) }

// About is Of for a state that has the given objects, such as an order's id or a list of seats. Most fields that have the type
// of an object are one of the objects, so the command gets past a rule's look-ups. Its header is zero.
func About(kind command.Kind, seed uint64, objects ...any) command.Command {
	c := generate(kind, seed, objects)
	*c.Head() = command.Header{}
	return c
}

func generate(kind command.Kind, seed uint64, objects []any) command.Command {
	random := rand.New(rand.NewPCG(seed, uint64(kind)))
	var err error
	for range 20_000 {
		c := kind.New()
		fill(reflect.ValueOf(c).Elem(), random, oneOf(random, 0.2, 0.7), objects)
		if sale, ok := c.(*command.Sell); ok && !sale.SaleKind.ByStaff() { // else few sales by payment would be valid
			sale.WithoutFees = false
			sale.DiscountBps = 0
			sale.DiscountMinor = 0
			sale.InvoiceOpen = false
		}
		if sale, ok := c.(*command.Sell); ok && sale.SaleKind != holdfast.SoldWithoutCharge {
			sale.RefundMinor = 0
		}
		if refund, ok := c.(*command.Refund); ok && (refund.OnlyFees || refund.OnlyDonation) { // a random amount always has a currency
			refund.Amount = holdfast.Money{}
		}
		if put, ok := c.(*command.PutShow); ok { // it needs an event for its one date
			put.Events = []command.DateEvent{{Event: put.Event + 1, ExpectedVersion: put.ExpectedVersion}}
		}
		if start, ok := c.(*command.StartRehearsal); ok { // random numbers would rarely all be within their limits
			start.Key = bytes.Repeat([]byte{byte(random.Uint32())}, organization.RehearsalKeyBytes)
			start.Plan = organization.RehearsalPlan{Visitors: 10 + random.Uint32N(1000), Generators: 1, ArrivalSeconds: 1,
				SaleSeconds: 1, ProviderLimit: oneOf[uint32](random, 0, 25), Wishes: random.Uint32N(101),
				LoseLeader: start.Plan.LoseLeader, Seed: start.Plan.Seed, Attacker: oneOf(random, "", "farm")}
		}
		if join, ok := c.(*command.JoinBatch); ok && len(join.Networks) > 0 && join.Count > 0 && len(join.Leaves) == 0 {
			join.Count = uint16(len(join.Networks))
		}
		if entry, ok := c.(*command.EnterBallot); ok && len(entry.Person) > 0 { // a random id would not be that of an entry
			entry.Entry = holdfast.NewBallotEntryID(entry.Event, time.Unix(7, 0), [6]byte{byte(random.Uint32())})
		}
		if order, ok := c.(*command.ImportOrder); ok {
			order.Order = holdfast.NewImportedOrderID(order.Event, time.Unix(7, 0), order.Order)
		}
		if !kind.CanHaveKey() && !kind.IsPreparatory() {
			c.Head().IdempotencyKey = holdfast.IdempotencyKey{}
		}
		if _, err = command.Check(command.Encode(c)); err == nil {
			return c
		}
	}
	panic(fmt.Sprintf("commandtest: found no valid %s; add values for its fields to fill: %v", kind, err))
}

// Random returns a pointer to a random value of a type, such as the request of a read. It may be invalid.
func Random(typ reflect.Type, seed uint64) any {
	random := rand.New(rand.NewPCG(seed, 0))
	pointer := reflect.New(typ)
	fill(pointer.Elem(), random, oneOf(random, 0.2, 0.7), nil)
	return pointer.Interface()
}

// showOf returns a show with one date, which overrides all that a date can.
func showOf(s eventspec.Spec) eventspec.Show {
	d := &s.Details
	plan := s.Plan()
	plan.Name = "Other"
	prices := []eventspec.TierPrice{{Tier: s.Tiers[0].Name, PriceMinor: s.Tiers[0].PriceMinor}, {Tier: s.Tiers[0].Name, Early: true}}
	if len(s.Prices.Types) > 1 && !s.Tiers[0].AddOn {
		prices = append(prices, eventspec.TierPrice{Tier: s.Tiers[0].Name, PriceType: s.Prices.Types[1].Name})
	}
	rate := s.PaymentRules.FeeTax
	onSaleMs := s.Queue.SaleMs
	classes := []eventspec.PriceClass{{Name: "Top", Prices: prices}}
	return eventspec.Show{Spec: s, Classes: classes, Plans: []eventspec.SeatingPlan{plan}, Dates: []eventspec.Date{{
		Name: "other", Doors: d.Doors, Starts: d.Starts, Ends: d.Ends, Venue: d.Venue, TimeZone: s.TimeZone.Name, Plan: "Other",
		Class: "Top", Prices: prices, Allocations: plan.Allocations,
		Tax:    eventspec.DateTax{Tickets: rate, Fees: rate, AddOns: rate},
		OnSale: eventspec.LocalTime{UnixMs: onSaleMs}, DoorStaff: []string{"steward@example.org"},
		Title: "Opening night", Image: d.Image, Description: "With a talk.",
	}}}
}

func oneOf[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

func ofType(typ reflect.Type, objects []any) (fitting []any) {
	for _, object := range objects {
		if reflect.TypeOf(object) == typ {
			fitting = append(fitting, object)
		}
	}
	return fitting
}

// fill sets v at random, or to one of the objects. It leaves each field zero with the probability empty.
func fill(v reflect.Value, random *rand.Rand, empty float64, objects []any) {
	if fitting := ofType(v.Type(), objects); len(fitting) > 0 && random.IntN(8) > 0 {
		v.Set(reflect.ValueOf(oneOf(random, fitting...)))
		return
	}
	switch p := v.Addr().Interface().(type) {
	case *eventspec.Spec:
		seed := int(random.Int32())
		generate := spectest.Any
		if seed%16 == 0 {
			generate = spectest.VoucherShop
		} else if seed%16 == 1 {
			generate = spectest.Season
		}
		*p = rapid.Custom(generate).Example(seed)
		return
	case *eventspec.Show:
		if seed := int(random.Int32()); seed%16 == 0 {
			*p = rapid.Custom(spectest.SeasonShow).Example(seed)
		} else {
			*p = showOf(rapid.Custom(spectest.Any).Example(seed))
		}
		return
	case *organization.SavedPlan:
		*p = organization.NewSavedPlan("Seated", new(rapid.Custom(spectest.Any).Example(int(random.Int32()))))
		return
	case *[]command.SeatSelection:
		*p = selections(random)
		return
	case *holdfast.BallotWish:
		*p = ballotWish(random)
		return
	case *holdfast.Traits:
		fill(reflect.ValueOf((*[holdfast.GroupKindCount]holdfast.Trait)(p[:])).Elem(), random, empty, objects)
		p[holdfast.ConfirmedMailbox] = p[holdfast.Mailbox]
		return
	case *holdfast.Import:
		*p = holdfast.Import{ID: fmt.Sprint("old:", random.IntN(9)), PriceMinor: random.Int64N(3), State: holdfast.ImportState(1 + random.IntN(4))}
		return
	case *holdfast.Currency:
		*p = oneOf[holdfast.Currency](random, "eur", "jpy")
		return
	case *holdfast.TransferID:
		*p = holdfast.NewTransferID(7, time.Unix(7, 0), [6]byte{byte(random.Uint32())})
		return
	case *holdfast.HoldID:
		if random.IntN(3) == 0 {
			*p = holdfast.NewOfferID(7, time.Unix(7, 0), [6]byte{byte(random.Uint32())})
			return
		}
	}
	if v.Kind() != reflect.Struct && random.Float64() < empty {
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			if field.CanSet() {
				fill(field, random, empty, objects)
			}
		}
	case reflect.Slice:
		n := oneOf(random, 1, 1, 2, 3, 64)
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			fill(v.Index(i), random, empty, objects)
		}
	case reflect.Array:
		for i := range v.Len() {
			if v.Index(i).Kind() == reflect.Uint8 {
				v.Index(i).SetUint(uint64(byte(random.Uint32())))
			} else {
				fill(v.Index(i), random, empty, objects)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), random, empty, objects)
	case reflect.String:
		v.SetString(oneOf(random, "a", "a@example.org", "Grüße 1", strings.Repeat("x", 64)))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(int64(number(random)))
	default:
		v.SetUint(number(random))
	}
}

// number returns a number that is often small, like those of enumerations, and otherwise of any size.
func number(random *rand.Rand) uint64 {
	return oneOf(random, 1+random.Uint64N(3), 1+random.Uint64N(8), random.Uint64()>>random.IntN(64))
}

// selections returns seat selections that set only the fields that their kinds use.
func selections(random *rand.Rand) []command.SeatSelection {
	all := make([]command.SeatSelection, 1+random.IntN(command.SelectionsMax))
	for i := range all {
		s := &all[i]
		s.Kind = command.SelectSeats + command.SelectionKind(random.IntN(int(command.SelectAddOn)))
		s.Count = uint8(1 + random.IntN(holdfast.UnitsPerHoldMax/len(all)))
		switch s.Kind {
		case command.SelectSeats:
			for range s.Count {
				s.Seats = append(s.Seats, holdfast.SeatIndex(number(random)%holdfast.UnitsPerEventMax))
			}
		case command.SelectBest, command.SelectWheelchair:
			s.Tier = holdfast.TierIndex(number(random))
			s.Adjacent = random.IntN(2) == 0
			fallthrough
		default:
			s.Section = holdfast.SectionIndex(number(random))
		}
	}
	if random.IntN(4) == 0 {
		wish := &command.Wish{PriceMaxMinor: int64(number(random) >> 1), Wheelchairs: uint8(random.IntN(2))}
		for range random.IntN(holdfast.WishSectionsMax + 1) {
			wish.Sections = append(wish.Sections, holdfast.SectionIndex(number(random)))
		}
		return []command.SeatSelection{
			{Kind: command.SelectWish, Count: all[0].Count, Adjacent: random.IntN(2) == 0, Wish: wish}}
	}
	return all
}

// ballotWish returns a wish for seats or for standing tickets, which names nothing twice.
func ballotWish(random *rand.Rand) holdfast.BallotWish {
	w := holdfast.BallotWish{OrAnyDate: random.IntN(2) == 0}
	for _, date := range random.Perm(9)[:random.IntN(holdfast.BallotDatesMax+1)] {
		w.Dates = append(w.Dates, holdfast.EventID(1+date))
	}
	for i := range random.IntN(holdfast.WishSectionsMax) {
		w.Sections = append(w.Sections, fmt.Sprint("section ", i))
	}
	if len(w.Sections) > 0 && random.IntN(3) == 0 {
		for _, name := range w.Sections {
			w.Tickets = append(w.Tickets, holdfast.BallotTickets{Section: name, Count: uint8(1 + random.IntN(4))})
		}
		w.Sections = nil
		return w
	}
	w.Count = uint8(1 + random.IntN(holdfast.UnitsPerHoldMax))
	w.Wheelchairs = uint8(random.IntN(2))
	w.AllowSplit = random.IntN(2) == 0
	w.PriceMaxMinor = int64(number(random) >> 1)
	w.OrAnywhere = len(w.Sections) > 0 && random.IntN(2) == 0
	return w
}
