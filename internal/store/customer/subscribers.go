package customer

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file reads the records that have a consent. It touches no event.

// Subscriber is a record with the person of its consent.
type Subscriber struct {
	Record
	Person person.Person
}

// Subscribers yields the mailing list: everyone whose consent stands, and whose address has not bounced. Only each thousand is sorted
// by address, so that a long list need not be in memory. An error ends the sequence.
func (s Store) Subscribers(ctx context.Context, name string) iter.Seq2[Subscriber, error] {
	return func(yield func(Subscriber, error) bool) {
		nowMs := s.nowMs()
		for records, err := range s.pages(ctx, query.CustomerPageRequest{Organization: name}) {
			var page []Subscriber
			if err == nil {
				page, err = s.decrypt(ctx, slices.DeleteFunc(records, func(r Record) bool { return !r.IsSubscribed() || r.HasBounced(nowMs) }))
			}
			if err != nil {
				yield(Subscriber{}, err)
				return
			}
			slices.SortFunc(page, func(a, b Subscriber) int { return strings.Compare(a.Person.Email.String(), b.Person.Email.String()) })
			for _, one := range page {
				if !yield(one, nil) {
					return
				}
			}
		}
	}
}

// PersonOf returns the address, the name and the language with which a record's consent was given. They are zero if it has none, or
// if their key is destroyed or lost.
func (s Store) PersonOf(ctx context.Context, r Record) (person.Person, error) {
	found, err := s.decrypt(ctx, []Record{r})
	if len(found) == 0 {
		return person.Person{}, err
	}
	return found[0].Person, nil
}

// decrypt leaves out the records whose person cannot be read any more.
func (s Store) decrypt(ctx context.Context, records []Record) (found []Subscriber, _ error) {
	var keys person.Records
	var blobs [][]byte
	for _, r := range records {
		keys.Add(keyEvent, r.Consent.Key)
		blobs = append(blobs, r.Consent.Person)
	}
	persons, err := s.Vault.DecryptAll(ctx, s.Client, keys, blobs)
	if err != nil {
		return nil, err
	}
	for i, p := range persons {
		if !p.Email.IsZero() {
			found = append(found, Subscriber{records[i], p})
		}
	}
	return found, nil
}

// Compile-time check that one call can decrypt a page.
const _ = uint(person.DecryptAllMax - query.CustomersMax)

// addressOf returns the address whose latest consent was given with the first order of a purchase, or the zero hash. It may examine
// all records of the organization.
func (s Store) addressOf(ctx context.Context, name string, order holdfast.OrderID) (none holdfast.EmailHash, _ error) {
	for records, err := range s.pages(ctx, query.CustomerPageRequest{Organization: name, Order: order}) {
		if err != nil {
			return none, err
		}
		if len(records) > 0 {
			return records[0].Address, nil
		}
	}
	return none, nil
}

func (s Store) pages(ctx context.Context, q query.CustomerPageRequest) iter.Seq2[[]Record, error] {
	return func(yield func([]Record, error) bool) {
		for {
			page, err := conn.AskDirectory(ctx, s.Client, query.CustomerPage, q)
			if !yield(page.Customers, err) || err != nil || page.Next == (holdfast.EmailHash{}) {
				return
			}
			q.From = page.Next
		}
	}
}
