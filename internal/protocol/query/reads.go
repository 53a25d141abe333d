package query

import (
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// Sets of roles that several reads share.
const (
	programs = role.Frontend | role.Operator
	anyone   = programs | role.AnyUser
	trusted  = role.Payment | role.Operator // programs that do not face the public
	office   = role.AnyUser &^ role.CheckIn // users who may see the orders of all buyers

	accountants = role.Operator | role.Owner | role.Auditor
	cashiers    = accountants | role.BoxOffice
	bookkeepers = role.Operator | role.Owner | role.BoxOffice
	reviewers   = trusted | role.Owner | role.Support
)

// Events and their seats.
var (
	Events       = define[holdfast.EventFilter, holdfast.EventPage]("events", anyone, OfDirectory)
	EventChanges = define[holdfast.EventListVersion, holdfast.EventChanges]("event_changes", programs, OfDirectory)
	CheckName    = define[NameRequest, NameConflict]("check_name", trusted|role.Owner, OfDirectory|NeverStale)

	Event      = define[None, view.Event]("event", programs|office, 0) // it has the prices
	Plan       = define[PlanRequest, view.Plan]("plan", role.Operator|role.Owner, Long)
	Show       = define[None, view.Show]("show", trusted|role.Owner|role.Auditor, 0) // it has the hashes of codes
	Image      = define[ImageRequest, []byte]("image", anyone, 0)
	Seats      = define[None, holdfast.SeatMap]("seats", programs|office, FromView)
	Watch      = define[WatchRequest, holdfast.Changes]("watch", programs|office, Paged|Endless)
	CashReport = define[CashReportRequest, view.CashReport]("cash_report", cashiers, FromView)
	Sales      = define[None, view.Sales]("sales", trusted|office, FromView)

	Statement = define[StatementRequest, view.Statement]("statement", trusted|office, FromView|Paced)
)

// Holds, orders and access codes. A public frontend may read one buyer's orders and one code, but may not list them
// all.
var (
	Hold     = define[HoldRequest, HoldAnswer]("hold", programs|office, Short)
	Quote    = define[QuoteRequest, holdfast.Quote]("quote", programs|role.Owner|role.BoxOffice, Short)
	Order    = define[OrderRequest, holdfast.Order]("order", programs|office, Short)
	Purchase = define[OrderRequest, holdfast.Purchase]("purchase", programs|office, Short)
	OrdersOf = define[OrdersOfRequest, []holdfast.Order]("orders_of", programs|office, FromView|Paged)
	Orders   = define[OrdersRequest, []holdfast.Order]("orders", trusted|office, FromView|Paged)
	Report   = define[Range, OrderPage]("report", trusted|office, FromView|Paged|Paced)
	Code     = define[CodeRequest, holdfast.Code]("code", programs|role.Owner|role.Auditor, Short)
	Invited  = define[InvitedRequest, bool]("invited", programs, 0)
	Codes    = define[Range, []holdfast.Code]("codes", trusted|role.Owner|role.Auditor, FromView|Paged)
)

// Payment links. PaymentLinks lists those that an event keeps, the newest first.
var (
	PaymentLink  = define[HoldRequest, holdfast.PaymentLink]("payment_link", programs|role.Owner|role.BoxOffice, Short)
	PaymentLinks = define[None, []holdfast.PaymentLink]("payment_links", role.Operator|role.Owner|role.BoxOffice, 0)
)

// BankTransfers finds the transfers that buyers have chosen at the checkout. PaymentLink reads one by its hold.
var BankTransfers = define[BankTransfersRequest, Part[[]EventTransfer]]("bank_transfers", trusted|cashiers, OfOrganization)

// HoldObstacle asks a shard's leader why it would refuse every hold now. The answer is empty if it would not.
var HoldObstacle = define[None, string]("hold_obstacle", programs, OfShard|NeverStale)

// WishChoices finds the nearest things that a buyer could hold in place of a refused wish.
var WishChoices = define[WishChoicesRequest, []holdfast.WishChoice]("wish_choices",
	programs|role.Owner|role.BoxOffice, 0)

// What staff need at the order desk. An order code is short enough to be guessed, so a public frontend cannot look one
// up. It does show a buyer what a return would bring.
var (
	OrderByCode   = define[OrderCodeRequest, holdfast.Order]("order_by_code", trusted|office, 0)
	OrderHistory  = define[OrderRequest, []holdfast.HistoryEntry]("order_history", trusted|office&^role.Viewer, 0)
	OrderPosition = define[OrderRequest, uint32]("order_position", trusted|office, 0) // see FeedRequest
	KeyOutcome    = define[KeyRequest, holdfast.Outcome]("key_outcome", trusted, NeverStale)
	RefundPreview = define[command.Refund, holdfast.RefundPreview]("refund_preview", programs|office, 0)
	ChangePreview = define[ChangeRequest, holdfast.ChangeQuote]("change_preview",
		role.Operator|role.Owner|role.BoxOffice|role.Support, 0)
	// ReturnPreview answers with the outcome that the command would have now.
	ReturnPreview = define[command.ReturnTicket, holdfast.Outcome]("return_preview", programs, 0)
)

// TicketGames lists the games of a season ticket.
var TicketGames = define[holdfast.TicketID, []holdfast.TicketGame]("ticket_games", programs|office, 0)

// SeasonRevenue divides the revenue of a season among its games.
var SeasonRevenue = define[None, view.SeasonRevenue]("season_revenue", trusted|office, FromView|Paced)

// OtherDates says which dates can be added to the basket of an unsold hold.
var OtherDates = define[OtherDatesRequest, []holdfast.OtherDate]("other_dates", programs, 0)

// PostponementPreview says what the buyer of one order could return after a postponement.
var PostponementPreview = define[PostponementRequest, Returns]("postponement_preview", role.Operator|role.Owner, 0)

// The accountant's reads, which have no personal data. Ledger adds up what Receipts lists.
var (
	Ledger        = define[PeriodRequest, Part[LedgerPart]]("ledger", accountants, OfOrganization|FromView|NeverStale)
	Receipts      = define[PeriodRequest, []holdfast.Receipt]("receipts", accountants, FromView|Paged|Paced|NeverStale)
	OrderReceipts = define[OrderRequest, []holdfast.Receipt]("order_receipts", programs|office, 0)
)

// Bank statements: see bank.go. Payables has buyers' personal data, encrypted.
var (
	Payables    = define[PayablesRequest, []Payable]("payables", trusted, FromView|Paged|NeverStale)
	Bank        = define[BankRequest, BankSummary]("bank", bookkeepers, OfDirectory|NeverStale)
	BankEntries = define[BankEntriesRequest, []organization.BankEntry]("bank_entries", bookkeepers, OfDirectory|NeverStale)
	RefundFiles = define[BankRequest, []organization.RefundFile]("refund_files", bookkeepers|role.Support, OfDirectory|NeverStale)
)

// Reads across the events of a shard, from its index: see acrossevents.go. Sellers lists the organizations that have had
// orders there.
var (
	ShardCount           = define[None, uint32]("shard_count", anyone, OfDirectory)
	DailySales           = define[DaysRequest, Part[view.DayTotals]]("daily_sales", trusted|office, OfOrganization|FromView)
	EventsWithCashReport = define[DaysRequest, Part[[]holdfast.EventID]]("events_with_cash_report", cashiers,
		OfOrganization|FromView)
	Attention        = define[AttentionRequest, Part[[]EventAttention]]("attention", trusted|office, OfOrganization)
	EventsWithOrders = define[EventsRequest, Part[[]EventWithOrders]]("events_with_orders", trusted, OfShard)
	EventsOfOrder    = define[NamedOrderRequest, Part[[]EventWithOrders]]("events_of_order", trusted, OfShard)
	EventsOfAddress  = define[AddressRequest, Part[[]EventWithOrders]]("events_of_address", programs, OfShard)
	Sellers          = define[None, Part[[]string]]("sellers", programs, OfShard)
	OrderChanges     = define[ChangesRequest, []OrderChange]("order_changes", trusted, OfShard|NeverStale)
)

// Check-in. These reads have no personal data.
var (
	DoorList = define[None, []holdfast.DoorTicket]("door_list", trusted|role.Owner|role.BoxOffice|role.CheckIn,
		FromView|Paged)
	Scans      = define[ScansRequest, ScanPage]("scans", trusted|role.AnyUser, FromView)
	Attendance = define[None, holdfast.Attendance]("attendance", trusted|role.AnyUser, FromView)

	// ExternalCode answers with the zero value if no date of the show has a ticket with such a code.
	ExternalCode    = define[ExternalCodeRequest, holdfast.TicketRef]("external_code", trusted|role.AnyUser, 0)
	ExternalTickets = define[None, []holdfast.ExternalTicket]("external_tickets", trusted, FromView|Paged|NeverStale)
	CodePool        = define[None, holdfast.CodePool]("code_pool", trusted|role.Owner, FromView|Paced)
)

// Imports of tickets that were sold elsewhere: see imports.go. Imports lists those of the event's whole show.
var (
	Imports         = define[None, []Import]("imports", trusted|role.Owner, NeverStale)
	ImportConflicts = define[ImportRequest, ImportConflictsPage]("import_conflicts", trusted, FromView|Paged|NeverStale)
	ImportedTickets = define[ImportedTicketsRequest, []ImportedTicket]("imported_tickets", trusted, FromView|Paged|NeverStale)
)

// ExternalCodeRequest has the texts that one barcode may stand for, the likeliest first.
type ExternalCodeRequest struct{ Readings []string }

// Buyers' personal data, encrypted.
var (
	Person            = define[HoldRequest, EncryptedPerson]("person", trusted, Short)
	Notes             = define[OrderRequest, []EncryptedNote]("notes", trusted, 0)
	StoredPersons     = define[StoredPersonsRequest, []bool]("stored_persons", trusted, NeverStale)
	PersonsOf         = define[PersonsOfRequest, []PersonMatch]("persons_of", trusted, FromView|Paged)
	OrderFeed         = define[FeedRequest, FeedPage]("order_feed", trusted, FromView|NeverStale)
	ReportWithPersons = define[Range, OrderPage]("report_with_persons", trusted, FromView|Paged|Paced)
)

// The waiting room. Each page of a DrawRecord is the whole record with a part of its batches.
var (
	Queue         = define[None, holdfast.Queue]("queue", anyone, 0)
	QueueEntry    = define[QueueEntryRequest, holdfast.QueueEntry]("queue_entry", programs, Short)
	Visitor       = define[VisitorRequest, holdfast.Visitor]("visitor", programs, Short)
	DrawRecord    = define[None, draw.Record]("draw_record", anyone, FromView|Paged)
	Keys          = define[None, []holdfast.FrontendKey]("keys", anyone, OfDirectory)
	ReportLatency = define[LatencyReport, None]("report_latency", programs, 0)
)

// Ballots. A request without a phase is for that of eventspec.Spec.BallotPhaseAt. The pages of BallotRecord are the parts of one
// file, as far as it is written: see docs/reference/ballot-record.md. It is not found before the ballot is sealed.
var (
	Ballot       = define[BallotRequest, holdfast.Ballot]("ballot", anyone, Short)
	BallotEntry  = define[BallotEntryRequest, holdfast.BallotStatus]("ballot_entry", programs|trusted, Short)
	BallotDemand = define[BallotRequest, holdfast.BallotDemand]("ballot_demand", trusted|office, FromView)
	BallotRecord = define[BallotRequest, []byte]("ballot_record", anyone, FromView|Paged|Paced)
	Entrants     = define[EntrantsRequest, holdfast.EntrantPage]("entrants", reviewers, 0)
)

// Review groups the orders and entries of a show: see docs/organizers/bots.md.
var Review = define[ReviewRequest, holdfast.Review]("review", reviewers, FromView)

// Waitlist lists the entries of an event's waitlist.
var Waitlist = define[WaitlistRequest, holdfast.WaitlistPage]("waitlist", reviewers, 0)

// Payments and the outbox. Each page of Payments has the event's totals and a part of its payments.
var (
	Payments = define[None, holdfast.EventPayments]("payments", trusted|role.Owner|role.Support|role.Auditor,
		FromView|Paged)
	Progress      = define[None, holdfast.RefundProgress]("progress", trusted|office, FromView)
	Affected      = define[AffectedRequest, holdfast.Affected]("affected", role.Operator|role.Owner, FromView)
	Messages      = define[None, []holdfast.Message]("messages", role.Operator|office&^role.Viewer, FromView)
	Effects       = define[EffectsRequest, EffectPage]("effects", trusted, OfShard|FromView)
	LeaseEffects  = define[LeaseRequest, Lease]("lease_effects", trusted, OfShard|NeverStale)
	GrantPermits  = define[GrantRequest, Grant]("grant_permits", trusted, OfDirectory|NeverStale)
	ShareActivity = define[ActivityReport, Activity]("share_activity", trusted, OfDirectory|NeverStale)
)

// Administration.
var (
	Audit          = define[AuditRequest, AuditPage]("audit", role.Operator|role.Owner|role.Auditor, Paged|NeverStale)
	DirectoryAudit = define[AuditRequest, AuditPage]("directory_audit", role.Operator|role.Owner|role.Auditor,
		OfDirectory|Paged|NeverStale)
	Users         = define[UsersRequest, []holdfast.User]("users", trusted|role.Owner, OfDirectory|NeverStale)
	Organizations = define[OrganizationsRequest, []holdfast.OrganizationUsage]("organizations",
		role.Operator|role.Owner|role.Auditor, OfDirectory|NeverStale)
	TicketSalt = define[None, [32]byte]("ticket_salt", trusted, OfDirectory|NeverStale) // see command.PutTicketSalt
	Migration  = define[MigrationRequest, MigrationState]("migration", role.Operator, OfShard|NeverStale)

	PaymentMode = define[None, holdfast.PaymentMode]("payment_mode", trusted, OfDirectory|NeverStale) // 0: none yet
	Removals    = define[None, []holdfast.Removal]("removals", programs, OfDirectory)

	// WallClock is the time of the directory's leader, in Unix milliseconds. A node with a wrong clock does not lead.
	WallClock = define[None, int64]("wall_clock", programs, OfDirectory|NeverStale)
)

// The credentials of staff. Members is Users with each user's maker and last use.
var (
	Members = define[UsersRequest, []organization.Member]("members", trusted|role.Owner, OfDirectory|NeverStale)
	Session = define[organization.Session, SessionAnswer]("session", trusted, OfDirectory|NeverStale)
)

// What an organization's owners have set.
var (
	Profile     = define[ProfileRequest, organization.Public]("profile", anyone, OfDirectory)
	Venues      = define[VenueRequest, []organization.VenueSummary]("venues", trusted|role.Owner, OfDirectory|NeverStale)
	SavedPlan   = define[VenueRequest, organization.SavedPlan]("saved_plan", trusted|role.Owner, OfDirectory|NeverStale)
	Invitations = define[UsersRequest, []organization.Invitation]("invitations", trusted|role.Owner,
		OfDirectory|NeverStale)
	// PaymentAccounts lists the organizations' own accounts without their keys, and PaymentKeys with them.
	PaymentAccounts = define[PaymentAccountsRequest, PaymentAccountList]("payment_accounts", programs|role.Owner, OfDirectory)
	PaymentKeys     = define[PaymentAccountsRequest, PaymentAccountList]("payment_keys", trusted, OfDirectory|NeverStale)
	// Rehearsals lists rehearsals, the newest first.
	Rehearsals = define[RehearsalsRequest, []organization.Rehearsal]("rehearsals", anyone, OfDirectory)
	// EmailProblems are in the order of their Compare, and may have expired.
	EmailProblems = define[EmailProblemsRequest, []organization.EmailProblem]("email_problems", trusted|office&^role.Viewer,
		OfDirectory)
	// WebhookOwners lists the organizations that have a webhook.
	WebhookOwners = define[None, []string]("webhook_owners", trusted, OfDirectory|NeverStale)
	Webhooks      = define[WebhooksRequest, []organization.Endpoint]("webhooks", trusted|role.Owner, OfDirectory|NeverStale)
)

// The files of offloaded events, for backups. The pages of ColdFile are the parts of one compressed file.
var (
	ColdFiles = define[None, []ColdFileID]("cold_files", role.Operator, OfShard|FromView|NeverStale)
	ColdFile  = define[ColdFileID, []byte]("cold_file", role.Operator, OfShard|Paged)
)
