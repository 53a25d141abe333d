package frontend

import (
	"errors"
	"math/bits"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

const (
	// wrongCodesPerHour is how many invalid access or promotion codes one IP address may try per hour. Each paid order
	// and each valid presale code earns the address a few more tries (creditTokens).
	wrongCodesPerHour = 60
	// unusedLinksPerHour is how many sign-in links one IP address may request per hour without anyone opening them.
	// This keeps a bot from flooding other people's mailboxes. Each link that is opened earns a few more requests
	// (creditTokens), so that many real visitors can share an IP address.
	unusedLinksPerHour = 300
	// creditTokens is how many extra tries an IP address earns for a valid code, a paid order or an opened
	// sign-in link. They are added to the rate limits wrongCodesPerHour and unusedLinksPerHour.
	creditTokens = 3
	// creditInterval limits how often the same code or mailbox can earn an IP address extra tries: once per interval.
	creditInterval = time.Hour
	// A visitor can join a queue by waiting out a delay instead of solving the proof-of-work challenge.
	// delayedJoinsPerMinute limits such joins per IP address, because a bot could wait out many delays in parallel.
	delayedJoinsPerMinute = 10
	// mailInterval is the minimum time between mails to one address, after an initial burst of three.
	mailInterval = 10 * time.Minute
	// linksPerNetworkBurst is how many links all browsers of one IP network may request for one mailbox at once.
	// Afterwards they get three in each mailInterval: more than one browser can use up.
	linksPerNetworkBurst = 10
	// streamsPerNetworkMin is how many live update streams one IP network may always have open, even under high load.
	streamsPerNetworkMin = 8
	// seatsPerNetworkMin is how many seats the visitors from one IP network may always hold, even if few seats are
	// free.
	seatsPerNetworkMin = 20
	// holdsRetry is how long visitors are told to wait when their IP network holds too many seats. By then, some of
	// those seats have probably been paid for and no longer count.
	holdsRetry = 5 * time.Second
	// overdueInterval is how often a frontend asks the cluster about payments whose deadline has passed without a known
	// result.
	overdueInterval = 5 * time.Second
)

// mailTopic separates the limits on mails, so that requests for one kind of mail never block another.
type mailTopic uint8

const (
	mailSignIn mailTopic = iota
	mailStaffSignIn
	mailWaitlist
	mailQueueEntry
	mailFoundOrders
	mailTickets
	mailAddressChange
	mailTransfer
	mailInvitation
)

// mailKey is what a limit on mails counts.
type mailKey struct {
	topic   mailTopic
	to      [16]byte // the hash of a mail address, or the id of an order
	network netip.Prefix
	browser [32]byte
}

// limitLinks returns an error if another link or code must not be mailed to an address that the visitor has not proved
// to own. Such a mail helps only the visitor who asked for it. So the limits count by the visitor's network: one on
// the mailbox alone would let anybody lock its owner out.
func (s *Server) limitLinks(r *request, topic mailTopic, address string) error {
	if wait, ok := s.unusedLinks.Take(r.address); !ok {
		return s.limitExceeded(
			wait,
			"many links were sent for people on your network who did not open them; try again later",
		)
	}
	ofNetwork := mailKey{topic: topic, to: s.cfg.Secret.contactHash(address), network: overload.Widest(r.address)}
	ofBrowser := ofNetwork
	ofBrowser.browser = r.visitor.secret
	wait, ok := s.perMailbox.Take(ofBrowser)
	if ok {
		wait, ok = s.linksPerNetwork.Take(ofNetwork)
	}
	if !ok {
		return s.limitExceeded(wait, "a link was just sent to this address; check your inbox")
	}
	return nil
}

// challengeRules returns the queue rules with the proof-of-work difficulty adjusted for the visitor's network, to make
// mass joining expensive. The difficulty rises by one bit when the network has used a sixth of its limit on joins per
// minute (by default, after 200 joins). It rises by another bit each time that count doubles.
func (s *Server) challengeRules(r *request) eventspec.QueueRules {
	rules := r.event.Spec().Queue
	if rules.Challenge == eventspec.ChallengeWork {
		used := uint(12 * s.joinsPerAddress.Used(r.address))
		rules.WorkBits = min(rules.WorkBits+uint8(bits.Len(used/2)), eventspec.WorkBitsMax)
	}
	return rules
}

// limitSeats returns an error if holding count more seats would give the visitor's IP network too large a share of the
// free seats. Otherwise the caller must request the seats from the shard, and pass the result to done. id is the hold
// whose seats are being replaced, or zero for a new hold. A waiting room does not replace this limit, because
// one person can pose as many visitors there too.
func (s *Server) limitSeats(r *request, id holdfast.HoldID, count int) (done func(holdfast.Hold, error), err error) {
	if count == 0 {
		return func(holdfast.Hold, error) {}, nil
	}
	now, perHold := s.now(), int(r.event.Spec().HoldRules.WithDefaults().SeatsPerHold)
	free := r.event.Summary(now).Stock.Free / s.cfg.Limits.Frontends
	count = min(count, perHold) // the shard refuses larger requests anyway
	taken, ok := s.holds.Take(r.event.Ref.ID, r.address, id, count, free, max(seatsPerNetworkMin, perHold), now)
	if !ok {
		return nil, s.limitExceeded(
			holdsRetry,
			"people on your network are choosing many seats at the moment; no seats were held: try again in a few seconds",
		)
	}
	return func(hold holdfast.Hold, err error) {
		if err != nil {
			s.holds.Release(r.event.Ref.ID, r.address, taken)
			return
		}
		seats := slices.DeleteFunc(slices.Clone(hold.Seats), r.event.Settings().Layout.IsExtra)
		s.holds.Confirm(r.event.Ref.ID, r.address, hold.ID, len(seats), taken, now.Add(hold.Remaining))
	}, nil
}

// useCode rate-limits the guessing of access and promotion codes. It calls f to redeem the code, unless the visitor's
// IP network has already tried too many invalid codes. The callback "wrong" reports whether an error from f means that
// the code was invalid.
func (s *Server) useCode(r *request, code string, wrong func(error) bool, f func() error) error {
	done, err := s.tryCode(r, code)
	if err != nil {
		return err
	}
	err = f()
	done(wrong(err))
	return err
}

// tryCode applies the rate limit on guessing access and promotion codes. It returns an error if the visitor's IP
// network has tried too many invalid codes. Otherwise the caller must look the code up, and call done as soon as it
// knows the result. Further calls of done are ignored.
func (s *Server) tryCode(r *request, code string) (done func(wrong bool), err error) {
	if code == "" {
		return func(bool) {}, nil
	}
	// Count the try before the code is looked up, so that parallel guesses cannot exceed the limit. Do not count a
	// presale code that was recently found valid. Once the limit is reached, refuse even such a code; otherwise the
	// answers would still tell valid codes from invalid ones.
	admit := s.wrongCodes.Check
	_, counted := s.recentCredits.Check(eventspec.AccessCodeOf(code))
	if counted {
		admit = s.wrongCodes.Take
	}
	if wait, ok := admit(r.address); !ok {
		return nil, s.limitExceeded(
			wait,
			"too many wrong codes were entered; nothing was changed, and your seats stay held",
		)
	}
	var once sync.Once
	return func(wrong bool) {
		once.Do(func() {
			if counted && !wrong {
				s.wrongCodes.Credit(r.address, 1)
			} else if wrong && !counted {
				s.wrongCodes.Take(r.address)
			}
		})
	}, nil
}

// creditOnce rewards a success, such as a valid code, with a few more tries under the given rate limit for the
// visitor's network. The key identifies the code or mailbox. A recently used key earns nothing, so that a bot cannot
// gain tries by repeating one success.
func (s *Server) creditOnce(limit *overload.NetworkBuckets, from netip.Addr, key [16]byte) {
	if _, first := s.recentCredits.Take(key); first {
		limit.Credit(from, creditTokens)
	}
}

// limitPayments refuses new payments from a network with too many failed payments: a person there is probably testing
// stolen cards.
func (s *Server) limitPayments(r *request) error {
	if wait, ok := s.holds.MayPay(r.address); !ok {
		return s.limitExceeded(
			wait,
			"too many payments from your network failed; nothing was charged, and your seats stay held until the hold expires",
		)
	}
	return nil
}

// paymentBegun records a new payment for the limit on failed payments (see limitPayments). The payment counts as failed
// unless it later succeeds. Pass again = true if the payment is for an existing, unpaid order.
func (s *Server) paymentBegun(r *request, p *checkout.BeginResult, again bool) {
	if p.Order != nil {
		s.paymentEnded(p.Hold.ID, p.Order)
		return
	}
	s.holds.PaymentBegun(r.address, overload.Attempt{Event: r.event.Ref.ID, Hold: p.Hold.ID, Number: p.Hold.Attempt,
		ForUnpaidOrder: again, Deadline: p.Expires.Add(holdfast.PaymentGracePeriod)}, s.now())
}

// paymentEnded records whether a hold's payment succeeded, for the limit on failed payments. o is the hold's order, or
// the zero value if there is none. Only a paid order proves success: the seats alone may have been sold to another
// buyer.
func (s *Server) paymentEnded(id holdfast.HoldID, o *holdfast.Order) {
	if o.SaleKind == holdfast.SoldByPayment && o.State != holdfast.OrderUnpaid && o.State != holdfast.OrderCancelled {
		s.holds.Paid(id)
	} else {
		s.holds.End(id)
	}
}

func (s *Server) watchOverduePayments() {
	for range timing.Ticks(s.ctx, overdueInterval) {
		s.countOverduePayments()
	}
}

// countOverduePayments asks the cluster for the result of each payment whose deadline has passed, and records it for
// the limit on failed payments. A lookup that fails is repeated by the next call.
func (s *Server) countOverduePayments() {
	for id, event := range s.holds.Overdue(s.now()) {
		o, err := s.cfg.Client.GetOrder(s.ctx, holdfast.EventRef{ID: event}, id.Order(), client.AllowStale())
		if err == nil || errors.Is(err, holdfast.NotFound) {
			s.paymentEnded(id, &o)
		}
	}
}

// paymentChecked updates the per-network rate limits once a payment's status is known. A failed payment counts against
// the buyer's network. A paid order earns it more tries at entering codes.
func (s *Server) paymentChecked(id holdfast.HoldID, status checkout.PaymentStatus) {
	switch {
	case status.State == checkout.PaymentSold:
		if buyer, paid := s.holds.Sold(id); paid {
			s.wrongCodes.Credit(buyer, creditTokens)
		}
	case status.State == checkout.PaymentFailed, status.DeclineCode != "":
		s.holds.Declined(id)
	}
}
