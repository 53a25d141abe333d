package history

import "time"

// TicketOp is an operation on one ticket of the workload "door".
type TicketOp struct {
	Client int
	Ticket string // its id
	Kind   string // one of the constants below
	// Version is that of the code that was scanned, the one that a request named, or the one that was read.
	Version uint32
	ID      string // of the scan or of the transfer
	Call    time.Duration
	Return  time.Duration // 0 if there was no answer
	// Answer is the name of the outcome, or of a scan's verdict. For a read it is the ticket's status, followed by
	// " inside" if it is.
	Answer string
}

// Values of TicketOp.Kind. ResellTicket is the sale of the ticket's seat to another buyer.
const (
	ScanIn         = "scan"
	ScanOut        = "scan-out"
	UndoScan       = "undo"
	StartTransfer  = "transfer"
	CancelTransfer = "cancel-transfer"
	AcceptTransfer = "accept"
	RecallTicket   = "recall"
	ReturnTicket   = "return"
	WithdrawReturn = "withdraw-return"
	ResellTicket   = "resell"
	RefundTicket   = "refund"
	ReadTicket     = "read"
)
