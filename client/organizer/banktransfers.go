package organizer

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file has the bank transfers that buyers have chosen at the checkout: see docs/organizers/bank-transfer.md. CancelPaymentLink
// cancels one.

// ListBankTransfers lists the newest 200 open transfers, or finds one by its reference, also after it has ended.
var ListBankTransfers = define[BankTransferSearch, BankTransfers](Row{Name: "listBankTransfers",
	Route: "GET /events/{event}/bank-transfers", Roles: SeatManagers, Command: "payment-link transfers",
	Summary: "List the bank transfers that an event waits for, the newest first",
	Columns: "reference state due_on due name email",
	Needs:   MasterKeys,
})

// BankTransferSearch selects transfers of an event.
type BankTransferSearch struct {
	EventRef
	Reference string `json:"-" query:"reference" help:"only the transfer with this reference, even if it has ended"`
}

// RecordBankTransfer makes the order once the price has arrived. Money that buys nothing becomes a refund that is due.
var RecordBankTransfer = define[TransferPayment, BankTransfer](Row{Name: "recordBankTransfer",
	Route: "POST /events/{event}/bank-transfers/payments", Roles: SeatManagers, Command: "payment-link mark-paid",
	Summary: "Record that the money of a bank transfer has arrived",
})

// TransferPayment is money on the organizer's bank account.
type TransferPayment struct {
	EventAction
	Reference   string `json:"reference" cli:",required" help:"the one that the buyer was given: RF and twelve digits"`
	AmountMinor *int64 `json:"amount_minor,omitempty" help:"what has arrived, such as 150.00; by default all that is due"`
	// The payment is refused with holdfast.AmountMismatch if another amount is due.
	ExpectedDueMinor *int64 `json:"expected_due_minor,omitempty" help:"record nothing unless this much is due"`
	// Without it, the payment is refused with holdfast.InvoiceNotOpen if nothing is due.
	EvenIfPaid bool `json:"even_if_paid,omitempty" help:"record the amount even if the transfer is paid or cancelled"`
}

// BankTransfers is a list of transfers.
type BankTransfers struct {
	Items []BankTransfer `json:"items"`
}

// BankTransfer is a hold that waits for its buyer's transfer, or has done so.
type BankTransfer struct {
	Reference string         `json:"reference"`
	Hold      string         `json:"hold"`
	State     string         `json:"state" jsonschema:"enum=open,enum=paid,enum=expired,enum=cancelled"`
	Amount    holdfast.Money `json:"amount"`
	Due       holdfast.Money `json:"due"`             // 0 once it is cancelled or has an order
	DueOn     string         `json:"due_on"`          // the last day on which the money may arrive, such as 2027-01-12
	Order     string         `json:"order,omitempty"` // a cancelled one if its money has bought nothing
	Seats     []Seat         `json:"seats,omitempty"` // while they are held
	Name      string         `json:"name,omitempty"`  // only in a list, and until there is an order, like the address
	Email     string         `json:"email,omitempty"`
}
