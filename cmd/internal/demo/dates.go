package demo

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file treats the event, or all dates of a show, as one sale.

func (d *demonstration) dates() []view.Event { return append([]view.Event{d.event}, d.otherDates...) }

// units returns the number of seats on all dates.
func (d *demonstration) units() int {
	n := d.spec.Capacity()
	for i := range d.otherSpecs {
		n += d.otherSpecs[i].Capacity()
	}
	return n
}

// storeShow stores the record of dates that exist, so that the dashboard edits them as one show.
func (d *demonstration) storeShow(ctx context.Context) error {
	if len(d.show.Dates) == 0 {
		return nil
	}
	plan, err := eventplan.PlanFile(ctx, d.client, d.show)
	if err == nil {
		_, err = plan.Apply(ctx, d.client)
	}
	return err
}

// create creates one date, with its image.
func (d *demonstration) create(ctx context.Context, spec eventspec.Spec) (view.Event, error) {
	applied, err := eventplan.Put(ctx, d.client, spec)
	if err != nil {
		return view.Event{}, err
	}
	if file, err := d.readEvent(); err == nil && file.Image != nil && spec.Details.Image.Width > 0 {
		if err := conn.Of(d.client).Send(ctx, applied.EventRef, &command.PutImage{Data: file.Image}); err != nil {
			return view.Event{}, err
		}
	}
	return d.client.Event(ctx, applied.EventRef)
}
