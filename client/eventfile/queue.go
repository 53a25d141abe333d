package eventfile

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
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
	identities = []string{command.Anonymous: "anonymous", command.ByLink: "link", command.ByAccount: "oidc", command.ByAssertion: "assertion"}
	challenges = []string{command.ChallengeNone: "none", command.ChallengeWork: "work", command.ChallengeCaptcha: "captcha"}
)

func (f *reader) readQueue(in *queueFile) {
	if in == nil {
		return
	}
	q := &f.spec.Queue
	*q = command.QueueRules{Enabled: true, Ceiling: in.Ceiling, RatePerSecond: in.Rate,
		SessionMs: uint32(in.Session), IdleMs: uint32(in.Idle), CallMs: uint32(in.Call), OfferMs: uint32(in.Offer), WorkBits: in.WorkBits,
		Identity: command.Identity(max(slices.Index(identities, in.Identity), 0)), Challenge: command.Challenge(max(slices.Index(challenges, in.Challenge), 0))}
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
func formatQueue(q *command.QueueRules, z *command.TimeZone) *queueFile {
	if !q.Enabled {
		return nil
	}
	out := &queueFile{Opens: formatTime(command.LocalTime{UnixMs: q.OpensMs, Local: z.QueueOpens}),
		Draw: formatTime(command.LocalTime{UnixMs: q.DrawMs, Local: z.QueueDraw}), Sale: formatTime(command.LocalTime{UnixMs: q.SaleMs, Local: z.QueueSale}), Ceiling: q.Ceiling, Rate: q.RatePerSecond,
		Session: duration(q.SessionMs), Idle: duration(q.IdleMs), Call: duration(q.CallMs), Offer: duration(q.OfferMs), WorkBits: q.WorkBits}
	if q.Identity != command.Anonymous {
		out.Identity = identities[q.Identity]
	}
	if q.Challenge != command.ChallengeNone {
		out.Challenge = challenges[q.Challenge]
	}
	if q.Beacon.Kind == holdfast.BeaconQuicknet {
		out.Beacon = &beaconFile{Network: "quicknet", Fallback: duration(q.FallbackMs)}
	}
	return out
}
