package workload

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// staff is a workload in which users with tokens sell, scan and refund tickets, and read from every member. Some have got
// their role a moment ago, and one has lost it. check.Staff judges the answers.
var staff = Workload{
	Name: "staff",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		c, err := openEvent(ctx, e, "staff", eventspec.Spec{Organization: staffOrganization, HoldRules: rulesWithoutExpiry(),
			Sections: []eventspec.Section{
				{Name: "floor", Tier: eventspec.TierOf(0), Rows: rows(5 + int(e.Length.Seconds())/2)},
			}})
		if err != nil {
			return nil, err
		}
		load := &staffLoad{eventLoad: c}
		if err := load.hire(ctx); err != nil {
			load.disconnect()
			return nil, err
		}
		jobs := []func(*loadClient){load.serveGuest, load.workOneShift}
		for _, name := range slices.Sorted(maps.Keys(e.Members)) {
			jobs = append(jobs, func(lc *loadClient) { load.askMember(lc, e.Members[name]) })
		}
		c.startClients(len(jobs), func(lc *loadClient) { jobs[lc.number-1](lc) })
		return load, nil
	},
}

const (
	staffOrganization = "theatre"
	staffTimeout      = 5 * time.Second
	guestPause        = 100 * time.Millisecond
	attendancePause   = 20 * time.Millisecond
	shiftPause        = time.Second
)

type staffLoad struct {
	*eventLoad
	cashier, doorkeeper, former *colleague

	nextSeat holdfast.SeatIndex     // used only by serveGuest
	shifts   int                    // used only by workOneShift
	requests []history.StaffRequest // guarded by mu
}

// A colleague is a user with a connection that sends their token.
type colleague struct {
	user      holdfast.User
	client    *client.Client
	removedAt time.Duration // see history.StaffRequest
}

// hire adds the users that stay for the whole round, and removes one of them again.
func (load *staffLoad) hire(ctx context.Context) (err error) {
	if load.cashier, err = load.addUser(ctx, "cashier", holdfast.RoleBoxOffice); err != nil {
		return err
	}
	if load.doorkeeper, err = load.addUser(ctx, "doorkeeper", holdfast.RoleCheckIn); err != nil {
		return err
	}
	if load.former, err = load.addUser(ctx, "former", holdfast.RoleCheckIn); err != nil {
		return err
	}
	err = load.removeUser(ctx, load.former.user)
	load.former.removedAt = max(load.now(), 1)
	return err
}

func (load *staffLoad) addUser(ctx context.Context, name string, role holdfast.UserRole) (*colleague, error) {
	user := holdfast.User{Organization: staffOrganization, Role: role,
		Email: fmt.Sprintf("%s-%d@example.org", name, load.Round)}
	if err := conn.Of(load.Client).SubmitToDirectory(ctx, &command.PutUser{User: user}); err != nil {
		return nil, err
	}
	c, err := load.ConnectAs(user)
	if err != nil {
		return nil, err
	}
	return &colleague{user: user, client: c}, nil
}

func (load *staffLoad) removeUser(ctx context.Context, user holdfast.User) error {
	user.Role = holdfast.NoRole
	return conn.Of(load.Client).SubmitToDirectory(ctx, &command.PutUser{User: user})
}

// serveGuest sells two tickets for cash, scans the first and refunds the second. It stops at the first failure.
func (load *staffLoad) serveGuest(lc *loadClient) {
	defer lc.pause(guestPause)
	seats := []holdfast.SeatIndex{load.nextSeat, load.nextSeat + 1}
	lastRow := load.head.Layout[len(load.head.Layout)-1]
	if int(seats[1]) >= int(lastRow.First)+lastRow.Count {
		return
	}
	load.nextSeat += 2
	hold := &command.Hold{Buyer: lc.newBuyer(), Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}}}
	if !load.send(load.cashier, hold) {
		return
	}
	id := holdfast.HoldID(hold.ID)
	if !load.send(load.cashier, &command.Sell{Hold: id, SaleKind: holdfast.SoldForCash, Amount: euroCents(2 * price)}) {
		return
	}
	var order holdfast.Order
	found := load.record(load.cashier, query.Order.Row.Name, func(ctx context.Context) (err error) {
		order, err = load.cashier.client.GetOrder(ctx, load.event, id.Order(), client.AllowStale())
		return err
	})
	if !found {
		return
	}
	scan := &command.Scan{Ticket: order.TicketRef(order.Tickets[0]), Door: "main"}
	binary.BigEndian.PutUint64(scan.Scan[:], lc.random.Uint64()|1)
	load.send(load.doorkeeper, scan)
	load.send(load.cashier, &command.Refund{Order: order.ID, Reason: holdfast.RefundOrganizer,
		Seats: []holdfast.SeatIndex{order.Tickets[1].Seat}})
}

// askMember reads the attendance from one member, without retries. A client would avoid a member that was down, and so
// miss the moments after its restart.
func (load *staffLoad) askMember(lc *loadClient, address string) {
	defer lc.pause(attendancePause)
	who := load.doorkeeper
	if lc.random.IntN(4) == 0 {
		who = load.former
	}
	load.record(who, query.Attendance.Row.Name, func(ctx context.Context) error {
		member, err := conn.Of(who.client).Member(address)
		if err != nil {
			return err
		}
		_, err = api.NewReadsClient(member).Get(ctx, &api.ReadRequest{
			Read:        query.Attendance.Row.Name,
			Shard:       uint32(load.event.Shard),
			Event:       uint32(load.event.ID),
			Consistency: api.Consistency_STALE,
			Request:     codec.Append(nil, query.None{}),
		})
		if err != nil {
			return conn.ToError(err)
		}
		return nil
	})
}

// workOneShift adds a user, who reads at once and is then removed.
func (load *staffLoad) workOneShift(lc *loadClient) {
	defer lc.pause(shiftPause)
	ctx, cancel := context.WithTimeout(context.Background(), 2*staffTimeout)
	defer cancel()
	load.shifts++
	temp, err := load.addUser(ctx, fmt.Sprint("temp-", load.shifts), holdfast.RoleCheckIn)
	if err != nil {
		return // an outage
	}
	defer temp.client.Close()
	load.record(temp, query.Attendance.Row.Name, func(ctx context.Context) error {
		_, err := conn.Ask(ctx, temp.client, load.event, query.Attendance, query.None{}, conn.AllowStale())
		return err
	})
	_ = load.removeUser(ctx, temp.user) // it only keeps the number of users low
}

// send reports whether a command has surely succeeded.
func (load *staffLoad) send(who *colleague, cmd command.Command) bool {
	return load.record(who, command.KindOfCommand(cmd).String(), func(ctx context.Context) error {
		results, err := conn.Of(who.client).SubmitBatch(ctx, load.event, []command.Command{cmd}, nil)
		if err != nil {
			return err
		}
		switch outcome := results[0].Outcome; {
		case outcome == holdfast.OK:
			return nil
		case retry.OutsideValidity(outcome) || !outcome.Remembered(): // the shard has not looked at the command
			return &holdfast.Error{Kind: holdfast.Unavailable, Message: outcome.String()}
		default:
			return outcome
		}
	})
}

// record makes a request, adds it to the history, and reports whether it has succeeded.
func (load *staffLoad) record(who *colleague, kind string, request func(context.Context) error) bool {
	ctx, cancel := context.WithTimeout(context.Background(), staffTimeout)
	defer cancel()
	r := history.StaffRequest{User: who.user.Email, Kind: kind, Call: load.now(), RemovedAt: who.removedAt}
	err := request(ctx)
	r.Return = load.now()
	if err == nil {
		r.Answer = history.AnswerOK
	} else {
		r.Error = err.Error()
		if !isOutage(err) {
			r.Answer = history.AnswerRefused
		}
	}
	load.mu.Lock()
	defer load.mu.Unlock()
	load.requests = append(load.requests, r)
	return err == nil
}

func (load *staffLoad) disconnect() {
	for _, who := range []*colleague{load.cashier, load.doorkeeper, load.former} {
		if who != nil {
			_ = who.client.Close() // faults may have broken its connections
		}
	}
}

func (load *staffLoad) Wait() {
	load.eventLoad.Wait()
	load.disconnect()
}

// Finish reads once more, because a cluster that only ever answers "unavailable" refuses nothing either.
func (load *staffLoad) Finish(ctx context.Context) (*history.History, error) {
	head := history.Head{Workload: load.head.Workload, Seed: load.Seed, Began: load.Began, Length: load.Length}
	h := &history.History{Head: head, StaffRequests: load.requests}
	c, err := load.ConnectAs(load.doorkeeper.user)
	if err != nil {
		return h, err
	}
	s := &script{Env: load.Env, ctx: ctx, event: load.event}
	s.retry("read the attendance as staff", func(ctx context.Context) error {
		_, err := conn.Ask(ctx, c, load.event, query.Attendance, query.None{})
		return err
	})
	return h, errors.Join(s.err, c.Close())
}
