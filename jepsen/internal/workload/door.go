package workload

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// door is a workload in which clients scan, transfer, return, resell and refund the same few tickets at once. The tickets
// are free, so it needs no payment provider. check.Tickets judges the answers.
var door = Workload{
	Name: "door",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		on := eventspec.Handover{Enabled: true}
		c, err := openEvent(ctx, e, "door", eventspec.Spec{HoldRules: rulesWithoutExpiry(), Transfers: on, Resale: on,
			Tiers: []eventspec.Tier{{Name: "free"}},
			Sections: []eventspec.Section{
				{Name: "floor", Tier: eventspec.TierOf(0), Rows: rows(5 + int(e.Length.Seconds())/2)},
			}})
		if err != nil {
			return nil, err
		}
		load := &doorLoad{eventLoad: c}
		c.startClients(6, load.step)
		return load, nil
	},
}

const (
	doorPause = 20 * time.Millisecond
	// contendedTickets is how many of the newest tickets the clients choose from.
	contendedTickets = 4
)

type doorLoad struct {
	*eventLoad

	mu       sync.Mutex // also guards the fields of the tickets
	tickets  []*doorTicket
	nextSeat holdfast.SeatIndex
	records  []history.TicketOp
}

// doorTicket is what the clients know of a ticket. It may be out of date, as a guest's printout is.
type doorTicket struct {
	id      holdfast.TicketID
	seat    holdfast.SeatIndex
	code    holdfast.TicketRef  // the latest that a read has shown
	pending holdfast.TransferID // the latest that was made
	checkIn holdfast.ScanID     // the latest scan that passed
}

func (load *doorLoad) step(lc *loadClient) {
	defer lc.pause(doorPause)
	load.mu.Lock()
	if len(load.tickets) == 0 || lc.random.IntN(30) == 0 {
		seats := []holdfast.SeatIndex{load.nextSeat, load.nextSeat + 1}
		load.nextSeat += 2
		load.mu.Unlock()
		load.buy(lc, false, seats...)
		return
	}
	t := load.tickets[len(load.tickets)-1-lc.random.IntN(min(len(load.tickets), contendedTickets))]
	known := *t
	load.mu.Unlock()

	order := t.id.Order
	number := t.id.Number
	op := history.TicketOp{Version: known.code.Version}
	var cmd command.Command
	switch n := lc.random.IntN(100); {
	case n < 32:
		load.scan(lc, t, known.code, n < 14)
		return
	case n < 37 && known.checkIn != (holdfast.ScanID{}):
		op.Kind = history.UndoScan
		op.ID = known.checkIn.String()
		cmd = &command.UndoScan{Scan: known.checkIn}
	case n < 49:
		id := holdfast.NewTransferID(load.event.ID, load.Began,
			[6]byte(binary.LittleEndian.AppendUint64(nil, lc.random.Uint64())))
		op.Kind = history.StartTransfer
		op.ID = id.String()
		cmd = &command.StartTransfer{Order: order, Ticket: number, Version: op.Version, Transfer: id}
	case n < 60 && !known.pending.IsZero():
		op.Kind = history.AcceptTransfer
		op.ID = known.pending.String()
		cmd = &command.AcceptTransfer{
			Order:    order,
			Transfer: known.pending,
		}
	case n < 63 && !known.pending.IsZero():
		op.Kind = history.CancelTransfer
		op.ID = known.pending.String()
		cmd = &command.CancelTransfer{
			Order:    order,
			Transfer: known.pending,
		}
	case n < 63:
		return
	case n < 68:
		op.Kind = history.RecallTicket
		cmd = &command.RecallTicket{Order: order, Ticket: number}
	case n < 74:
		op.Kind = history.ReturnTicket
		cmd = &command.ReturnTicket{Order: order, Ticket: number, Version: op.Version}
	case n < 80:
		op.Kind = history.WithdrawReturn
		cmd = &command.WithdrawReturn{Order: order, Ticket: number}
	case n < 84:
		load.buy(lc, true, t.seat)
		return
	case n < 85:
		op.Kind = history.RefundTicket
		cmd = &command.Refund{Order: order, Reason: holdfast.RefundOrganizer, Seats: []holdfast.SeatIndex{t.seat}}
	default:
		load.read(lc.number, t)
		return
	}
	if r := load.record(lc, t, op, cmd); r.Outcome == holdfast.OK && op.Kind == history.StartTransfer {
		load.mu.Lock()
		defer load.mu.Unlock()
		t.pending = cmd.(*command.StartTransfer).Transfer
	}
}

// scan shows the latest known code at a door, or now and then an older one.
func (load *doorLoad) scan(lc *loadClient, t *doorTicket, code holdfast.TicketRef, out bool) {
	if lc.random.IntN(4) == 0 {
		code.Version = lc.random.Uint32N(code.Version + 1)
	}
	cmd := &command.Scan{Ticket: code, Door: fmt.Sprint("door ", lc.number), Out: out}
	binary.BigEndian.PutUint64(cmd.Scan[:], lc.random.Uint64()|1)
	op := history.TicketOp{Kind: history.ScanIn, ID: cmd.Scan.String(), Version: code.Version}
	if out {
		op.Kind = history.ScanOut
	}
	if r := load.record(lc, t, op, cmd); r.Scan != nil && r.Scan.Verdict.Passes() {
		load.mu.Lock()
		defer load.mu.Unlock()
		t.checkIn = cmd.Scan
	}
}

// send executes a command at most once. The result's Outcome is 0 if there is no answer; unknown then says whether the
// command may have been executed.
func (load *doorLoad) send(cmd command.Command) (r conn.Result, unknown bool) {
	for range retriesMax {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		results, err := conn.Of(load.Client).SubmitBatch(ctx, load.event, []command.Command{cmd}, nil)
		cancel()
		switch {
		case err == nil && (retry.OutsideValidity(results[0].Outcome) || !results[0].Outcome.Remembered()):
			return r, unknown
		case err == nil:
			load.AnswerTimes.add(load.event.Shard, load.now())
			return results[0], false
		case errors.Is(err, holdfast.Unknown):
			unknown = true
		case !errors.Is(err, holdfast.Unavailable) && !errors.Is(err, holdfast.Overloaded):
			load.addError(err)
		}
		if !unknown {
			break
		}
	}
	return r, unknown
}

// record sends a command about a ticket, and adds it to the history unless it was surely not executed.
func (load *doorLoad) record(lc *loadClient, t *doorTicket, op history.TicketOp, cmd command.Command) conn.Result {
	op.Call = load.now()
	r, unknown := load.send(cmd)
	if r.Outcome != 0 {
		op.Return = max(load.now(), 1)
		op.Answer = r.Outcome.String()
	}
	if r.Scan != nil && op.Kind != history.UndoScan {
		op.Answer = r.Scan.Verdict.String()
	}
	if r.Outcome != 0 || unknown {
		load.add(lc.number, t, op)
	}
	return r
}

func (load *doorLoad) add(client int, t *doorTicket, op history.TicketOp) {
	load.mu.Lock()
	defer load.mu.Unlock()
	op.Client = client
	op.Ticket = t.id.String()
	load.records = append(load.records, op)
}

// buy buys seats if they are available, and gives the clients their tickets. resale is true for a seat that was sold before.
func (load *doorLoad) buy(lc *loadClient, resale bool, seats ...holdfast.SeatIndex) {
	hold := &command.Hold{
		Buyer:      lc.newBuyer(),
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}},
	}
	if r, _ := load.send(hold); r.Outcome != holdfast.OK {
		return
	}
	id := holdfast.HoldID(hold.ID)
	sell := &command.Sell{Hold: id, SaleKind: holdfast.SoldWithoutCharge, Amount: euroCents(0)}
	if !resale {
		load.send(sell)
	} else {
		// Only a ticket that the clients know can have been returned.
		load.record(lc, load.newestOf(seats[0]), history.TicketOp{Kind: history.ResellTicket}, sell)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	order, err := load.Client.GetOrder(ctx, load.event, id.Order())
	if err != nil {
		return
	}
	load.mu.Lock()
	defer load.mu.Unlock()
	for _, t := range order.Tickets {
		load.tickets = append(load.tickets, &doorTicket{id: order.TicketID(t), seat: t.Seat, code: order.TicketRef(t)})
	}
}

// newestOf returns the newest ticket for a seat, which must have one.
func (load *doorLoad) newestOf(seat holdfast.SeatIndex) *doorTicket {
	load.mu.Lock()
	defer load.mu.Unlock()
	for _, t := range slices.Backward(load.tickets) {
		if t.seat == seat {
			return t
		}
	}
	return nil
}

func (load *doorLoad) read(number int, t *doorTicket) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	op := history.TicketOp{Kind: history.ReadTicket, Call: load.now()}
	order, err := load.Client.GetOrder(ctx, load.event, t.id.Order)
	if errors.Is(err, holdfast.NotFound) {
		load.addError(err)
	}
	if err != nil {
		return err
	}
	now := order.Tickets[t.id.Number-1]
	op.Return = max(load.now(), 1)
	op.Version = now.Version
	op.Answer = now.Status.String()
	if now.Inside {
		op.Answer += " inside"
	}
	load.add(number, t, op)
	load.mu.Lock()
	defer load.mu.Unlock()
	t.code = order.TicketRef(now)
	return nil
}

// Finish reads every ticket, so that no answered change can have been lost.
func (load *doorLoad) Finish(ctx context.Context) (*history.History, error) {
	s := &script{Env: load.Env, ctx: ctx, event: load.event}
	for _, t := range load.tickets {
		s.retry("read "+t.id.String(), func(context.Context) error { return load.read(0, t) })
	}
	head := history.Head{Workload: load.head.Workload, Seed: load.Seed, Began: load.Began, Length: load.Length}
	return &history.History{Head: head, Tickets: load.records}, errors.Join(append(load.clientErrors, s.err)...)
}
