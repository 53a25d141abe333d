package person

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lets invoices outlive the erasure of their buyer, for as long as the law makes the seller keep them.
//
// The addressee of an invoice is a part of its buyer. Just before an erasure, Keep copies it under a data key of its own. So a sale
// has no more work, and it does not matter which release has issued the invoice. The key is listed under the last year of the legal
// period in place of an event. So no erasure of an event finds it, and the Sweeper destroys it without opening any event.

// Invoices reads and keeps the addressees of invoices. It is safe for concurrent use.
type Invoices struct {
	Client *client.Client
	Vault  *Vault // if nil, whatever needs to decrypt fails with ErrNeedsMasterKeys
}

// The reasons why Invoices cannot tell to whom a document is addressed, or whether it is an invoice.
var (
	ErrNeedsMasterKeys = &holdfast.Error{Kind: holdfast.Invalid, Field: "master-keys-file",
		Message: "the order may have an invoice, whose addressee needs the master keys; nothing was changed"}
	ErrAddresseeErased = &holdfast.Error{Kind: holdfast.NotFound,
		Message: "the addressee of this invoice is erased, so it can no longer be printed"}
	ErrAddresseeLost = &holdfast.Error{Kind: holdfast.NotFound,
		Message: "the key to this buyer's details was lost in a restore; to print their documents, staff must enter the details again"}
)

// IsInvoice reports whether the receipt of a sale is called an invoice.
func IsInvoice(by holdfast.SaleKind, buyer Person) bool {
	return by == holdfast.SoldByInvoice || buyer.Billing != Billing{}
}

// InvoiceNumbers returns the numbers of a purchase's invoices and of their credit notes, and when the latest was issued.
func InvoiceNumbers(p *holdfast.Purchase, buyer Person) (numbers []string, latest time.Time) {
	for _, o := range p.Orders {
		for _, entry := range o.Entries {
			if entry.Receipt == "" || !IsInvoice(o.SaleKind, buyer) {
				continue
			}
			numbers = append(numbers, entry.Receipt)
			if entry.At.After(latest) {
				latest = entry.At
			}
		}
	}
	return numbers, latest
}

// LastYearKept returns the year with which the legal period of an event's invoice ends.
func LastYearKept(spec *eventspec.Spec, issued time.Time) int {
	years := cmp.Or(spec.Seller.InvoiceYears, eventspec.InvoiceYearsDefault)
	const easternmostZone = 14 * time.Hour // around New Year, the later year counts
	return max(issued.UTC().Add(easternmostZone).Year()+int(years), firstYearKept)
}

// A kept addressee is the id of its key, followed by an encrypted Person. The id is addresseePrefix, the last year, and random
// bytes. Do not change these values: they are stored.
const (
	addresseePrefix   = 0xFFA0 // like that of a transfer, it starts the id of no hold
	addresseeKeyEvent = 0xFFFE_0000
	purposeAddressee  = "holdfast addressee v1 "
	firstYearKept     = 2026 // where the Sweeper begins
)

func keyEventOf(year int) holdfast.EventID { return addresseeKeyEvent + holdfast.EventID(year) }

// addresseeIn returns what an invoice prints of a buyer.
func addresseeIn(buyer Person) Person {
	if buyer.Billing != (Billing{}) {
		return Person{Billing: buyer.Billing}
	}
	return Person{Name: buyer.Name}
}

// Addressee returns the person to whom the documents of an order are addressed: its buyer, or what Keep has kept of them. It is zero
// for a receipt without a buyer. It fails rather than let an invoice be printed without its addressee.
func (in Invoices) Addressee(ctx context.Context, o *holdfast.Order) (Person, error) {
	r, stored, err := readRecord(ctx, StoreOf(in.Client), o.Event, o.ID.Hold())
	if err != nil {
		return Person{}, err
	}
	buyer, found, err := in.buyerIn(ctx, r, stored)
	switch {
	case err != nil || found:
		return buyer, err
	case len(stored.Addressee) > 0:
		kept, err := in.openKept(ctx, r, stored.Addressee)
		return kept.Person, err
	case len(stored.Ciphertext) == 0 && o.SaleKind != holdfast.SoldByInvoice:
		return Person{}, nil
	}
	switch isErased, err := StoreOf(in.Client).IsErased(ctx, r.Hold); {
	case err != nil:
		return Person{}, err
	case isErased && o.SaleKind == holdfast.SoldByInvoice:
		return Person{}, ErrAddresseeErased
	case !isErased && len(stored.Ciphertext) > 0:
		return Person{}, ErrAddresseeLost
	}
	return Person{}, nil
}

func (in Invoices) buyerIn(ctx context.Context, r Record, stored query.EncryptedPerson) (_ Person, found bool, _ error) {
	switch {
	case len(stored.Ciphertext) == 0:
		return Person{}, false, nil
	case in.Vault == nil:
		return Person{}, false, ErrNeedsMasterKeys
	}
	return in.Vault.decryptIfKept(ctx, r, stored.Ciphertext)
}

// KeptAddressee is what is left of an erased buyer who has invoices: their billing details, or else their name.
type KeptAddressee struct {
	Person   Person
	LastYear int // of the legal period
}

// Kept returns what Keep has kept for the purchase of an order. It is zero if that is nothing, or if its period has ended.
func (in Invoices) Kept(ctx context.Context, event holdfast.EventRef, order holdfast.OrderID) (KeptAddressee, error) {
	r, stored, err := readRecord(ctx, StoreOf(in.Client), event, order.Hold())
	if err != nil || len(stored.Addressee) == 0 {
		return KeptAddressee{}, err
	}
	kept, err := in.openKept(ctx, r, stored.Addressee)
	if errors.Is(err, holdfast.NotFound) {
		return KeptAddressee{}, nil
	}
	return kept, err
}

func (in Invoices) openKept(ctx context.Context, buyer Record, blob []byte) (none KeptAddressee, _ error) {
	if in.Vault == nil {
		return none, ErrNeedsMasterKeys
	}
	var id holdfast.HoldID
	blob = blob[copy(id[:], blob):]
	year := int(binary.BigEndian.Uint16(id[2:]))
	wanted, err := keyRefOf(id, blob)
	if err != nil {
		return none, err
	}
	key, err := in.Vault.keys.PersonKey(ctx, id, wanted.Salt)
	switch {
	case errors.Is(err, holdfast.ErrErased), errors.Is(err, holdfast.NotFound):
		return none, ErrAddresseeErased
	case err != nil:
		return none, err
	}
	plain, err := in.Vault.unseal(purposeAddressee+buyer.Hold.String(), keyEventOf(year), key, blob)
	if err != nil {
		return none, err
	}
	p, err := unpack(plain)
	if err != nil {
		return none, unreadable(buyer.Hold, err.Error())
	}
	return KeptAddressee{p, year}, nil
}

// invoicedBuyer is the buyer of a purchase that has invoices.
type invoicedBuyer struct {
	addressee Person
	latest    time.Time // when its latest document was issued
}

// Keep stores the addressees of the invoices that these records have. Call it before they are erased, and erase nothing if it fails.
// It is safe to repeat, also after the erasure.
func (in Invoices) Keep(ctx context.Context, records Records) error {
	var mu sync.Mutex
	buyers := map[Record]invoicedBuyer{}
	var invoiced Records
	failures := records.Each(func(r Record) error {
		buyer, err := in.readInvoicedBuyer(ctx, r)
		if err == nil && !buyer.latest.IsZero() {
			mu.Lock()
			defer mu.Unlock()
			buyers[r] = buyer
			invoiced = append(invoiced, r)
		}
		return err
	})
	if err := cmp.Or(failures...); err != nil {
		return err
	}
	specs := map[holdfast.EventID]*eventspec.Spec{}
	for _, id := range invoiced.Events() {
		e, err := in.Client.Event(ctx, holdfast.EventRef{ID: id})
		if err != nil {
			return err
		}
		specs[id] = &e.Spec
	}
	return cmp.Or(invoiced.Each(func(r Record) error {
		return in.store(ctx, r, buyers[r].addressee, LastYearKept(specs[r.Event], buyers[r].latest))
	})...)
}

// readInvoicedBuyer returns the zero value unless the record is the buyer of a purchase with invoices, and can still be read.
func (in Invoices) readInvoicedBuyer(ctx context.Context, r Record) (none invoicedBuyer, _ error) {
	if r.Hold.IsTransfer() || r.Hold.IsBallotEntry() {
		return none, nil
	}
	event := holdfast.EventRef{ID: r.Event}
	p, err := in.Client.GetPurchase(ctx, event, r.Hold.Order())
	switch {
	case errors.Is(err, holdfast.NotFound):
		return none, nil
	case err != nil || p.ID != r.Hold.Order() || !slices.ContainsFunc(p.Orders, hasDocument):
		return none, err
	}
	stored, err := StoreOf(in.Client).EncryptedPerson(ctx, event, r.Hold)
	if err != nil {
		return none, err
	}
	buyer, found, err := in.buyerIn(ctx, r, stored)
	if err != nil {
		return none, err
	}
	_, latest := InvoiceNumbers(&p, buyer)
	if !found && !latest.IsZero() {
		// An invoice that was issued without a name can still be printed afterwards. One whose name is gone cannot.
		isErased, err := StoreOf(in.Client).IsErased(ctx, r.Hold)
		if err != nil || isErased || len(stored.Ciphertext) > 0 || in.Vault == nil {
			return none, err
		}
	}
	return invoicedBuyer{addresseeIn(buyer), latest}, nil
}

func hasDocument(o holdfast.Order) bool {
	return slices.ContainsFunc(o.Entries, func(entry holdfast.LedgerEntry) bool { return entry.Receipt != "" })
}

func (in Invoices) store(ctx context.Context, buyer Record, addressee Person, lastYear int) error {
	var id holdfast.HoldID
	rand.Read(id[:])
	binary.BigEndian.PutUint16(id[:], addresseePrefix)
	binary.BigEndian.PutUint16(id[2:], uint16(lastYear))
	key, err := in.Vault.NewKey(ctx, Record{keyEventOf(lastYear), id})
	if err != nil {
		return err
	}
	blob, err := in.Vault.seal(purposeAddressee+buyer.Hold.String(), key, addressee.pack())
	if err != nil {
		return err
	}
	return conn.Of(in.Client).Send(ctx, holdfast.EventRef{ID: buyer.Event},
		&command.PutPerson{Hold: buyer.Hold, Ciphertext: slices.Concat(id[:], blob), IsAddressee: true})
}

// sweepAddressees destroys the keys of the addressees whose legal period has ended everywhere on earth. It goes by the cluster's
// clock, because one frontend with a wrong date must not destroy invoices.
func (s *Sweeper) sweepAddressees(ctx context.Context) (erased int, _ error) {
	nowMs, err := conn.AskDirectory(ctx, s.Client, query.WallClock, query.None{})
	if err != nil {
		return 0, err
	}
	for year := firstYearKept; year < holdfast.WallTime(nowMs).UTC().AddDate(0, 0, -1).Year(); year++ {
		ids, _, err := StoreOf(s.Client).PersonHolds(ctx, keyEventOf(year))
		if err != nil {
			return erased, err
		}
		for some := range slices.Chunk(ids, ErasuresPerCallMax) {
			if err := s.erase(ctx, some); err != nil {
				return erased, fmt.Errorf("erase the addressees that were kept until %d: %w", year, err)
			}
			erased += len(some)
		}
	}
	return erased, nil
}
