package rehearsal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file makes the hidden copy of an event, and removes it.

// SeatsMax limits the seats of a copy on all its dates, because the host keeps every test payment in memory.
const SeatsMax = 200_000

// CheckOriginal returns an error if an event cannot be rehearsed.
func CheckOriginal(s *eventspec.Spec, now time.Time) error {
	switch {
	case s.IsRehearsal():
		return apierror.Invalid("event", "this is the copy of a rehearsal")
	case s.IsOver(now.UnixMilli()) || s.Status == eventspec.StatusCancelled:
		return apierror.Invalid("event", "%s is over or cancelled, so it has no sale to rehearse", s.Name)
	case s.Capacity() > SeatsMax:
		return apierror.Invalid("event", "%s has %d seats, and a rehearsal at most %d", s.Name, s.Capacity(), SeatsMax)
	}
	return nil
}

// CopyName returns the name of the copy. The names of its other dates begin with it.
func CopyName(key string) string { return "rehearsal-" + key }

// ShortenTimes gives an event timeouts of seconds, which suit the crowd's quick buyers. Abandoned seats then go back on sale
// during the run.
func ShortenTimes(s *eventspec.Spec, prequeue time.Duration) {
	s.HoldRules.HoldTTLMs = 6000
	s.HoldRules.PayWindowMs = 10_000
	s.HoldRules.ExtensionMs = 6000
	s.PaymentRules.AutoCaptureWindowMs = 10_000
	s.WaitlistOfferMs = 6000
	s.Queue.OfferMs = 6000
	s.Queue.SessionMs = 120_000
	s.Queue.IdleMs = 5000
	// Before the draw, each visitor polls four times per CallMs, the time they get to respond when their turn comes. A
	// longer run has more visitors, so raise CallMs to limit the polling load.
	s.Queue.CallMs = uint32(min(max(prequeue, 24*time.Second), 4*time.Minute).Milliseconds())
}

// copyOf returns the description of one date's copy. It is on public sale without phases, codes or questions, and paid to
// the given test account.
func copyOf(original *eventspec.Spec, name, show, account string, prequeue time.Duration) eventspec.Spec {
	s := original.WithoutRemoved()
	s.Name = name
	s.Organization = eventspec.RehearsalOrganization
	s.Seller.PayTo = "" // nobody pays into it, and a new event may not have a stored one that is mistyped
	s.PaymentRules.BankTransfer = false
	s.Details.Show = show
	s.Status = eventspec.StatusUnset
	s.Phases = nil
	s.Season = eventspec.Season{} // its games are not copied
	s.Questions = nil
	s.Embed = nil
	s.Allocations = slices.Clone(s.Allocations)
	for i := range s.Allocations {
		s.Allocations[i].Release = eventspec.LocalTime{}
	}
	s.Queue = eventspec.QueueRules{Enabled: true, Ceiling: s.Queue.Ceiling, RatePerSecond: s.Queue.RatePerSecond,
		Unweighted: s.Queue.Unweighted, NoBeacon: true}
	s.TimeZone = eventspec.TimeZone{Name: s.TimeZone.Name, Release: s.TimeZone.Release} // without the queue's local times
	ShortenTimes(&s, prequeue)
	s.PaymentRules.Promos = nil
	if s.PaymentRules.Enabled() || slices.Max(s.NormalPrices()) > 0 {
		s.PaymentRules.Mode = holdfast.ModeTest
		s.PaymentRules.Account = account
	}
	return s
}

// MakeCopy copies an event, and the coming dates that share its waiting room, as far as SeatsMax allows. It opens
// their waiting room. After an error, call RemoveCopies.
func MakeCopy(ctx context.Context, c *client.Client, original *view.Event, key, account string, plan *Plan) (
	copies []view.Event, _ error) {
	dates, err := datesToCopy(ctx, c, original)
	if err != nil {
		return nil, err
	}
	for i, date := range dates {
		name := CopyName(key)
		show := ""
		if i > 0 {
			name = fmt.Sprint(name, "-", i+1)
			show = CopyName(key)
		}
		created, err := createCopy(ctx, c, date.EventRef, copyOf(&date.Spec, name, show, account, plan.Prequeue))
		if err != nil {
			return nil, err
		}
		copies = append(copies, view.Event{EventRef: created})
	}
	for i := range copies {
		if err := queue.Open(ctx, c, copies[i].EventRef); err != nil {
			return nil, err
		}
		if copies[i], err = c.Event(ctx, copies[i].EventRef); err != nil {
			return nil, err
		}
	}
	return copies, nil
}

func datesToCopy(ctx context.Context, c *client.Client, original *view.Event) ([]view.Event, error) {
	if !original.Spec.Queue.Enabled { // each date then has a sale of its own
		return []view.Event{*original}, nil
	}
	dates, err := c.Dates(ctx, original)
	dates = slices.DeleteFunc(dates, func(date view.Event) bool {
		return date.ID == original.ID || CheckOriginal(&date.Spec, time.Now()) != nil ||
			!eventplan.ShareWaitingRoom(&original.Spec, &date.Spec)
	})
	dates = slices.Insert(dates, 0, *original)
	var seats, specBytes int
	for i := range dates {
		seats += dates[i].Spec.Capacity()
		specBytes += len(dates[i].Spec.Append(nil))
		if i > 0 && (seats > SeatsMax || specBytes > briefBytesMax/2) { // a Brief has them in base64
			return dates[:i], err
		}
	}
	return dates, err
}

// createCopy creates the copy of one date, with its image. The copies of all organizations belong to one, so a copy
// must not name an image that its original lacks: it could get that of another organization's rehearsal.
func createCopy(ctx context.Context, c *client.Client, original holdfast.EventRef, spec eventspec.Spec) (
	holdfast.EventRef, error) {
	spec.Details.Image = spec.Details.Poster()
	spec.Details.DateImage = eventspec.Image{}
	image, err := c.Image(ctx, original)
	if errors.Is(err, holdfast.NotFound) {
		spec.Details.Image = eventspec.Image{}
	} else if err != nil {
		return holdfast.EventRef{}, err
	}
	created, err := eventplan.Put(ctx, c, spec)
	if err == nil && len(image) > 0 {
		err = conn.Of(c).Send(ctx, created.EventRef, &command.PutImage{Data: image})
	}
	return created.EventRef, err
}

// erasuresPerCall is how many holds' keys one request erases.
const erasuresPerCall = 1000

// RemoveCopies deletes the copies of all rehearsals, with their orders and the keys to their imagined buyers. It can be
// repeated.
func RemoveCopies(ctx context.Context, c *client.Client) error {
	copies, err := c.FindEvents(ctx, holdfast.EventFilter{Organization: eventspec.RehearsalOrganization})
	if err != nil {
		return err
	}
	keys := person.StoreOf(c)
	for _, e := range copies {
		holds, _, err := keys.PersonHolds(ctx, e.ID)
		if err != nil {
			return err
		}
		for part := range slices.Chunk(holds, erasuresPerCall) {
			if _, err := keys.ErasePersons(ctx, part); err != nil { // a member that is down learns it from the others
				return err
			}
		}
		if err := eventplan.Delete(ctx, c, e.EventRef); err != nil {
			return err
		}
	}
	return nil
}
