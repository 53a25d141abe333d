package bots

import (
	"context"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// This file has the script that chooses bank transfers, and never sends them.

// TransferResults counts the holds for which a script has asked for a transfer, those that got one, and their tickets.
type TransferResults struct {
	Asked   int `json:"asked"`
	Granted int `json:"granted"`
	Tickets int `json:"tickets"`
}

// Transfers returns what the script has reserved so far.
func (s *Script) Transfers() (results TransferResults) {
	s.locked(func() { results = s.transfers })
	return results
}

// reserveByTransfer reports whether the hold now lasts for days. Otherwise it updates the hold's remaining time.
func (s *Script) reserveByTransfer(ctx context.Context, a *agent, hold *visitor.Hold) bool {
	const shortestTransfer = 12 * time.Hour
	s.locked(func() { s.transfers.Asked++ })
	a.buyer = s.newBuyer() // a mailbox can have only one transfer
	a.inbox = make(chan []byte, 1)
	a.sale.inboxes.Store(a.buyer.Email, a.inbox)
	defer a.sale.inboxes.Delete(a.buyer.Email)
	if a.ChooseTransfer(ctx, hold.ID, a.buyer) == nil {
		whileHeld, cancel := context.WithTimeout(ctx, time.Duration(hold.RemainingMs)*time.Millisecond)
		defer cancel()
		if link := transferLinkIn(a.nextEmail(whileHeld)); link != "" {
			_ = a.ConfirmTransfer(whileHeld, link) // the hold shows the result
		}
	}
	*hold, _ = a.GetHold(ctx, hold.ID) // one that has ended has no time
	if hold.RemainingMs < shortestTransfer.Milliseconds() {
		return false
	}
	s.locked(func() {
		s.transfers.Granted++
		s.transfers.Tickets += len(hold.Seats)
	})
	return true
}

var (
	transferLink    = regexp.MustCompile(`/e/[\w-]+/checkout\?t=[\w-]+&r=RF\d{12}`)
	quotedPrintable = strings.NewReplacer("=\r\n", "", "=\n", "", "=3D", "=")
)

func transferLinkIn(rawEmail []byte) string {
	return transferLink.FindString(quotedPrintable.Replace(string(rawEmail)))
}
