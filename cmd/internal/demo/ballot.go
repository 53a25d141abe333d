package demo

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file runs "demo --ballot", from the first entry to the audit. ballotscreen.go shows it.

const (
	// These are the defaults of --entry-time: if a person may take part, and otherwise.
	entryTimeForPeople = time.Minute
	entryTimeShort     = 6 * time.Second
	// demoDrawDelay is the time between the seal and the draw, in which anyone can note the digest.
	demoDrawDelay = 2 * time.Second
	// quietTime is how long no seat must be held before the sale counts as over. The shard needs a few log entries to find
	// who is next for seats that have come back.
	quietTime = time.Second
)

// ballotDemo is the state of the demo's ballot.
type ballotDemo struct {
	beacon   *crowd.Beacon
	entrants atomic.Pointer[crowd.Entrants] // nil until the ballot is open
	mailbox  mailbox
	emailed  chan int // numbers of entrants who have got an email and not yet read it
}

// ballotReport says what became of the ballot.
type ballotReport struct {
	Entries       int    `json:"entries"`
	Winners       int    `json:"winners"`
	SeatsWon      int    `json:"seats_won"`
	LaterOffers   int    `json:"later_offers"` // of seats that were not paid for
	Emails        int64  `json:"emails"`
	Digest        string `json:"digest"`
	Record        string `json:"record"` // a file in the data folder
	Verified      bool   `json:"verified"`
	Problem       string `json:"problem,omitempty"`
	Receipts      int    `json:"receipts"`
	HoldsCompared int    `json:"holds_compared"`
}

// prepareBallot starts the mailbox, through which the frontends then send all email. It publishes the event with a ballot,
// whose close openBallot sets.
func (d *demonstration) prepareBallot(ctx context.Context) (err error) {
	const emailsPerEntrant = 3 // the result, an offer and a receipt
	d.ballot = &ballotDemo{beacon: crowd.NewBeacon(), emailed: make(chan int, emailsPerEntrant*d.buyers)}
	if d.emailConfig, err = d.ballot.mailbox.open(d.dir, d.receiveEmail); err != nil {
		return err
	}
	d.event.Spec.HoldRules.PayWindowMs = uint32(d.entryTime.Milliseconds())
	return d.ballot.beacon.OpenBallot(ctx, d.client, &d.event, time.Hour, eventspec.BallotRules{})
}

// receiveEmail hands an email to its simulated entrant, or else shows it to the user.
func (d *demonstration) receiveEmail(to string, raw []byte) {
	if entrants := d.ballot.entrants.Load(); entrants != nil {
		if n, ok := entrants.Number(to); ok {
			select {
			case d.ballot.emailed <- n:
			default: // the sale is over, and the entrants read no more email
			}
			return
		}
	}
	subject, err := d.ballot.mailbox.keep(to, raw)
	if err != nil {
		subject = "it cannot be read: " + err.Error()
	}
	d.screen.log("email for %s: %s", to, subject)
}

// runBallot is like runSale.
func (d *demonstration) runBallot(ctx context.Context) error {
	entrants, err := d.openBallot(ctx)
	if err != nil {
		return err
	}
	d.screen.watch(ctx, d)
	if err := entrants.Enter(ctx, d.entryTime/2); err != nil {
		return err
	}
	witness, err := entrants.NewWitness(ctx)
	if err != nil {
		return err
	}
	if err := d.logDemand(ctx); err != nil {
		return err
	}
	sealed, err := entrants.Await(ctx, holdfast.BallotSealed)
	if err != nil {
		return err
	}
	d.screen.log("the ballot is sealed with %d entries; its digest is %x", sealed.Entries, sealed.Digest)
	d.screen.log("the draw waits for round %d of the beacon; the demo signs that itself, a real ballot gets it from drand",
		sealed.Round)
	timing.Sleep(ctx, time.Until(sealed.DrawAt))
	if err := d.draw(ctx, &sealed); err != nil {
		return err
	}
	if err := d.sellOffers(ctx); err != nil {
		return err
	}
	if err := d.verifyBallot(ctx, witness, sealed.Digest); err != nil {
		return err
	}
	return d.auditBallot(ctx)
}

// openBallot sets the close only now that the shop runs, because it cannot be moved after the first entry.
func (d *demonstration) openBallot(ctx context.Context) (*crowd.Entrants, error) {
	rules := eventspec.BallotRules{
		DrawDelayMs: uint32(demoDrawDelay.Milliseconds()),
		PayWithinMs: uint32(d.entryTime.Milliseconds()),
	}
	if err := d.ballot.beacon.OpenBallot(ctx, d.client, &d.event, d.entryTime, rules); err != nil {
		return nil, err
	}
	secrets, err := d.shop.Secrets()
	if err != nil {
		return nil, err
	}
	vault := person.NewVault(person.NewMasterKeys(secrets.Set), person.StoreOf(d.client))
	entrants := crowd.NewEntrants(d.client, vault, &d.event, d.buyers, d.seed)
	d.ballot.entrants.Store(entrants)
	d.screen.log("the ballot is open for %v; %d simulated people enter", d.entryTime, d.buyers)
	for _, line := range d.invitation() {
		d.screen.log("%s", line)
	}
	return entrants, d.gather(ctx, d.coordinatorConfig(), d.crowdConfig())
}

// draw sends the beacon's round, and waits for the result.
func (d *demonstration) draw(ctx context.Context, sealed *holdfast.Ballot) error {
	// The shard sends the winners' emails at half of the provider's rate. This rate spreads them over the arrival window.
	const ticketsPerWinner = 2.5
	winners := min(float64(d.units())/ticketsPerWinner, float64(sealed.Entries))
	ordersPerMinute := 2 * winners / max(d.arrivalWindow, time.Second).Minutes()
	began := time.Now()
	draw := &command.DrawBallot{Beacon: d.ballot.beacon.Round(sealed.Round), OrdersPerMinute: uint32(ordersPerMinute) + 1}
	if err := conn.Of(d.client).Send(ctx, d.event.EventRef, draw); err != nil {
		return err
	}
	decided, err := d.ballot.entrants.Load().Await(ctx, holdfast.BallotDecided)
	if err != nil {
		return err
	}
	d.saleOpenedAt = time.Now()
	d.screen.log("the draw took %v: %d entries have won %d seats, and have %v from their email to pay",
		time.Since(began).Round(time.Millisecond), decided.Winners, decided.Seats, d.entryTime)
	return nil
}

// sellOffers lets the entrants answer their emails and kills the leader meanwhile, until no seat is held any more.
func (d *demonstration) sellOffers(ctx context.Context) error {
	close(d.saleOpened)
	return d.withFaults(ctx, d.killLeader, d.readEmails, func(ctx context.Context) error {
		for heldAt := time.Now(); time.Since(heldAt) < quietTime; timing.Sleep(ctx, frameInterval) {
			e, err := d.client.Event(ctx, d.event.EventRef)
			if err != nil {
				return err
			}
			if e.Total.Held+e.Total.Paying > 0 || d.crowd.Live.Shopping.Load() > 0 {
				heldAt = time.Now()
			}
		}
		d.report.SaleMs = time.Since(d.saleOpenedAt).Milliseconds()
		d.faults.Wait()
		return nil
	})
}

// readEmails lets each entrant who gets an email answer their offer, until ctx ends.
func (d *demonstration) readEmails(ctx context.Context) error {
	type entrant struct {
		sync.Mutex      // is held while the entrant reads an email
		answered   bool // an email can come twice, and a receipt follows it
	}
	entrants := make([]entrant, d.buyers)
	ctx, stop := context.WithCancelCause(ctx)
	var reading sync.WaitGroup
	defer stop(nil)
	defer reading.Wait()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case n := <-d.ballot.emailed:
			reading.Go(func() {
				e := &entrants[n]
				e.Lock()
				defer e.Unlock()
				if e.answered {
					return
				}
				offered, err := d.crowd.AnswerOffer(ctx, d.ballot.entrants.Load(), n)
				e.answered = offered
				if err != nil {
					stop(err)
				}
			})
		}
	}
}

// verifyBallot saves the record, and verifies it.
func (d *demonstration) verifyBallot(ctx context.Context, witness *crowd.Witness, digest [32]byte) error {
	decided, err := d.ballot.entrants.Load().Await(ctx, holdfast.BallotDecided)
	if err != nil {
		return err
	}
	r := &ballotReport{
		Entries:     decided.Entries,
		Winners:     decided.Winners,
		SeatsWon:    decided.Seats,
		LaterOffers: decided.Offers - decided.Winners,
		Emails:      d.ballot.mailbox.server.Received.Load(),
		Digest:      hex.EncodeToString(digest[:]),
		Record:      filepath.Join(d.dir, "ballot.jsonl"),
	}
	d.report.Ballot = r
	d.screen.log("all offers have ended; unpaid seats went to %d waiting entries, in the order of the draw", r.LaterOffers)
	proof, err := witness.Verify(ctx, digest, r.Record)
	if err != nil {
		return err
	}
	r.Verified = proof.Problem == nil
	r.Receipts = proof.Receipts
	r.HoldsCompared = proof.HoldsCompared
	if !r.Verified {
		r.Problem = proof.Problem.Error()
	}
	d.screen.log("saved the record in %s: %s", r.Record, r.verdict())
	return nil
}

func (r *ballotReport) verdict() string {
	return cmp.Or(r.Problem, fmt.Sprintf("the order and all %d seats were computed again; %d receipts and %d orders match",
		r.SeatsWon, r.Receipts, r.HoldsCompared))
}

func (d *demonstration) auditBallot(ctx context.Context) error {
	record := d.crowd.Record()
	byPeople, err := d.ordersOfPeople(ctx)
	if err != nil {
		return err
	}
	record.Unconfirmed = slices.Concat(record.Unconfirmed, byPeople)
	answered, dropped := record.Answered()
	result, err := d.coordinator.Conclude(ctx, &record.Told, answered+dropped, answered)
	if err != nil {
		return err
	}
	ballot := d.report.Ballot
	result.Audit.Joined = ballot.Entries
	result.Audit.Admitted = ballot.Winners + ballot.LaterOffers
	result.Audit.DrawVerified = ballot.Verified
	return d.completeAudit(ctx, &result)
}

// ordersOfPeople returns the holds that real entrants have bought, about which the crowd was told nothing. Each of them
// explains one order at most.
func (d *demonstration) ordersOfPeople(ctx context.Context) (holds []holdfast.HoldID, _ error) {
	people := d.report.Ballot.Entries - d.buyers
	for order, err := range d.client.Orders(ctx, d.event.EventRef) {
		if err != nil || len(holds) >= people {
			return holds, err
		}
		if hold := order.ID.Hold(); hold.IsEmailedOffer() && !d.ballot.entrants.Load().IsTheirs(hold) {
			holds = append(holds, hold)
		}
	}
	return holds, nil
}
