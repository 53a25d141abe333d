// Package organizer is the Go client of the organizers' HTTP API. It does everything that an organizer's staff can do:
// the dashboard and the command line call the same operations.
//
// Each operation is a variable whose Call method takes a [Client] and a request:
//
//	site := &organizer.Client{URL: "https://tickets.example.org", Token: os.Getenv("HOLDFAST_API_KEY")}
//	order, err := organizer.GetOrder.Call(ctx, site, organizer.OrderRef{Event: "concert", Order: "K7M3QXA"})
//
// Find your task below, and then look up the operation, as in "go doc organizer.GetOrder". Its declaration,
// define[OrderRef, Order], names the request and the response, and its Roles say who may call it. example_test.go has
// whole programs. In a test, use Cluster.Organizer of package clienttest in place of a Client.
//
// # Set up an event
//
//   - Create or change it: [CreateEvent], [PlanEvent], [UpdateEvent], [PutImage], [CheckEvent]
//   - Read it: [ListEvents], [GetEvent], [ExportEvent]
//   - Add dates and venues: [ImportDates], [RepeatDate], [CopyShow], [SaveVenue], [SaveSeatingPlan]
//   - Keep seats back, or issue access codes: [BlockSeats], [AllocateSeats], [PutCodes]
//
// # Run the sale
//
//   - Start and stop it: [PublishEvent], [OpenSale], [PauseSale], [CloseSale]
//   - Watch it: [GetOverview], [ListAttention]
//   - Manage the waiting room or a ballot: [GetQueue], [SetQueueRate], [SetQueueCeiling], [GetBallot], [ListWinners]
//   - Find and ban touts: [GetReview], [FindBuyer], [DecideGroup]
//   - See who waits for returned tickets: [ListWaitlist], [RemoveFromWaitlist]
//   - Sell at the box office: [HoldAtBoxOffice], [Sell], [RecordPayment]
//   - Announce a change: [PostponeEvent], [ChangeVenue], [CancelEvent], [EmailHolders]
//
// # Help a buyer
//
//   - Find the order: [FindOrders], [GetOrder], [GetOrderHistory]
//   - Resend or print tickets: [EmailOrder], [PrintTickets]
//   - Refund, reseat or exchange: [PreviewRefund], [Refund], [Reseat], [PreviewChange], [ChangeOrder]
//   - Correct, export or erase personal data: [ChangeBuyer], [ExportBuyer], [PreviewErasure], [EraseBuyer]
//   - Keep notes: [ListNotes], [AddNote], [RemoveNote]
//
// # Check guests in
//
//   - Scan: [ScanTicket], [UndoScan], and [GetDoorList] for offline scanners
//   - See who is in: [FindGuests], [GetAttendance]
//
// # Export data
//
//   - Keep another system in sync: [ListOrders], [ListOrderChanges], [ListAllOrderChanges], [CreateWebhook], [UpdateMetadata]
//   - Report and account: [GetReport], [GetCashReport], [GetStatement], [ExportStatement], [SetDeduction],
//     [ListAllocations], [GetLedger], [ExportLedger]
//
// # Manage the organization
//
//   - Give access, and audit it: [Invite], [RemoveUser], [CreateAPIKey], [ListAudit]
//   - Change settings: [UpdateProfile], [UpdateDefaults], [ConnectPaymentAccount]
//
// # Errors, retries and lists
//
// Errors match [holdfast.Kind] and [holdfast.Outcome] with errors.Is, as those of package client do. After
// [holdfast.Unknown], the change may have been made. A request with an IdempotencyKey can be repeated for 24 hours: it
// is executed once, and the response shows the event or the order as it is now.
//
// Long lists come in pages (see [Paging]), and downloads as a [File]. Fields that end in Minor are amounts in the
// currency's minor unit, such as cents. docs/developers/organizer-api.md has the other conventions.
package organizer
