package crowd

import (
	"context"
	"encoding/hex"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file simulates what the entrants of a ballot do with the seats that they are offered.

// These are the percentages of winners who do not pay. Those who get their seats all pay, so that the sale ends soon.
const (
	declineOfferShare = 8
	ignoreOfferShare  = 6
)

// AnswerOffer lets entrant n, who has got an email, look at their entry. If seats are held for it, the entrant pays for them
// at a frontend, declines them, or lets them expire. It reports whether there was an offer, and returns when the entrant
// has left. Do not call it twice at once for one entrant.
func (crowd *Crowd) AnswerOffer(ctx context.Context, entrants *Entrants, n int) (offered bool, _ error) {
	entry, err := entrants.Entry(ctx, n)
	if err != nil || entry.State != holdfast.BallotOffered {
		return false, err
	}
	secret := browserSecret(n)
	state := waiter{buyerNumber: n, random: *rand.NewPCG(^entrants.seed, uint64(n))}
	state.key = entrants.key(n)
	b := crowd.newBuyer(state, server.CookieVisitor+"="+hex.EncodeToString(secret[:]))
	b.determined = true
	crowd.visits.Add(1)
	b.Live.Arrived.Add(1)
	b.end(b.takeOffer(ctx, entry))
	return true, nil
}

func (b *buyer) takeOffer(ctx context.Context, entry *holdfast.BallotEntry) outcome {
	if entry.Won && b.chance(ignoreOfferShare) {
		return abandonedHold
	}
	b.Live.Shopping.Add(1)
	defer b.Live.Shopping.Add(-1)
	var hold buyerHold
	err := b.request(ctx, func(ctx context.Context) (err error) {
		sent := time.Now()
		hold.Hold, err = b.GetHold(ctx, entry.Offer.String())
		hold.earliestExpiry = sent.Add(time.Duration(hold.RemainingMs) * time.Millisecond)
		return err
	})
	if err != nil {
		hold.ID = entry.Offer.String()
		return b.checkRefusal("read", hold, err)
	}
	b.think(ctx)
	if entry.Won && b.chance(declineOfferShare) {
		return b.releaseHold(ctx, hold)
	}
	return b.pay(ctx, hold)
}
