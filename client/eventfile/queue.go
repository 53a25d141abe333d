package eventfile

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file reads and writes the queue block, which configures the waiting room. An empty block, `queue: {}`, enables a
// waiting room without a schedule: the organizer opens it and makes its draw by hand.

type queueFile struct {
	Opens     string      `yaml:"opens,omitempty"`
	Draw      string      `yaml:"draw,omitempty"`
	Sale      string      `yaml:"sale,omitempty"`
	Ceiling   uint32      `yaml:"ceiling,omitempty"`
	Rate      uint32      `yaml:"rate,omitempty"`
	Session   duration    `yaml:"session,omitempty"`
	Idle      duration    `yaml:"idle,omitempty"`
	Call      duration    `yaml:"call,omitempty"`
	Offer     duration    `yaml:"offer,omitempty"`
	Identity  string      `yaml:"identity,omitempty"`
	Challenge string      `yaml:"challenge,omitempty"`
	WorkBits  uint8       `yaml:"work_bits,omitempty"`
	Beacon    *beaconFile `yaml:"beacon,omitempty"`
}

type waitlistFile struct {
	Offer duration `yaml:"offer,omitempty"`
}

type beaconFile struct {
	Network  string   `yaml:"network"`
	Fallback duration `yaml:"fallback,omitempty"`
}

// The values allowed for queue.identity and queue.challenge in an event file. The first in each list is the default.
var (
	identities = []string{eventspec.Anonymous: "anonymous", eventspec.ByLink: "link", eventspec.ByAccount: "oidc", eventspec.ByAssertion: "assertion"}
	challenges = []string{eventspec.ChallengeNone: "none", eventspec.ChallengeWork: "work", eventspec.ChallengeCaptcha: "captcha"}
)

func (f *reader) readQueue(in *queueFile) {
	if in == nil {
		return
	}
	q := &f.spec.Queue
	*q = eventspec.QueueRules{Enabled: true, Ceiling: in.Ceiling, RatePerSecond: in.Rate,
		SessionMs: uint32(in.Session), IdleMs: uint32(in.Idle), CallMs: uint32(in.Call), OfferMs: uint32(in.Offer), WorkBits: in.WorkBits,
		Identity: eventspec.Identity(max(slices.Index(identities, in.Identity), 0)), Challenge: eventspec.Challenge(max(slices.Index(challenges, in.Challenge), 0))}
	opens, draw, sale := f.time(in.Opens, "queue.opens"), f.time(in.Draw, "queue.draw"), f.time(in.Sale, "queue.sale")
	q.OpensMs, q.DrawMs, q.SaleMs = opens.UnixMs, draw.UnixMs, sale.UnixMs
	z := &f.spec.TimeZone
	z.QueueOpens, z.QueueDraw, z.QueueSale = opens.Local, draw.Local, sale.Local
	if b := in.Beacon; b != nil {
		// A beacon is a public source of randomness for the waiting room's lottery. The event file's schema allows only
		// one beacon, drand's Quicknet, so its name need not be checked here.
		q.Beacon, q.FallbackMs = holdfast.Quicknet(), uint32(b.Fallback)
		f.fileFields["queue.fallback"] = "queue.beacon.fallback"
	}
}

// formatQueue converts queue rules to the file's queue block. It returns nil for an event without a queue.
func formatQueue(q *eventspec.QueueRules, z *eventspec.TimeZone) *queueFile {
	if !q.Enabled {
		return nil
	}
	out := &queueFile{Opens: formatTime(eventspec.LocalTime{UnixMs: q.OpensMs, Local: z.QueueOpens}),
		Draw: formatTime(eventspec.LocalTime{UnixMs: q.DrawMs, Local: z.QueueDraw}), Sale: formatTime(eventspec.LocalTime{UnixMs: q.SaleMs, Local: z.QueueSale}), Ceiling: q.Ceiling, Rate: q.RatePerSecond,
		Session: duration(q.SessionMs), Idle: duration(q.IdleMs), Call: duration(q.CallMs), Offer: duration(q.OfferMs), WorkBits: q.WorkBits}
	if q.Identity != eventspec.Anonymous {
		out.Identity = identities[q.Identity]
	}
	if q.Challenge != eventspec.ChallengeNone {
		out.Challenge = challenges[q.Challenge]
	}
	if q.Beacon.Kind == holdfast.BeaconQuicknet {
		out.Beacon = &beaconFile{Network: "quicknet", Fallback: duration(q.FallbackMs)}
	}
	return out
}
