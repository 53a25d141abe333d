package fsm

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/format10"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file has all that a shard knows of the data of earlier releases. Snapshots, cold files and migrating events are
// converted here, when they are read, and only forwards. docs/internals/compatibility.md says how to add a conversion.

// oldestFormat is the snapshot format of the first release.
const oldestFormat = 10

// inCurrentEncoding returns a snapshot, after its head, as numbered fields.
func inCurrentEncoding(format uint32, r io.Reader) (io.Reader, error) {
	if format > 10 {
		return r, nil
	}
	var converted bytes.Buffer
	return &converted, format10.Convert(&converted, r)
}

// conversions brings the state of an older snapshot up to date. Each runs for the formats below its own, in this order.
// All references between records are valid by then, but there is no derived state yet.
var conversions = []struct {
	format  uint32
	convert func(*state)
}{
	{11, (*state).storeIssuedAmounts},
}

func (m *Machine) convertFrom(format uint32) error {
	for _, step := range conversions {
		if format < step.format {
			step.convert(&m.state)
		}
	}
	if format == snapshotFormat {
		return nil
	}
	return m.convertExports()
}

// readInvoicedFlag reads the flag that format 10 has in place of an expected payment.
func (s *state) readInvoicedFlag(c *wire.Codec, n wire.Number, details *orderDetails) {
	var isInvoiced bool
	c.Bool(n, &isInvoiced)
	if isInvoiced {
		s.expectPayment(details)
	}
}

// readPaymentsOfPurchase gives each order its later payments, which format 10 stores with the purchase.
func (s *state) readPaymentsOfPurchase(c *wire.Codec, n wire.Number) {
	for c.At(n) {
		c.Element(n, func() {
			var p orderPayment
			var order orderSlot
			wire.Int(c, 1, &p.AtMs)
			wire.Int(c, 2, &p.AmountMinor)
			wire.Uint(c, 3, &order)
			wire.Uint(c, 4, &p.Cashier)
			wire.Uint(c, 5, &p.Corrects)
			wire.Uint(c, 6, &p.Method)
			c.Short(7, p.Reference.Bytes[:], &p.Reference.Length)
			if !s.orders.Has(order) || !s.holds.Has(s.orders.At(order).Hold) || !p.Method.IsManual() {
				c.Fail("a payment by the method %d for the order in slot %d", p.Method, order)
				return
			}
			s.orderPayments.Append(&s.storeDetails(order).Payments, p)
		})
	}
}

// storeIssuedAmounts stores what format 10 computed anew for each reader: the payment of a sale, and the amounts of receipts.
func (s *state) storeIssuedAmounts() {
	for slot := range s.orders.All() {
		s.issueSale(slot)
		o := s.orders.At(slot)
		details := s.detailsOf(o)
		for at := details.NewestEntry; at != 0; at = s.entries.At(at).Older {
			entry := s.entries.Edit(at)
			entry.Issued = s.issue(o, &details.Quote, entry)
		}
	}
}

// convertExports gives the exports that the shard has made, and still has, the bytes that a replay of its log would.
func (m *Machine) convertExports() error {
	s := &m.state
	for i, show := range s.coldShows {
		if !show.hasExport {
			continue
		}
		file := show.File()
		opened, err := file.Open(m.shard, file.Data)
		if err != nil {
			return fmt.Errorf("the export of the offloaded %s: %w", show.Event, err)
		}
		s.coldShows[i] = show.withExport(m.shard, func() *state { return &opened.state })
	}
	for _, migration := range slices.Clone(s.migrations) {
		if len(migration.Data) == 0 || migration.To == m.shard { // a target has the bytes of its log
			continue
		}
		opened, err := Restore(Config{Shard: migration.To}, bytes.NewReader(migration.Data))
		if err != nil {
			return fmt.Errorf("the export of the migrating %s: %w", migration.Event, err)
		}
		migration.Data = opened.state.encodeExport(migration.To, len(migration.Data))
		s.migrations = s.migrations.With(migration)
	}
	return nil
}

// trustsLoggedHash reports whether FinishOffload may name another file than this build would write for a show. A leader
// of an earlier release has written the show in its own format, and a quorum has that file.
func (m *Machine) trustsLoggedHash(show *ColdShow) bool {
	return show.hasExport && m.state.clusterVersion < command.ClusterVersion
}

// convertColdShow stores a show whose last part has arrived, and whose export is in an older format.
func (m *Machine) convertColdShow(received *ColdShow) holdfast.Outcome {
	shard := m.shard
	file := received.File()
	opened, err := file.Open(shard, file.Data)
	if err != nil {
		return holdfast.EventConflict
	}
	show := received.withExport(shard, func() *state {
		again, err := file.Open(shard, file.Data)
		invariant.Require(err == nil, "an export cannot be opened again: %v", err)
		return &again.state
	})
	m.opened = &openedShow{show: show, open: func() (*Machine, error) { return opened, nil }}
	m.state.coldShows = m.state.coldShows.with(show)
	return holdfast.OK
}
