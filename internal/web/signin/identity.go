package signin

import (
	"encoding/binary"
	"fmt"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// IdentityNames maps each way of identifying buyers to its name in the API. An event uses only one of these ways,
// because a person with two identities could buy twice the ticket limit.
var IdentityNames = map[eventspec.Identity]string{
	eventspec.Anonymous:   "anonymous",
	eventspec.ByLink:      "link",
	eventspec.ByAccount:   "oidc",
	eventspec.ByAssertion: "assertion",
}

// IdentityStrength says, for each way of identifying buyers, how hard it is to get around the ticket limit per person.
// The API returns this text with the limit.
var IdentityStrength = map[eventspec.Identity]string{
	eventspec.Anonymous:   "counts browsers, mailboxes and cards: a person with several of each counts several times",
	eventspec.ByLink:      "counts confirmed mailboxes and cards: a person with several of each counts several times",
	eventspec.ByAccount:   "counts accounts at the sign-in provider: as strong as its rules for opening one",
	eventspec.ByAssertion: "counts accounts of the shop: as strong as its rules for opening one",
}

// NewAccount returns the account of a signed-in visitor. kind is the sign-in method, and subject is the visitor's
// unique name under that method: an email address, or who vouches for the visitor and their id there.
func (s *Service) NewAccount(kind eventspec.Identity, subject ...string) server.Account {
	var parts [][]byte
	for _, part := range subject {
		parts = append(parts, []byte(part))
	}
	return server.Account{Kind: kind, Hash: hashdomain.Account.MAC(s.cfg.AccountKey(0), []byte{byte(kind)}, parts...)}
}

func errIdentityRequired(kind eventspec.Identity) error {
	advice := map[eventspec.Identity]string{eventspec.ByLink: "confirm your email address first", eventspec.ByAccount: "sign in first", eventspec.ByAssertion: "come from the shop that sells this event"}[kind]
	return &apierror.Error{
		Status:  http.StatusUnauthorized,
		Code:    "identity_required",
		Field:   "identity",
		Message: fmt.Sprintf("this event requires an identity (%s); %s", IdentityNames[kind], advice),
	}
}

// QueueKey returns the key that identifies the visitor in the event's queue. It is the same for all dates of a show, so
// that the shard can count the visitor's tickets together.
func (s *Service) QueueKey(r *server.Request) (holdfast.QueueKey, error) {
	if key, ok := s.TabKey(r); ok {
		return key, nil
	}
	v := &r.Visitor
	event := r.Event
	kind := event.Spec().Queue.Identity
	if kind != eventspec.Anonymous {
		if !v.Account.IsGoodFor(event.Spec()) {
			return holdfast.QueueKey{}, errIdentityRequired(kind)
		}
		return s.AccountKey(v.Account, event.FirstDate()), nil
	}
	if v.AccountInHeader && v.Account.Kind == eventspec.ByLink { // the header has no room for a secret as well
		return s.AccountKey(v.Account, event.FirstDate()), nil
	}
	if !v.HasSecret {
		return holdfast.QueueKey{}, ErrTokenMissing
	}
	return AnonymousKey(v, event.Room().Ref.ID, event.FirstDate()), nil
}

// EntrantKey returns the key of the visitor's entry in a ballot. Browsers cost nothing, so an event that requires no
// identity asks for a confirmed email address here. For any other event, it is the key of the visitor's account as a buyer.
func (s *Service) EntrantKey(r *server.Request) (holdfast.QueueKey, error) {
	account := r.Visitor.Account
	spec := r.Event.Spec()
	switch kind := spec.Queue.Identity; {
	case kind == eventspec.Anonymous && account.Kind != eventspec.ByLink:
		return holdfast.QueueKey{}, ErrEntrantUnknown
	case kind != eventspec.Anonymous && !account.IsGoodFor(spec):
		return holdfast.QueueKey{}, errIdentityRequired(kind)
	}
	return s.AccountKey(account, r.Event.FirstDate()), nil
}

// ErrEntrantUnknown means that the visitor of a ballot has no confirmed email address.
var ErrEntrantUnknown = apierror.New(http.StatusUnauthorized, "identity_required",
	"a ballot's entry belongs to a confirmed email address; confirm one first").WithSubcode("entrant_unknown")

// AccountKey returns the key that identifies a signed-in visitor in an event's queue.
func (s *Service) AccountKey(a server.Account, event holdfast.EventID) holdfast.QueueKey {
	return hashdomain.AccountInShow.MAC(s.cfg.AccountKey(event), a.Hash[:])
}

// AnonymousKey derives the key that identifies an anonymous visitor in a queue. It hashes the browser's secret with the
// id of the show's first date, so that the browser cannot be tracked across shows. If an API client chose the secret,
// the id is left out.
func AnonymousKey(v *server.Visitor, event, firstDate holdfast.EventID) holdfast.QueueKey {
	if v.OwnSecret {
		return hashdomain.ClientSecret.Sum(v.Secret[:])
	}
	show := binary.LittleEndian.AppendUint32(make([]byte, 0, 4), uint32(firstDate))
	return hashdomain.BrowserSecret.Sum(v.Secret[:], show, []byte{v.Rejoins[event]})
}

// ErrTokenMissing means that a request has neither a queue token nor a secret that identifies the visitor.
var ErrTokenMissing = apierror.New(http.StatusUnauthorized, "token_missing",
	"you are not in this event's queue yet; join it first")
