package orderindex

import (
	"iter"
	"math"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file keeps what each event has booked in each quarter of an hour. A state machine knows no time zones, but every
// zone's days begin on a full quarter, so a reader can add the quarters up to days and months anywhere.

const quarterMs = 15 * 60 * 1000

// Sum is what one event has booked in one quarter of an hour, with one payment method and at one tax rate.
type Sum struct {
	AtMs       int64 // the beginning of the quarter, in Unix milliseconds
	Event      holdfast.EventID
	By         holdfast.Tender
	TaxBps     uint16
	IsDonation bool // it has no tax rate
	ByStaff    bool // the cash report of that day may have something of the event
	// HasDocuments is true for a sum of receipts and credit notes. TimeZone and Test are then what those show.
	HasDocuments bool
	TimeZone     string
	Test         bool

	Orders, Tickets uint32 // sold
	TicketsBack     uint32 // refunded, or never paid
	// The receipts and the credit notes, both with tax, and the tax in the two together. Money that goes back is negative.
	SalesMinor, CreditsMinor, TaxMinor int64
	// ReclassifiedMinor has come from other tenders, as when an invoice is paid. It is negative for those.
	ReclassifiedMinor int64
}

// The places of a Sum's fields in its record. The key begins with the number of the organization.
const (
	atQuarter   = 4
	atEvent     = 8
	atZone      = 12
	atTaxBps    = 16
	atBy        = 18
	atFlags     = 19
	sumKeyBytes = 20

	atOrders       = 0
	atTickets      = 4
	atTicketsBack  = 8
	atSales        = 12
	atCredits      = 20
	atTax          = 28
	atReclassified = 36
	sumValueBytes  = 44

	flagDocuments = 1
	flagTest      = 2
	flagByStaff   = 4
	flagDonation  = 32
)

func quarterOf(ms int64) uint32 { return uint32(min(max(ms/quarterMs, 0), math.MaxUint32)) }

// AddSum adds to the sum of the quarter in which s.AtMs lies. A sum without amounts is kept too, as a sign of activity.
func (x *Index) AddSum(organization string, s *Sum) {
	var key [sumKeyBytes]byte
	bigEndian.PutUint32(key[:], x.organizations.add(organization))
	bigEndian.PutUint32(key[atQuarter:], quarterOf(s.AtMs))
	bigEndian.PutUint32(key[atEvent:], uint32(s.Event))
	bigEndian.PutUint32(key[atZone:], x.zones.add(s.TimeZone))
	bigEndian.PutUint16(key[atTaxBps:], s.TaxBps)
	key[atBy] = byte(s.By)
	if s.HasDocuments {
		key[atFlags] |= flagDocuments
	}
	if s.Test {
		key[atFlags] |= flagTest
	}
	if s.ByStaff {
		key[atFlags] |= flagByStaff
	}
	if s.IsDonation {
		key[atFlags] |= flagDonation
	}
	value := x.sums.Put(key[:])
	add32(value[atOrders:], s.Orders)
	add32(value[atTickets:], s.Tickets)
	add32(value[atTicketsBack:], s.TicketsBack)
	add64(value[atSales:], s.SalesMinor)
	add64(value[atCredits:], s.CreditsMinor)
	add64(value[atTax:], s.TaxMinor)
	add64(value[atReclassified:], s.ReclassifiedMinor)
}

func add32(to []byte, n uint32) { bigEndian.PutUint32(to, bigEndian.Uint32(to)+n) }
func add64(to []byte, n int64)  { bigEndian.PutUint64(to, bigEndian.Uint64(to)+uint64(n)) }

// Sums yields an organization's sums, oldest first, from the quarter of fromMs until before that of untilMs.
func (x *Index) Sums(organization string, fromMs, untilMs int64) iter.Seq[Sum] {
	return func(yield func(Sum) bool) {
		key := pair(x.organizations.find(organization), quarterOf(fromMs))
		for record := range within(&x.sums, key[:], 4) {
			if bigEndian.Uint32(record[atQuarter:]) >= quarterOf(untilMs) || !yield(x.sumOf(record)) {
				return
			}
		}
	}
}

func (x *Index) sumOf(record []byte) Sum {
	value := record[sumKeyBytes:]
	return Sum{
		AtMs:         int64(bigEndian.Uint32(record[atQuarter:])) * quarterMs,
		Event:        holdfast.EventID(bigEndian.Uint32(record[atEvent:])),
		By:           holdfast.Tender(record[atBy]),
		TaxBps:       bigEndian.Uint16(record[atTaxBps:]),
		ByStaff:      record[atFlags]&flagByStaff != 0,
		IsDonation:   record[atFlags]&flagDonation != 0,
		HasDocuments: record[atFlags]&flagDocuments != 0,
		TimeZone:     x.zones.list[bigEndian.Uint32(record[atZone:])-1],
		Test:         record[atFlags]&flagTest != 0,
		Orders:       bigEndian.Uint32(value[atOrders:]),
		Tickets:      bigEndian.Uint32(value[atTickets:]),
		TicketsBack:  bigEndian.Uint32(value[atTicketsBack:]),
		SalesMinor:   int64(bigEndian.Uint64(value[atSales:])),
		CreditsMinor: int64(bigEndian.Uint64(value[atCredits:])),
		TaxMinor:     int64(bigEndian.Uint64(value[atTax:])),

		ReclassifiedMinor: int64(bigEndian.Uint64(value[atReclassified:])),
	}
}
