package customer

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Record is what an organization knows of an address.
type Record = organization.Customer

// Store reads and changes the records of a cluster. It costs nothing to make, and is safe for concurrent use. In its methods, name
// is that of an organization.
type Store struct {
	Client *client.Client
	Vault  *person.Vault    // only the methods that encrypt or decrypt a person need it
	Now    func() time.Time // nil means time.Now

	isForStaff bool
	author     string
}

// ForStaff returns a store whose withdrawals and erasures are in the audit log. author is as there, and empty for an operator.
func (s Store) ForStaff(author string) Store {
	s.isForStaff = true
	s.author = author
	return s
}

func (s Store) nowMs() int64 {
	if s.Now == nil {
		return time.Now().UnixMilli()
	}
	return s.Now().UnixMilli()
}

// Read returns the record of an address. It is empty if nothing is known, as for the zero hash.
func (s Store) Read(ctx context.Context, name string, address holdfast.EmailHash) (Record, error) {
	found, err := s.ReadAll(ctx, name, []holdfast.EmailHash{address})
	if err != nil {
		return Record{}, err
	}
	return found[0], nil
}

// ReadAll is Read for any number of addresses. The records are in their order.
func (s Store) ReadAll(ctx context.Context, name string, addresses []holdfast.EmailHash) (all []Record, _ error) {
	for some := range slices.Chunk(addresses, query.CustomersMax) {
		found, err := conn.AskDirectory(ctx, s.Client, query.Customers, query.CustomersRequest{Organization: name, Addresses: some})
		if err != nil {
			return nil, err
		}
		if len(found) != len(some) {
			return nil, &holdfast.Error{Kind: holdfast.Internal, Op: "read customers", Message: "a node returned the wrong number of records"}
		}
		all = append(all, found...)
	}
	return all, nil
}

// Confirm records that the owner of an address has just shown that they read its emails. That ends a bounce. It writes nothing if
// neither is news.
func (s Store) Confirm(ctx context.Context, name string, address holdfast.EmailHash) error {
	r, err := s.Read(ctx, name, address)
	if err != nil || r.ConfirmedMs != 0 && r.BouncedMs == 0 {
		return err
	}
	return s.send(ctx, "", &command.PutCustomer{Organization: name, Address: address, ConfirmedMs: max(s.nowMs(), r.BouncedMs)})
}

// Withdraw records that an address wants no marketing. That includes consents which it has given and which reach the record later.
// It does nothing for the zero hash.
func (s Store) Withdraw(ctx context.Context, name string, address holdfast.EmailHash) error {
	if address == (holdfast.EmailHash{}) {
		return nil
	}
	r, err := s.Read(ctx, name, address)
	if err != nil {
		return err
	}
	atMs := max(s.nowMs(), r.Consent.SinceMs()) // the consent may have another frontend's time
	err = s.send(ctx, "withdraw consent", &command.PutCustomer{Organization: name, Address: address, WithdrawnMs: atMs})
	if errors.Is(err, holdfast.CustomersFull) { // the address has no record, and so no consent
		return nil
	}
	return err
}

// eraseTimeout is how long an erasure waits for a node that is down.
const eraseTimeout = 5 * time.Second

// Erase destroys the key of a record, and deletes all of it but the time of a report of spam, which keeps the address suppressed.
// isComplete says whether every node has confirmed; the others learn of it later. It does nothing for the zero hash.
func (s Store) Erase(ctx context.Context, name string, address holdfast.EmailHash) (isComplete bool, err error) {
	isComplete = true
	err = s.change(ctx, name, address, func(r *Record) error {
		if r.ConfirmedMs == 0 && r.Consent.IsZero() && r.WithdrawnMs == 0 && r.BouncedMs == 0 {
			return nil
		}
		if !r.Consent.IsZero() {
			erasure, err := s.destroyKey(ctx, r.Consent.Key)
			if err != nil {
				return err
			}
			isComplete = isComplete && erasure.Complete()
		}
		err := s.send(ctx, "erase", &command.PutCustomer{Organization: name, Address: address, Erase: true, KnownKey: r.Consent.Key})
		if errors.Is(err, holdfast.UpgradePending) { // the record has only a bounce, which v0.1.0 leaves too
			return nil
		}
		return err
	})
	return isComplete && err == nil, err
}

func (s Store) destroyKey(ctx context.Context, key holdfast.HoldID) (person.Erasure, error) {
	ctx, cancel := context.WithTimeout(ctx, eraseTimeout)
	defer cancel()
	erasure, err := person.StoreOf(s.Client).ErasePersons(ctx, []holdfast.HoldID{key})
	if err != nil {
		return erasure, err
	}
	return erasure, erasure.CheckQuorum()
}

// attemptsMax limits how often a change starts again because someone else has changed the record's key.
const attemptsMax = 4

// change calls try with the current record, and again if that was outdated.
func (s Store) change(ctx context.Context, name string, address holdfast.EmailHash, try func(*Record) error) (err error) {
	for range attemptsMax {
		var r Record
		if r, err = s.Read(ctx, name, address); err != nil {
			return err
		}
		if err = try(&r); !errors.Is(err, holdfast.CustomerChanged) {
			break
		}
	}
	return err
}

// send takes what the audit log is to say if the store is for staff.
func (s Store) send(ctx context.Context, action string, put *command.PutCustomer) error {
	if s.isForStaff {
		put.Action = action
		put.Author = s.author
	}
	return conn.Of(s.Client).SubmitToDirectory(ctx, put)
}
