package accesscode

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file stores the hashes of codes on all dates of a show.

// PutHashes creates access codes that unlock what scope names, or changes the scope of existing ones. It sends them in
// batches, so after an error only some may have been stored; repeat the call to store the rest. Storing a revoked code
// again makes it valid. An event can have at most holdfast.CodesPerEventMax codes.
//
// The other dates of the event's show get the codes too, unless they lack what scope names. A code's uses are counted
// across all dates.
func PutHashes(ctx context.Context, c *client.Client, event holdfast.EventRef,
	scope eventspec.CodeScope,
	codes ...holdfast.AccessCode,
) error {
	const op = "put codes"
	dates, err := datesForCodes(ctx, c, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	named, err := dates[0].Layout.CodeTerms(scope)
	if err != nil {
		return conn.WithOp(op, err)
	}
	named.Seats = nil // each date finds them by their labels
	for _, e := range dates {
		terms, lacking, _ := renumber(&dates[0], &e).Terms(named)
		terms.Seats, err = e.Layout.FindSeats(scope.Seats...)
		if lacking != "" || err != nil {
			continue
		}
		if err := putCodes(ctx, c, e.EventRef, terms, codes); err != nil {
			return err
		}
	}
	return nil
}

// renumber translates the terms of codes from one date of a show to another, which may have other names for them.
func renumber(from, to *view.Event) *eventspec.Renumbering {
	return from.Layout.WithNames(from.Spec.WithNamesOf(&to.Spec)).Renumber(&to.Spec, true)
}

// datesForCodes returns the event, and then the other dates of its show that are neither over nor cancelled.
func datesForCodes(ctx context.Context, c *client.Client, event holdfast.EventRef) ([]view.Event, error) {
	e, err := c.Event(ctx, event)
	if err != nil {
		return nil, err
	}
	dates, err := c.Dates(ctx, &e)
	return append(
		[]view.Event{e},
		slices.DeleteFunc(dates, func(d view.Event) bool { return d.ID == e.ID || d.IsPast() })...), err
}

// Inherit gives a draft the access codes of the latest date that its show had before, if possible one that is still to
// come. It leaves out codes that the draft has, and those for something that it lacks. It is safe to repeat.
func Inherit(ctx context.Context, c *client.Client, event holdfast.EventRef) error {
	const op = "copy codes"
	e, err := c.Event(ctx, event)
	if err != nil || e.Spec.Status != eventspec.StatusDraft {
		return err
	}
	var from view.Event
	for _, id := range slices.Backward(e.Dates[:max(slices.Index(e.Dates, e.ID), 0)]) {
		date, err := c.Event(ctx, holdfast.EventRef{ID: id})
		if err != nil {
			return conn.WithOp(op, err)
		}
		if from.ID == 0 || !date.IsPast() {
			from = date
		}
		if !date.IsPast() {
			break
		}
	}
	if from.ID == 0 {
		return nil
	}
	has, err := codeSet(ctx, c, e.EventRef)
	if err != nil {
		return err
	}
	var groups []command.PutCodes // of codes that follow each other and have the same terms
	var revoked []holdfast.AccessCode
	renumbering := renumber(&from, &e)
	for code, err := range conn.Items(ctx, c, from.EventRef, query.Codes, query.Range{}) {
		if err != nil {
			return err
		}
		terms, lacking, _ := renumbering.Terms(code.CodeTerms)
		if lacking != "" || has[code.Code] && !code.Revoked {
			continue
		}
		terms.Revoked = false
		if code.Revoked {
			revoked = append(revoked, code.Code)
		}
		if len(groups) == 0 || !reflect.DeepEqual(groups[len(groups)-1].CodeTerms, terms) {
			groups = append(groups, command.PutCodes{CodeTerms: terms})
		}
		groups[len(groups)-1].Codes = append(groups[len(groups)-1].Codes, code.Code)
	}
	for _, group := range groups {
		if err := putCodes(ctx, c, e.EventRef, group.CodeTerms, group.Codes); err != nil {
			return err
		}
	}
	return putCodes(ctx, c, e.EventRef, holdfast.CodeTerms{Revoked: true}, revoked)
}

// Revoke makes access codes invalid, on all dates of the event's show. Holds and orders that use them stay. It is
// safe to repeat the call.
func Revoke(ctx context.Context, c *client.Client, event holdfast.EventRef, codes ...holdfast.AccessCode) error {
	const op = "revoke codes"
	revoked := holdfast.CodeTerms{Revoked: true}
	dates, err := datesForCodes(ctx, c, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	for i, e := range dates {
		err := putCodes(ctx, c, e.EventRef, revoked, codes)
		if i > 0 && errors.Is(err, holdfast.CodeInvalid) { // this date has only some of the codes
			var has map[holdfast.AccessCode]bool
			if has, err = codeSet(ctx, c, e.EventRef); err == nil {
				known := slices.DeleteFunc(slices.Clone(codes), func(code holdfast.AccessCode) bool {
					return !has[code]
				})
				err = putCodes(ctx, c, e.EventRef, revoked, known)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// codeSet returns the event's access codes, revoked ones included.
func codeSet(ctx context.Context, c *client.Client, event holdfast.EventRef) (map[holdfast.AccessCode]bool, error) {
	has := map[holdfast.AccessCode]bool{}
	for code, err := range conn.Items(ctx, c, event, query.Codes, query.Range{}) {
		if err != nil {
			return nil, err
		}
		has[code.Code] = true
	}
	return has, nil
}

func putCodes(ctx context.Context, c *client.Client, event holdfast.EventRef, terms holdfast.CodeTerms,
	codes []holdfast.AccessCode) error {
	for batch := range slices.Chunk(codes, command.CodesPerCommandMax) {
		if _, err := conn.Of(c).Submit(ctx, event, &command.PutCodes{CodeTerms: terms, Codes: batch}); err != nil {
			return err
		}
	}
	return nil
}
