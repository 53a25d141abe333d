package holdfast

// ShardLimits has the limits of a shard that tests can lower, so that a few commands reach them. Each field stands for the
// constant of the same name, here or in package fsm, and must not exceed it. Production always uses fsm.DefaultLimits.
type ShardLimits struct {
	// Of a shard.
	OutcomesMax       int
	EventsInMemoryMax int
	ImagesMax         int
	SubscribersMax    int
	DisconnectedMax   int

	// Of an event.
	CodesPerEventMax    int
	JoinBatchesMax      int
	ListedJoinsMax      int
	QueueNetworksMax    int
	WaitlistPageMax     int
	WaitlistMax         int
	BallotEntriesMax    int
	BallotSectionsMax   int
	ScansPerEventMax    int
	UnknownScansMax     int
	DoorsMax            int
	DecisionsMax        int
	ReviewGroupsMax     int
	ReviewMembersMax    int
	MessagesPerEventMax int
	EmailedBytesMax     int
	KeptOffMax          int
	CashiersMax         int
	PaymentLinksMax     int
	LetterheadsMax      int
	ExternalCodesMax    int
	ImportedTicketsMax  int
	CodePoolMax         int

	// Of a show.
	MigrationRecordsMax int
	OffloadRecordsMax   int
	ExportBytesMax      int // stands for migrations.DataBytesMax

	// Of an order, a ticket or an effect.
	LedgerEntriesMax      int
	PaymentsPerOrderMax   int
	RefundsReportableMax  int
	LinksPerOrderMax      int
	ChangeHoldsMax        int
	ScansPerTicketMax     int
	TransfersPerTicketMax int
	ReturnsPerTicketMax   int
	PaymentLinkEmailsMax  int
	EffectTriesMax        int

	// Budgets. They spread work over log entries, and do not change its result.
	OrderSweepChangesMax int
	OrderSweepScansMax   int
	OrderSweepBacklogMax int
	BallotStepsMax       int
	LostEmailsMax        int
	CopiedRecordsMax     int
	JobItemsMax          int
}
