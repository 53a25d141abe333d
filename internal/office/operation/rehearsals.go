package operation

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"io"
	mathrand "math/rand/v2"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file allows, lists and stops rehearsals. Package rehearsalhttp carries them out.

func init() {
	handle(organizer.StartRehearsal, startRehearsal)
	handle(organizer.ListRehearsals, func(c *Call, _ *organizer.EventRef) (list organizer.RehearsalList, err error) {
		list.Items, err = rehearsal.List(c, c.Client, c.Event.Name)
		return list, err
	})
	handle(organizer.GetRehearsal, func(c *Call, in *organizer.RehearsalRef) (organizer.Rehearsal, error) {
		return c.rehearsal(in.Rehearsal)
	})
	handle(organizer.GetRehearsalReport, getRehearsalReport)
	handle(organizer.StopRehearsal, func(c *Call, in *organizer.RehearsalRef) (organizer.Rehearsal, error) {
		r, err := c.rehearsal(in.Rehearsal)
		if err != nil {
			return r, err
		}
		stop := &command.StopRehearsal{Organization: c.Event.Spec.Organization, Rehearsal: r.ID}
		if err := conn.Of(c.Client).SubmitToDirectory(c, stop); err != nil {
			return r, err
		}
		return c.rehearsal(r.ID)
	})
}

func startRehearsal(c *Call, in *organizer.RehearsalRequest) (none organizer.Rehearsal, _ error) {
	if err := rehearsal.CheckOriginal(&c.Event.Spec, c.now()); err != nil {
		return none, err
	}
	plan := organization.RehearsalPlan(in.RehearsalPlan)
	plan.Generators = cmp.Or(plan.Generators, 1)
	plan.ArrivalSeconds = cmp.Or(plan.ArrivalSeconds, 60)
	plan.SaleSeconds = cmp.Or(plan.SaleSeconds, 300)
	plan.Seed = cmp.Or(plan.Seed, mathrand.Uint32())
	key := cmp.Or(in.IdempotencyKey, rand.Text()) // a repeat finds the first
	id := hashdomain.RehearsalID.Sum([]byte(c.Event.Name), []byte(key))
	start := &command.StartRehearsal{
		Organization: c.Event.Spec.Organization,
		Rehearsal:    "rh_" + hex.EncodeToString(id[:4]),
		Original:     c.Event.Name,
		Plan:         plan,
		Key:          make([]byte, organization.RehearsalKeyBytes),
	}
	rand.Read(start.Key)
	if err := conn.Of(c.Client).SubmitToDirectory(c, start); err != nil {
		return none, err
	}
	return c.rehearsal(start.Rehearsal)
}

func (c *Call) rehearsal(id string) (organizer.Rehearsal, error) {
	all, err := rehearsal.List(c, c.Client, c.Event.Name)
	for _, r := range all {
		if r.ID == id {
			return r, nil
		}
	}
	return organizer.Rehearsal{}, cmp.Or[error](err, apierror.NotFound("rehearsal of this event"))
}

func getRehearsalReport(c *Call, in *organizer.RehearsalRef) (organizer.File, error) {
	r, err := c.rehearsal(in.Rehearsal)
	if err != nil {
		return organizer.File{}, err
	}
	if r.Report == nil {
		return organizer.File{}, apierror.NotFound("report of this rehearsal")
	}
	return organizer.File{
		Name:        rehearsal.FileName(&r, "html"),
		ContentType: "text/html; charset=utf-8",
		Write:       func(w io.Writer) error { return rehearsal.WriteHTML(w, r.Report) },
	}, nil
}

// rehearsalWarning gives the result of the event's latest rehearsal. Only a sale with a waiting room is told to have one.
func (c *Call) rehearsalWarning() string {
	spec := &c.Event.Spec
	all, err := rehearsal.List(c, c.Client, spec.Name)
	for _, r := range all {
		if r.Report != nil {
			day := timezone.In(r.StartedAt.UnixMilli(), spec.TimeZone.Name).Format("2 January 2006")
			return "rehearsed on " + day + ". " + strings.TrimSuffix(r.Summary, ".")
		}
	}
	if err != nil || !spec.Queue.Enabled {
		return ""
	}
	return "the sale has not been rehearsed: a rehearsal (load test) shows how this site handles the expected traffic"
}
