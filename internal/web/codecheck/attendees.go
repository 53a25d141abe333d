package codecheck

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file admits earlier attendees to a phase. Their events can be on any shard, so the frontend asks all of them, and vouches
// for the visitor.

const (
	attendeesCached  = 100_000
	attendanceKeep   = time.Minute
	attendanceWithin = 5 * time.Second
)

var errNotAnAttendee = apierror.New(http.StatusForbidden, holdfast.CodeInvalid.String(),
	"this phase is for earlier attendees, and this address has no such ticket; confirm the address that had one").WithSubcode("not_an_attendee")

// attendeeCode returns eventspec.AttendeeCode, an error if the visitor is no attendee, or zero if they are not signed in.
func (c *Checker) attendeeCode(r *server.Request, phase *eventspec.Phase) (none holdfast.AccessCode, _ error) {
	address, ok := c.signIn.VerifiedAddress(r)
	if !ok || c.vault == nil {
		return none, nil
	}
	spec := r.Event.Spec()
	day, err := timezone.Parse(phase.AttendedBefore+" 00:00", spec.TimeZone.Name)
	if err != nil { // a change of the clocks can skip or repeat midnight
		day, err = timezone.Parse(phase.AttendedBefore+" 00:00", "UTC")
	}
	if err != nil {
		return none, err
	}
	key := query.AttendeeRequest{Organization: spec.Organization, EmailHash: c.vault.EmailHash(spec.Organization, address),
		BeforeMs: day.UnixMs, WithTests: spec.PaymentRules.Mode == holdfast.ModeTest}
	has, err := c.attendance.Load(r.Context(), key, func() (bool, time.Duration, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), attendanceWithin)
		defer cancel()
		q := key
		q.BeforeMs = min(q.BeforeMs, r.Now().UnixMilli()) // a ticket for a coming event is no history
		parts, err := conn.AskShards(ctx, c.client, query.IsAttendee, q, conn.AllowStale())
		return slices.ContainsFunc(parts, func(p query.Part[bool]) bool { return p.Answer }), attendanceKeep, err
	})
	switch {
	case err != nil:
		return none, err
	case !has:
		return none, errNotAnAttendee
	}
	return eventspec.AttendeeCode, nil
}
