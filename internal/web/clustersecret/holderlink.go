package clustersecret

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file makes and checks the links of friends: the one that accepts the ticket of a pending transfer, and the one that opens it.
// A holder's page has the ticket's id where an order's page has the order's, so it never opens the order.

// HolderPath returns the path, with its token, of the page on which a friend sees the ticket that they have accepted.
// It works for as long as they hold it.
func (s *Secrets) HolderPath(ticket holdfast.TicketID, transfer holdfast.TransferID) string {
	return "/o/" + ticket.String() + "?t=" + s.HolderTokenUntil(ticket, transfer, time.Time{})
}

// HolderTokenUntil returns the token of HolderPath. It expires unless until is zero. Its layout is:
// transfer id | expiry uint64 (optional) | MAC.
func (s *Secrets) HolderTokenUntil(ticket holdfast.TicketID, transfer holdfast.TransferID, until time.Time) string {
	body := slices.Clone(transfer[:])
	if !until.IsZero() {
		body = binary.LittleEndian.AppendUint64(body, uint64(until.Unix()))
	}
	token := s.linkKeys(ticket.Order.Event()).Append(body, hashdomain.HolderLink, body, []byte(ticket.String()))
	return b64.EncodeToString(token)
}

// VerifyHolderToken checks the token of a holder's link, and returns what HolderTokenUntil has put into it. ok is false
// if it is forged. The caller checks until.
func (s *Secrets) VerifyHolderToken(token string,
	ticket holdfast.TicketID) (transfer holdfast.TransferID, until time.Time, ok bool) {
	raw, _ := b64.DecodeString(token) // what is not base64 has no valid MAC
	body, ok := s.linkKeys(ticket.Order.Event()).Cut(raw, hashdomain.HolderLink, []byte(ticket.String()))
	if !ok {
		return transfer, until, false
	}
	if expiry := body[copy(transfer[:], body):]; len(expiry) > 0 {
		until = time.Unix(int64(binary.LittleEndian.Uint64(expiry)), 0)
	}
	return transfer, until, true
}

// AcceptPath returns the path, with its token, of the page on which a friend accepts the ticket of a pending transfer. The token has
// the friend's address, encrypted, because an edge frontend stores it again with the name, and may not read it from the
// shard.
func (s *Secrets) AcceptPath(order holdfast.OrderID, transfer holdfast.TransferID, address email.Address) string {
	token := s.Encrypt(acceptPurpose(order), append(transfer[:], address.String()...))
	return "/o/" + order.String() + "/accept?t=" + token
}

// VerifyAcceptToken returns what AcceptPath has put into a token. ok is false if it is forged.
func (s *Secrets) VerifyAcceptToken(token string,
	order holdfast.OrderID) (transfer holdfast.TransferID, address email.Address, ok bool) {
	plain, ok := s.Decrypt(acceptPurpose(order), token)
	address, err := email.Parse(string(plain[copy(transfer[:], plain):]))
	return transfer, address, ok && err == nil
}

func acceptPurpose(order holdfast.OrderID) []byte { return []byte("accept link " + order.String()) }
