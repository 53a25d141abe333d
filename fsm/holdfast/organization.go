package holdfast

import (
	"cmp"
	"fmt"
)

// Organization is what an operator has granted to an organizer. An organization that has no such record has the default
// quotas and no payment account.
type Organization struct {
	Name string `cbor:"1,keyasint,omitzero"`
	// PaymentAccounts are the accounts at the payment provider that its users may name in an event, at most
	// PaymentAccountsMax.
	PaymentAccounts []string `cbor:"2,keyasint,omitempty"`
	Quotas          Quotas   `cbor:"3,keyasint,omitzero"`
}

// Limits of the records of organizations.
const (
	OrganizationsMax   = 10_000
	PaymentAccountsMax = 8
)

// Quotas limit an organization's share of what all organizations have in common. A field that is 0 takes its default.
// The same struct reports how much is used. Finished events, with their seats, images and codes, do not count.
type Quotas struct {
	Events       int64 `cbor:"1,keyasint,omitzero"` // drafts included
	Seats        int64 `cbor:"2,keyasint,omitzero"` // seats, standing tickets and add-ons of all events
	EventBytes   int64 `cbor:"3,keyasint,omitzero"` // encoded size of the descriptions of all events
	Images       int64 `cbor:"4,keyasint,omitzero"` // different images
	AccessCodes  int64 `cbor:"5,keyasint,omitzero"`
	Users        int64 `cbor:"6,keyasint,omitzero"` // read-only links of the dashboard included
	CommandsRate int64 `cbor:"7,keyasint,omitzero"` // commands that its users send to one node in a minute
	// SeatingPlanParts counts the sections, rows and runs of seats of the largest seating plan. A change of an event stops its shard for
	// a time that grows with them.
	SeatingPlanParts int64 `cbor:"8,keyasint,omitzero"`
	// RehearsalVisitors limits the visitors of one rehearsal. QuotaZero forbids rehearsals.
	RehearsalVisitors int64 `cbor:"9,keyasint,omitzero"`
}

// QuotaZero is how a record stores the quota 0, because 0 stands for the default there. See Quota.Min.
const QuotaZero = -1

// Quota is one field of Quotas.
type Quota struct {
	Name    string // in errors, and as a flag of "holdfast organization set"
	Min     int64  // the lowest limit that an operator can set: 0 or 1
	Default int64
	Of      func(*Quotas) *int64
}

// AllQuotas lists the fields of Quotas.
func AllQuotas() []Quota {
	return []Quota{
		{"events", 1, 1000, func(q *Quotas) *int64 { return &q.Events }},
		{"seats", 1, 1_000_000, func(q *Quotas) *int64 { return &q.Seats }},
		{"seating-plan-parts", 1, 10_000, func(q *Quotas) *int64 { return &q.SeatingPlanParts }},
		{"event-bytes", 1, 32 << 20, func(q *Quotas) *int64 { return &q.EventBytes }},
		{"images", 1, 32, func(q *Quotas) *int64 { return &q.Images }},
		{"access-codes", 1, 250_000, func(q *Quotas) *int64 { return &q.AccessCodes }},
		{"users", 1, 500, func(q *Quotas) *int64 { return &q.Users }},
		{"commands-per-minute", 1, 6000, func(q *Quotas) *int64 { return &q.CommandsRate }},
		{"rehearsal-visitors", 0, 1_000_000, func(q *Quotas) *int64 { return &q.RehearsalVisitors }},
	}
}

// WithDefaults returns the limits that a record stands for: with defaults filled in, and with 0 for QuotaZero.
func (q Quotas) WithDefaults() Quotas {
	for _, quota := range AllQuotas() {
		*quota.Of(&q) = max(cmp.Or(*quota.Of(&q), quota.Default), 0)
	}
	return q
}

// CheckGrowth returns an error of kind Denied that names the first quota which a change from before to after would
// exceed. A change that needs no more of something is allowed, even if the organization is over that quota.
func (o *Organization) CheckGrowth(before, after Quotas) error {
	limits := o.Quotas.WithDefaults()
	for _, q := range AllQuotas() {
		if need, limit := *q.Of(&after), *q.Of(&limits); need > limit && need > *q.Of(&before) {
			return &Error{Kind: Denied, Field: "quota", Message: fmt.Sprintf(
				"the quota %[1]q of %[2]s is %[3]d, and this change needs %[4]d; nothing was changed: "+
					"an operator can raise it with: holdfast organization set %[2]s --%[1]s %[4]d",
				q.Name, o.Name, limit, need)}
		}
	}
	return nil
}

// OrganizationUsage is an organization's record, and how much of each quota it uses. Used.CommandsRate and
// Used.RehearsalVisitors are always 0.
type OrganizationUsage struct {
	Organization Organization
	Used         Quotas
}
