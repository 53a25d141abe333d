package history

import "fmt"

// Books is what the workload "exchanges" records about a show. Amounts are in minor units.
type Books struct {
	OrderFee  int64 // the show's fee per order
	Purchases []Purchase
	// Till is what the workload's cashiers have taken, less what they have paid out. It comes from their own requests.
	// Its transfers are the balance of the workload's bank account.
	Till ByMethod
	// BankDebits counts the refunds that the bank has paid from SEPA files.
	BankDebits int
	// OutcomeLost is true if an outage has outlasted the id of a cashier's command. Till and Purchase.Refunded may then
	// lack that command.
	OutcomeLost bool

	// What holdfast reports at the end, for all dates together.
	Ledger, Sales, CashReport ByMethod
	Statement                 int64 // its revenue
	Payout                    int64
}

// ByMethod has amounts by the name of their payment method, such as cash.
type ByMethod map[string]int64

// Purchase is a sale and its changes.
type Purchase struct {
	ID       string
	Tickets  int // bought in the sale
	Refunded int // tickets whose refund was acknowledged
	Steps    []PurchaseStep

	// The final state.
	Paid      map[string]int64 // by the id of each order; empty if the sale did not happen
	Valid     int              // tickets, without add-ons
	OrderFees int64            // what its sales have charged as the fee per order, less what exchanges have credited
}

// PurchaseStep is a sale or a change to which the buyer has agreed.
type PurchaseStep struct {
	Order  string // the id of the order that it would make
	What   string // such as "staff exchange"
	Agreed int64  // what the buyer pays or, if it is negative, gets back
	Done   bool   // the buyer was told so
}

// Coverage counts the purchases by their number of completed changes, and the steps by kind and result. b may be nil.
func (b *Books) Coverage() map[string]int {
	if b == nil {
		return nil
	}
	counts := map[string]int{"refunds in SEPA files": b.BankDebits}
	for _, p := range b.Purchases {
		if len(p.Paid) > 0 {
			counts[fmt.Sprintf("chains of %d changes", len(p.Paid)-1)]++
		}
		counts["tickets refunded during a change"] += p.Refunded
		for _, step := range p.Steps {
			_, happened := p.Paid[step.Order]
			switch {
			case !happened:
				counts[step.What+": failed"]++
			case step.Agreed > 0:
				counts[step.What+": paid"]++
			case step.Agreed < 0:
				counts[step.What+": money back"]++
			default:
				counts[step.What+": even"]++
			}
		}
	}
	return counts
}
