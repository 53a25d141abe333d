package frozenlog

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the reads of records that only some events and organizations have. As in answers.go, only add reads.

func (r *reader) readBankTransfers(spec *eventspec.Spec) {
	ask(r, query.BankTransfers, query.BankTransfersRequest{Organization: spec.Organization, OpenIn: r.event})
	ask(r, query.Payables, query.PayablesRequest{})
}

func (r *reader) readSeasonAndVouchers(spec *eventspec.Spec) {
	if spec.IsSeason() {
		ask(r, query.SeasonRevenue, query.None{})
	}
	if spec.Vouchers.Enabled {
		ask(r, query.VoucherTotals, query.VoucherTotalsRequest{EndsMs: []int64{endOfTimeMs}})
	}
	if !spec.IsSeason() && !spec.Vouchers.Enabled {
		return
	}
	for o := range r.view.Orders(r.event) {
		for i := range o.Tickets {
			id := holdfast.TicketID{Order: o.ID, Number: holdfast.TicketNumber(i + 1)}
			if spec.IsSeason() {
				ask(r, query.TicketGames, id, id.Order, id.Number)
			} else {
				ask(r, query.Voucher, query.VoucherRequest{Voucher: id}, id.Order, id.Number)
			}
		}
	}
}

func (r *reader) readRenewal() {
	ask(r, query.Renewal, query.None{})
	ask(r, query.AllRights, query.Range{})
	var record []byte
	err := r.run(query.WishBallot.Row, &query.None{}, func(page any) { record = append(record, *page.(*[]byte)...) })
	r.put("wish_ballot", map[string]any{"Text": string(record), "Refused": err != nil})
}

func (r *reader) readImports() {
	ask(r, query.Imports, query.None{})
	ask(r, query.ImportedTickets, query.ImportedTicketsRequest{})
}

func (r *reader) readBank(c *command.PutBankRecords) {
	ask(r, query.Bank, query.BankRequest{Organization: c.Organization}, c.Organization)
	ask(r, query.RefundFiles, query.BankRequest{Organization: c.Organization}, c.Organization)
	for _, entry := range c.Entries {
		request := query.BankEntriesRequest{Organization: c.Organization, IDs: []holdfast.BankEntryID{entry.ID}}
		ask(r, query.BankEntries, request, c.Organization, entry.ID)
	}
}
