package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/images"
	"github.com/holdfast-db/holdfast/fsm/internal/migrations"
)

// DefaultLimits returns the limits of production. Rules read them from state.limits. Only the readers of snapshots, and
// Machine.Check, use the constants themselves. Check still needs the state's own limits to know that a ledger is full.
func DefaultLimits() *holdfast.ShardLimits {
	return &holdfast.ShardLimits{
		OutcomesMax:       OutcomesMaxDefault,
		EventsInMemoryMax: holdfast.EventsInMemoryMax,
		ImagesMax:         images.Max,
		SubscribersMax:    subscribersMax,
		DisconnectedMax:   disconnectedMax,

		CodesPerEventMax:    holdfast.CodesPerEventMax,
		JoinBatchesMax:      holdfast.JoinBatchesMax,
		ListedJoinsMax:      holdfast.ListedJoinsMax,
		QueueNetworksMax:    holdfast.QueueNetworksMax,
		WaitlistPageMax:     holdfast.WaitlistPageMax,
		WaitlistMax:         holdfast.WaitlistMax,
		BallotEntriesMax:    holdfast.BallotEntriesMax,
		BallotSectionsMax:   holdfast.BallotSectionsMax,
		ScansPerEventMax:    holdfast.ScansPerEventMax,
		UnknownScansMax:     holdfast.UnknownScansMax,
		DoorsMax:            holdfast.DoorsMax,
		DecisionsMax:        holdfast.DecisionsMax,
		ReviewGroupsMax:     holdfast.ReviewGroupsMax,
		ReviewMembersMax:    holdfast.ReviewMembersMax,
		MessagesPerEventMax: holdfast.MessagesPerEventMax,
		EmailedBytesMax:     emailedBytesMax,
		KeptOffMax:          keptOffMax,
		CashiersMax:         cashiersMax,
		PaymentLinksMax:     holdfast.PaymentLinksMax,
		LetterheadsMax:      letterheadsMax,
		CodePoolMax:         holdfast.CodePoolMax,
		ExternalCodesMax:    holdfast.ExternalCodesMax,
		ImportedTicketsMax:  holdfast.ImportedTicketsMax,

		MigrationRecordsMax: migrationRecordsMax,
		OffloadRecordsMax:   offloadRecordsMax,
		ExportBytesMax:      migrations.DataBytesMax,

		LedgerEntriesMax:      holdfast.LedgerEntriesMax,
		PaymentsPerOrderMax:   holdfast.PaymentsPerOrderMax,
		RefundsReportableMax:  refundsReportableMax,
		LinksPerOrderMax:      holdfast.LinksPerOrderMax,
		ChangeHoldsMax:        holdfast.ChangeHoldsMax,
		ScansPerTicketMax:     holdfast.ScansPerTicketMax,
		TransfersPerTicketMax: holdfast.TransfersPerTicketMax,
		ReturnsPerTicketMax:   holdfast.ReturnsPerTicketMax,
		PaymentLinkEmailsMax:  holdfast.PaymentLinkEmailsMax,
		EffectTriesMax:        effectTriesMax,

		OrderSweepChangesMax: orderSweepChangesMax,
		OrderSweepScansMax:   orderSweepScansMax,
		OrderSweepBacklogMax: orderSweepBacklogMax,
		BallotStepsMax:       ballotStepsMax,
		LostEmailsMax:        lostEmailsMax,
		CopiedRecordsMax:     copiedRecordsMax,
		JobItemsMax:          jobItemsMax,
	}
}
