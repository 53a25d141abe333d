package customer

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file copies the consents and withdrawals that v0.1.0 has stored with each purchase into the records. The nodes cannot do
// that, because they have no master keys.

// Convert returns nil once all consents of v0.1.0 are in the records, and then costs one read. It goes from the newest event to the
// oldest, reloads none, and resumes after the last one that it has finished. Several processes may call it at once.
func (s Store) Convert(ctx context.Context) error {
	newest, err := conn.AskDirectory(ctx, s.Client, query.UnconvertedEvents, query.None{})
	if err != nil || newest == 0 {
		return err
	}
	noteProgress := func(from holdfast.EventID) error { return s.send(ctx, "", &command.PutCustomer{ConvertedFrom: from}) }
	if err := noteProgress(newest + 1); err != nil { // until the upgrade is finalized, this is refused before anything is read
		return err
	}
	request := func(before holdfast.EventID) query.EventsRequest {
		return query.EventsRequest{Before: cmp.Or(before, newest+1)}
	}
	for event, err := range conn.EventsWithOrders(ctx, s.Client, query.EventsWithOrders, request) {
		if err != nil {
			return err
		}
		if err := s.convertEvent(ctx, event.Ref()); err != nil {
			return err
		}
		if err := noteProgress(event.ID); err != nil {
			return err
		}
	}
	return noteProgress(1)
}

func (s Store) convertEvent(ctx context.Context, event holdfast.EventRef) error {
	e, err := s.Client.Event(ctx, event)
	isMarketing := func(q eventspec.Question) bool { return q.Kind == eventspec.AskMarketing }
	if err != nil || !slices.ContainsFunc(slices.Concat(e.Spec.Questions, e.Spec.RemovedQuestions), isMarketing) {
		return err
	}
	for page, err := range conn.Pages(ctx, s.Client, event, query.ReportWithPersons, query.Range{}) {
		if err != nil {
			return err
		}
		buyers, err := s.Vault.DecryptPage(ctx, s.Client, page)
		if err != nil {
			return err
		}
		err = parallel.Each(len(buyers), func(i int) error {
			o := &page.Orders[i]
			isFirstOfPurchase := person.BuyerOf(o).Hold == o.ID.Hold()
			isOld := buyers[i].OwnConsent().Basis == person.FromV010 || !o.ConsentWithdrawnAt.IsZero()
			if !isFirstOfPurchase || !isOld || buyers[i].Email.IsZero() {
				return nil
			}
			if err := s.Adopt(ctx, &e.Spec, o, buyers[i]); err != nil {
				return err
			}
			// An erasure that has run since the page was read has found no record.
			_, err := s.Vault.KeyOf(ctx, o.ID.Hold(), page.Persons[i])
			if errors.Is(err, holdfast.ErrErased) {
				_, err = s.Erase(ctx, e.Spec.Organization, s.Vault.EmailHash(e.Spec.Organization, buyers[i].Email))
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

const convertRetryInterval = time.Minute

// RunConversion calls Convert until it has succeeded, or ctx ends.
func (s Store) RunConversion(ctx context.Context, log *slog.Logger) {
	isDone := func() bool {
		err := s.Convert(ctx)
		if err != nil && ctx.Err() == nil && !errors.Is(err, holdfast.UpgradePending) {
			log.Warn("some consents to marketing from v0.1.0 are not converted yet", "error", err)
		}
		return err == nil
	}
	if isDone() {
		return
	}
	for range timing.Ticks(ctx, convertRetryInterval) {
		if isDone() {
			return
		}
	}
}
